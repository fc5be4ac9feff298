/**
 * Two datacenters with ACLs, shared by all rows of the table of writers.
 *
 * The primary, dc1, has the server `server-1` and the client agent `host-1`. The only server of dc2 is also named
 * `host-1`, so that a write to the wrong datacenter finds a namesake there. Both have the namespace `team`.
 */
import { until } from "../../src/runtime/testing/until.ts";
import { productionWanGossip, startAgent } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";
import { atEnd } from "../support/at-end.ts";

export type Datacenter = "dc1" | "dc2";

export interface Scope {
  readonly datacenter: Datacenter;
  readonly namespace: "default" | "team";
}

export const scopes: Scope[] = [
  { datacenter: "dc1", namespace: "default" },
  { datacenter: "dc1", namespace: "team" },
  { datacenter: "dc2", namespace: "default" },
  { datacenter: "dc2", namespace: "team" },
];

/** Unchecked JSON. */
export type Json = ReturnType<typeof JSON.parse>;

export interface Federation {
  /** Secret of the management token. */
  readonly token: string;
  /** Returns the HTTP address of `host-1`, without a slash at the end. */
  url(datacenter: Datacenter): string;
  /**
   * Sends a request such as `PUT /v1/kv/a?flags=1` to the scope's `host-1`. A body that is no string is sent as JSON.
   * Returns parsed JSON or text. Throws unless the status is 200.
   */
  call<T = Json>(scope: Scope, request: string, body?: unknown): Promise<T>;
}

const token = "6f0c1c52-5d0e-4d3b-9a55-0d6a5c1f7e11";
const tokens = `tokens { initial_management = "${token}", agent = "${token}", replication = "${token}" }`;
const commonFlags = [
  `-hcl=acl { enabled = true, default_policy = "deny", enable_token_replication = true, token_ttl = "1ms", ${tokens} }`,
  '-hcl=primary_datacenter = "dc1"',
  '-hcl=gossip_lan { probe_interval = "5s", probe_timeout = "3s" }',
  productionWanGossip,
  "-log-level=warn",
];

let shared: Promise<Federation> | undefined;

export function sharedFederation(): Promise<Federation> {
  shared ??= startFederation();
  return shared;
}

async function start(nodeName: string, ...flags: readonly string[]): Promise<string> {
  const agent = await startAgent([program], { nodeName, extra: [...commonFlags, ...flags] });
  atEnd(async () => agent[Symbol.asyncDispose]());
  return agent.httpUrl;
}

async function startFederation(): Promise<Federation> {
  const port = Number(new URL(await start("server-1")).port);
  const [dc1, dc2] = await Promise.all([
    start("host-1", "-server=false", `-retry-join=127.0.0.1:${port + 3}`),
    start("host-1", "-datacenter=dc2", `-retry-join-wan=127.0.0.1:${port + 4}`),
  ]);
  const federation = federationAt({ dc1, dc2 });

  await until("the namespace", () =>
    federation.call({ datacenter: "dc1", namespace: "default" }, "PUT /v1/namespace", { Name: "team" }),
  );

  for (const datacenter of ["dc1", "dc2"] as const) {
    const get = (path: string): Promise<Json> =>
      federation.call({ datacenter, namespace: "default" }, `GET /v1/${path}`);
    await until(`the namespace in ${datacenter}`, () => get("namespace/team"));
    await until(`the CA of ${datacenter}`, async () => (await get("connect/ca/roots")).Roots.length > 0);
    await until(`the nodes of ${datacenter}`, async () => {
      const [nodes, checks] = [await get("catalog/nodes"), await get("health/state/passing")];
      const count = datacenter === "dc1" ? 2 : 1;
      return checks.length === count && nodes.every((node: Json) => node.TaggedAddresses?.lan !== undefined);
    });
  }
  return federation;
}

function federationAt(urls: Readonly<Record<Datacenter, string>>): Federation {
  return {
    token,
    url: (datacenter) => urls[datacenter],
    call: async ({ datacenter, namespace }, request, body): Promise<Json> => {
      const [method = ""] = request.split(" ");
      const response = await fetch(urls[datacenter] + request.slice(method.length + 1), {
        method,
        // Routes of the whole cluster ignore the header.
        headers: {
          "X-Consul-Token": token,
          ...(namespace !== "default" && { "X-Consul-Namespace": namespace }),
        },
        ...(body !== undefined && { body: typeof body === "string" ? body : JSON.stringify(body) }),
      });

      const text = await response.text();
      if (response.status !== 200) {
        throw new Error(`${request} in ${datacenter}/${namespace} returned ${response.status}: ${text}`);
      }
      return text !== "" && response.headers.get("Content-Type")?.includes("json") ? JSON.parse(text) : text;
    },
  };
}
