/** The mesh across namespaces, with real Envoys at a client agent. Each namespace has a `web` or a `db`. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { type AgentProcess, productionWanGossip, startAgent } from "../../tools/harness/agent-process.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { haveEnvoy } from "../../tools/harness/envoy.ts";
import { type CallResult, type Entry, Mesh, type ServiceReply } from "../../tools/harness/mesh.ts";
import { establishPeering } from "../../tools/harness/peered-meshes.ts";

setDefaultTimeout(180_000);
const envoy = haveEnvoy();
const by =
  (id: string) =>
  (reply: CallResult): boolean =>
    typeof reply !== "string" && reply.id === id;
const isDenied = (reply: CallResult): boolean => typeof reply === "string" && reply.startsWith("403");
const http = (Namespace: string, Name: string): Entry => ({
  Kind: "service-defaults",
  Namespace,
  Name,
  Protocol: "http",
});

function get(port: number, host: string): Promise<CallResult> {
  return fetch(`http://127.0.0.1:${port}/`, { headers: { host } })
    .then(async (reply) => (await reply.json()) as ServiceReply)
    .catch(String);
}

describe.skipIf(envoy === undefined)("a mesh with namespaces", () => {
  const mesh = new Mesh([envoy ?? ""]);
  let server: AgentProcess | undefined;

  beforeAll(async () => {
    server = await startAgent(undefined, { extra: [productionWanGossip] });
    await mesh.startClientOf(server);
    for (const Name of ["a", "b"]) await mesh.api("/namespace", { Name });
    for (const entry of [http("a", "db"), http("b", "db"), http("b", "old")])
      await mesh.api("/config", entry);
    await mesh.add({ name: "web", id: "web-a", namespace: "a", upstreams: ["db", "b/db", "b/old"] });
    await mesh.addGateway("mesh", "gateway");
    await mesh.add({ name: "web", upstreams: ["b/db"] });
    for (const namespace of ["a", "b"]) await mesh.add({ name: "db", id: `db-${namespace}`, namespace });
  });
  afterAll(async () => {
    await mesh[Symbol.asyncDispose]();
    await server?.[Symbol.asyncDispose]();
  });

  test("an upstream is in the proxy's namespace unless it names one", async () => {
    await mesh.until(() => mesh.call("web-a", "db"), by("db-a"));
    const reply = await mesh.until(() => mesh.call("web-a", "b/db"), by("db-b"));
    expect((reply as ServiceReply).caller).toContain("/ns/a/dc/dc1/svc/web");
  });

  test("intentions tell services of one name apart", async () => {
    const Kind = "service-intentions";
    const all = { Name: "*", Namespace: "*" };
    await using _ = await mesh.entries({ Kind, ...all, Sources: [{ ...all, Action: "deny" }] });
    await mesh.until(() => mesh.call("web-a", "b/db"), isDenied);
    await using __ = await mesh.entries({
      Kind,
      Name: "db",
      Namespace: "b",
      Sources: [{ Name: "*", Namespace: "a", Action: "allow" }],
    });
    await mesh.until(() => mesh.call("web-a", "b/db"), by("db-b"));
    await mesh.until(() => mesh.call("web", "b/db"), isDenied);
    await mesh.until(() => mesh.call("web-a", "db"), isDenied);
    await mesh.api("/connect/intentions/exact?source=default/web&destination=b/db", { Action: "allow" });
    await mesh.api("/connect/intentions/exact?source=a/web&destination=b/db", { Action: "deny" });
    await mesh.until(() => mesh.call("web-a", "b/db"), isDenied);
    expect(await mesh.call("web", "b/db")).toMatchObject({ id: "db-b" });
  });

  test("a router and a resolver lead to another namespace", async () => {
    const named = { Name: "db", Namespace: "a" };
    const Routes = [{ Match: { HTTP: { PathPrefix: "/b" } }, Destination: { Namespace: "b" } }];
    await using _ = await mesh.entries({ Kind: "service-router", ...named, Routes });
    await mesh.until(() => mesh.call("web-a", "db", { path: "/b" }), by("db-b"));
    await mesh.until(() => mesh.call("web-a", "db"), by("db-a"));
    await using __ = await mesh.entries({ Kind: "service-resolver", ...named, Redirect: { Namespace: "b" } });
    await mesh.until(() => mesh.call("web-a", "db"), by("db-b"));
  });

  test("an ingress gateway serves several namespaces", async () => {
    const Port = await freePortRun(1);
    const Services = [{ Name: "db" }, { Name: "*", Namespace: "b" }];
    await mesh.api("/config", {
      Kind: "ingress-gateway",
      Name: "in",
      Namespace: "a",
      Listeners: [{ Port, Protocol: "http", Services }],
    });
    await mesh.addGateway("ingress", "in", ["-namespace=a"]);
    for (const namespace of ["a", "b"])
      await mesh.until(() => get(Port, `db.ingress.${namespace}.ns.consul`), by(`db-${namespace}`));
    expect(JSON.parse(await mesh.api("/health/ingress/db?ns=b"))).toMatchObject([
      { Service: { Service: "in", Namespace: "a" } },
    ]);
  });

  test("an API gateway binds a route of another namespace", async () => {
    const Port = await freePortRun(1);
    await mesh.api("/config", {
      Kind: "api-gateway",
      Name: "api",
      Listeners: [{ Name: "l", Port, Protocol: "http" }],
    });
    const Rules = [{ Services: [{ Name: "db", Namespace: "b" }] }];
    await mesh.api("/config?ns=a", {
      Kind: "http-route",
      Name: "r",
      Parents: [{ Name: "api", Namespace: "default" }],
      Rules,
    });
    await mesh.addGateway("api", "api");
    await mesh.until(() => get(Port, "any"), by("db-b"));
    expect(JSON.parse(await mesh.api("/config/http-route/r?ns=a"))).toMatchObject({
      Name: "r",
      Rules,
      Status: { Conditions: [{ Status: "True" }, { Status: "True" }] },
    });
  });

  test("a terminating gateway acts for a service of another namespace", async () => {
    using old = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch: () => Response.json({ id: "old" }),
    });
    await mesh.api("/catalog/register?ns=b", {
      Node: "outside",
      Address: "127.0.0.1",
      Service: { Service: "old", Port: old.port },
    });
    await mesh.api("/config", {
      Kind: "terminating-gateway",
      Name: "out",
      Services: [{ Name: "old", Namespace: "b" }],
    });
    await mesh.addGateway("terminating", "out");
    await mesh.until(() => mesh.call("web-a", "b/old"), by("old"));
  });

  test("a peer imports a namespace's service into its namespace of that name", async () => {
    await using west = new Mesh([envoy ?? ""]);
    await west.startAgent();
    const Services = [{ Name: "*", Namespace: "b", Consumers: [{ Peer: "west" }] }];
    await mesh.api("/config", { Kind: "exported-services", Name: "default", Services });
    await establishPeering(west, mesh);
    const api = new ApiCaller(west);
    await api.until("GET peering/east", /default\/b\/db/u);
    await west.api("/namespace", { Name: "b" });
    await west.add({ name: "web", namespace: "b", peered: { east: ["b/db"] } });
    await west.until(() => west.call("web", "b/db"), by("db-b"));
    expect(await api.json("GET health/service/db?peer=east")).toBeEmpty();
    expect(await api.json<unknown>("GET health/service/db?peer=east&ns=b")).toMatchObject([
      { Service: { ID: "db-b", Namespace: "b" } },
    ]);
    const Sources = [{ Name: "web", Namespace: "b", Peer: "west", Action: "deny" }];
    await using _ = await mesh.entries({ Kind: "service-intentions", Name: "db", Namespace: "b", Sources });
    await west.until(() => west.call("web", "b/db"), isDenied);
    await mesh.api("/config/exported-services/default", undefined, "DELETE");
    await api.until("GET imported-services", /^200 \[\]/u);
  });

  test("a mesh gateway leads from another datacenter to a namespace", async () => {
    const wanPort = Number(new URL(server?.httpUrl ?? "").port) + 4;
    await using far = new Mesh(
      [envoy ?? ""],
      ["-datacenter=dc2", '-hcl=primary_datacenter = "dc1"', `-retry-join-wan=127.0.0.1:${wanPort}`],
    );
    await mesh.api("/config", { ...http("b", "db"), MeshGateway: { Mode: "remote" } });
    await mesh.api("/config?ns=a", {
      Kind: "service-resolver",
      Name: "db",
      Redirect: { Namespace: "b", Datacenter: "dc1" },
    });

    await far.startAgent();
    await far.until(
      () => far.api("/config/service-resolver/db?ns=a").then(() => "replicated", String),
      (reply) => reply === "replicated",
    );
    await far.add({ name: "web", namespace: "a", upstreams: ["db"] });
    await far.until(() => far.call("web", "db"), by("db-b"));
    expect(await mesh.counter("gateway", /^cluster\.db\.b\.dc1\..*\.upstream_cx_total$/u)).toBeGreaterThan(0);
  });
});
