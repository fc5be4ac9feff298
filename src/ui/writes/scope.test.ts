import { afterAll, expect, test } from "bun:test";
import { openScope, type PageScope } from "./scope.ts";
import type { Identity } from "./writer.ts";

/** dc2 replicates from dc1, and dc3 is its own primary. `old` runs Consul. A token is named after its namespace. */
const agent = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  fetch: ({ url, headers }) => {
    const { pathname, searchParams } = new URL(url);
    const datacenter = searchParams.get("dc");
    const primary = datacenter === "dc2" ? "dc1" : "";
    if (datacenter === "down") return new Response("No cluster leader", { status: 500 });
    if (pathname === "/v1/acl/token/self") return Response.json({ Namespace: headers.get("X-Consul-Token") });
    if (pathname === "/v1/acl/replication") return Response.json({ SourceDatacenter: primary });
    if (datacenter === "old") {
      return new Response("rpc: can't find method Operator.ReplicationPause", { status: 500 });
    }
    return Response.json({ PrimaryDatacenter: primary });
  },
});
afterAll(() => agent.stop(true));

const page: PageScope = {
  address: agent.url.origin,
  token: "default",
  aclsEnabled: true,
  agentDatacenter: "dc1",
  datacenter: "dc2",
  namespace: "team",
};

test.each<[Partial<PageScope>, Partial<Identity>, string]>([
  [{}, {}, "dc2/team"],
  [{}, { namespace: "shop" }, "dc2/shop"],
  [{}, { namespace: null }, "dc2/"],
  [{}, { peer: "east" }, "imported"],
  [{}, { reach: "agent" }, "otherDatacenter"],
  [{ datacenter: "dc1" }, { reach: "agent" }, "dc1/team"],
  [{}, { reach: "global" }, "dc1/team"],
  [{ aclsEnabled: false }, { reach: "global" }, "dc1/team"],
  [{ datacenter: "dc3" }, { reach: "global" }, "dc3/team"],
  [{ datacenter: "old", aclsEnabled: false }, { reach: "global" }, "old/team"],
  [{ datacenter: "down" }, { reach: "global" }, "Unexpected response code: 500 (No cluster leader)"],
  [{}, { reach: "global", usesAgentPrimary: true }, "dc1/team"],
  [{ datacenter: "dc3" }, { reach: "global", usesAgentPrimary: true }, "otherDatacenter"],
  [{ namespace: "" }, {}, "dc2/"],
  [{ namespace: "", token: "shop" }, {}, "otherNamespace"],
  [{ namespace: "", token: "shop" }, { namespace: null }, "dc2/"],
  [{ namespace: "", datacenter: "down", agentDatacenter: "down" }, { reach: "agent" }, "down/"],
  [{ token: "shop" }, {}, "dc2/team"],
])("the page %j and the target %j give %s", async (pageChanges, identity, expected) => {
  const outcome = await openScope(
    { ...page, ...pageChanges },
    { name: "web", reach: "datacenter", ...identity },
    () => undefined,
  ).then(
    ({ datacenter, namespace = "" }) => `${datacenter}/${namespace}`,
    (error: Error) => error.message,
  );
  expect(outcome).toBe(expected);
});
