/** Exported services, imported services and feature gates, from the routes to the state. */
import { beforeEach, expect, test } from "bun:test";
import { mayOnly, testAccess } from "../../acl/testing/kit.ts";
import { configEntryEndpoints } from "../../server/mesh/config/config-entry.ts";
import { featureGateEndpoints } from "../../server/endpoints/feature-gates.ts";
import { sharedServiceEndpoints } from "../../server/mesh/shared-services.ts";
import { proxyOf, TestCluster } from "../../server/peering/testing/kit.ts";
import { Server } from "../../server/server.ts";
import { testContext } from "../../server/testing/kit.ts";
import type { App } from "../app.ts";
import { exportResourceRoutes } from "../mesh/export-resource-routes.ts";
import { operatorRoutes } from "./operator-routes.ts";
import { peeringRoutes } from "../peering/peering-routes.ts";
import { testApp } from "../testing/app.ts";

let cluster: TestCluster;
let app: App;

beforeEach(async () => {
  cluster = await TestCluster.open();
  const access = testAccess(() => mayOnly(() => true));
  const endpoints = [...sharedServiceEndpoints, ...featureGateEndpoints, ...configEntryEndpoints];
  const rpc = new Server({ ...testContext(cluster.store, cluster.consensus), access }, endpoints);
  const limits = { kvValueBytesMax: 1024, txnBytesMax: 1024 };
  app = testApp({
    routes: [...peeringRoutes, ...operatorRoutes, ...exportResourceRoutes],
    context: { rpc, nodeName: "s1", ...limits },
  });
});

/** Sends a GET, a PUT if there is a body, or a DELETE if that is empty. */
async function send(
  target: string,
  sent?: string,
): Promise<{ status: number; index: string; body: unknown }> {
  const [path = "", search = ""] = target.split("?");
  const { status, headers, body } = await app({
    method: sent === undefined ? "GET" : sent === "" ? "DELETE" : "PUT",
    path: path.startsWith("/") ? path : `/v1/${path}`,
    search,
    header: () => undefined,
    body: () => Promise.resolve(new TextEncoder().encode(sent)),
    signal: new AbortController().signal,
    remoteAddress: "127.0.0.1",
  });
  const text = body instanceof Uint8Array ? new TextDecoder().decode(body) : (body as string);
  return { status, index: headers["X-Consul-Index"] ?? "", body: status === 200 ? JSON.parse(text) : text };
}

const exported = (Service: string, ...Peers: string[]): object => ({ Service, Consumers: { Peers } });

test("exports resolve wildcards, merge consumers, filter and block", async () => {
  expect((await send("exported-services")).body).toEqual([]);
  for (const name of ["web", "consul"]) await cluster.serve(name);
  await cluster.serve("web-proxy", proxyOf("web"));
  const Services = [
    { Name: "*", Consumers: [{ Peer: "west" }] },
    { Name: "web", Consumers: [{ Peer: "west" }, { Peer: "east" }] },
    { Name: "absent", Consumers: [{ Peer: "east" }] },
  ];
  await cluster.write({ Kind: "exported-services", Name: "default", Services });
  const { index, body } = await send("exported-services");
  expect(body).toEqual([exported("absent", "east"), exported("web", "east", "west")]);
  const filter = encodeURIComponent('"west" in Consumers.Peers');
  const blocked = send(`exported-services?index=${index}&filter=${filter}`);
  await cluster.serve("db");
  expect((await blocked).body).toEqual([exported("db", "west"), exported("web", "east", "west")]);
  expect((await send("exported-services?filter=Nope==1")).body).toContain("Nope");
});

test("imports name each service once per peer, without proxies, and block", async () => {
  const serve = (PeerName: string, name: string, more = {}): Promise<void> =>
    cluster.serveOn({ PeerName }, name, { PeerName, ...more });
  for (const peer of ["west", "east"]) await cluster.link(peer);
  await cluster.serve("local");
  await serve("west", "db");
  await serve("west", "db-sidecar-proxy", proxyOf("db"));
  await serve("west", "virtual-sidecar-proxy", proxyOf("virtual"));
  const { index, body } = await send("imported-services");
  expect(body).toEqual(["db", "virtual"].map((Service) => ({ Service, SourcePeer: "west" })));
  const blocked = send(`imported-services?index=${index}&filter=SourcePeer==east`);
  await serve("east", "db");
  const added = await blocked;
  expect(added.body).toEqual([{ Service: "db", SourcePeer: "east" }]);
  const again = send(`imported-services?index=${added.index}&filter=SourcePeer==east`);
  await cluster.deregister({ Node: "n1", PeerName: "east" });
  expect((await again).body).toEqual([]);
});

test("a gate's setting is stored and wakes readers, but does not change what is in effect", async () => {
  await cluster.serve("web");
  const { index, body } = await send("operator/features");
  expect(body).toHaveLength(4);
  const blocked = send(`operator/feature/localized-dns?index=${index}`);
  const gate = {
    DesiredEnabled: true,
    EffectiveEnabled: false,
    Source: "operator",
    Reason: "not-implemented",
  };
  const written = await send("operator/feature/localized-dns", '{"Enabled":true}');
  expect(written.body).toMatchObject({ Applied: true, Feature: gate });
  expect((await blocked).body).toMatchObject(gate);
  expect((await send("operator/feature/consul-ai")).body).toMatchObject({ Reason: "default-enabled" });
});

test("only one of two concurrent writes with the same policy index applies", async () => {
  const write = (name: string): Promise<unknown> =>
    send(`operator/feature/${name}?cas=1`, '{"Enabled":false}');
  expect(await Promise.all([write("consul-ai"), write("localized-dns")])).toMatchObject([
    { body: { Applied: true, Feature: { EffectiveEnabled: true, Reason: "always-enabled" } } },
    { body: { Applied: false, Feature: { Source: "registry-default" } } },
  ]);
});

test.each([
  ["nope", undefined, 500, 'unknown feature gate "nope"'],
  ["nope", '{"Enabled":true}', 500, 'unknown feature gate "nope"'],
  ["consul-ai", "{}", 400, "Enabled is required"],
  ["consul-ai", '{"Enabled":"yes"}', 400, "cannot unmarshal"],
  ["consul-ai?cas=x", '{"Enabled":true}', 400, "Invalid cas"],
])("gate %s with %s is refused", async (...[target, sent, status, text]) => {
  expect(await send(`operator/feature/${target}`, sent)).toMatchObject({
    status,
    body: expect.stringContaining(text),
  });
});

test("export resources add up, and leave a directly written entry alone", async () => {
  const path = "/api/multicluster/v2/exportedservices";
  const dataOf = (peer: string, ...services: string[]): object => ({ consumers: [{ peer }], services });
  const put = (name: string, data: object): ReturnType<typeof send> =>
    send(`${path}/${name}`, JSON.stringify({ data }));
  await Promise.all([put("a", dataOf("west", "web", "db")), put("b", dataOf("east", "web"))]);
  const type = { group: "multicluster", groupVersion: "v2", kind: "ExportedServices" };
  const id = { uid: "b", name: "b", type, tenancy: { partition: "default", namespace: "default" } };
  expect((await send(`${path}/b`)).body).toEqual({ id, data: dataOf("east", "web") });
  expect((await send("exported-services")).body).toEqual([
    exported("db", "west"),
    exported("web", "east", "west"),
  ]);
  await send(`${path}/a`, "");
  expect((await send(`${path}/a`)).status).toBe(404);
  expect((await send("exported-services")).body).toEqual([exported("web", "east")]);
  expect((await put("c", dataOf("", "web"))).status).toBe(400);
  await send(`${path}/b`, "");
  expect((await send("exported-services")).body).toEqual([]);
  const Services = [{ Name: "own", Consumers: [{ Peer: "east" }] }];
  await cluster.write({ Kind: "exported-services", Name: "default", Services });
  expect((await put("a", dataOf("west", "web"))).status).toBe(409);
});
