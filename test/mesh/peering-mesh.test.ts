/** Cluster peering with real Envoys as gateways and sidecars: a service calls services in the peer cluster. */
import { spawn, type ChildProcess } from "node:child_process";
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { envoyVersions, haveEnvoy } from "../../tools/harness/envoy.ts";
import { PeeredMeshes } from "../../tools/harness/peered-meshes.ts";
import type { CallResult } from "../../tools/harness/mesh.ts";
import { program } from "../../tools/harness/program.ts";

const envoys = envoyVersions.map((version) => haveEnvoy(version)).filter((one) => one !== undefined);
const timeoutMs = 180_000;

/** Returns the responding backend's id, or the error. */
const idOf = (response: CallResult): string => (typeof response === "string" ? response : response.id);
const by =
  (id: string) =>
  (response: CallResult): boolean =>
    idOf(response) === id;
const isRefused = (response: CallResult): boolean => typeof response === "string";

describe.skipIf(envoys.length < envoyVersions.length)("between peered clusters", () => {
  const world = new PeeredMeshes(envoys);
  const { west, east } = world;
  let proxy: ChildProcess | undefined;
  /** Uses a new connection each time, since open ones keep the old configuration. */
  const call = (service: string, path = "/"): Promise<CallResult> =>
    west.call("web", service, { headers: { connection: "close" }, path });
  /** Sets a service's intentions for the peer cluster until the result is disposed. */
  const intentions = (Name: string, ...sources: readonly object[]): Promise<AsyncDisposable> => {
    const Sources = [{ Name: "*", Action: "allow" }, ...sources.map((one) => ({ Peer: "west", ...one }))];
    return east.entries({ Kind: "service-intentions", Name, Sources });
  };

  beforeAll(() => world.start(), 300_000);
  afterAll(async () => {
    proxy?.kill("SIGKILL");
    await world[Symbol.asyncDispose]();
  }, 60_000);

  test(
    "requests and connections reach exported services, which see the caller's identity",
    async () => {
      const response = await west.until(() => call("shop"), by("shop-east"));
      expect(typeof response === "string" ? response : response.caller).toMatch(/URI=[^;,]+\/svc\/web\b/u);
      await west.until(() => call("db"), by("db-east"));
    },
    timeoutMs,
  );

  test("peering traffic goes through both mesh gateways if so configured", async () => {
    const { State } = JSON.parse(await west.api("/peering/east")) as { readonly State: string };
    expect(State).toBe("ACTIVE");
    const dialling = /^tcp\.mesh_gateway_remote_peering_servers.*cx_total$/u;
    expect(await west.counter("gate", dialling)).toBeGreaterThan(0);
    const dialled = /^tcp\.mesh_gateway_local_peering_server.*cx_total$/u;
    expect(await east.counter("gate", dialled)).toBeGreaterThan(0);
  });

  test(
    "intentions name services of the other cluster, for connections and for requests",
    async () => {
      const nobody = { Name: "*", Action: "deny" };
      {
        await using closed = await intentions("db", nobody);
        void closed;
        await west.until(() => call("db"), isRefused);
        await using opened = await intentions("db", nobody, { Name: "web", Action: "allow" });
        void opened;
        await west.until(() => call("db"), by("db-east"));
      }
      const Permissions = [
        { Action: "allow", HTTP: { PathPrefix: "/cart" } },
        { Action: "deny", HTTP: { PathPrefix: "/" } },
      ];
      await using some = await intentions("shop", { Name: "web", Permissions });
      void some;
      await west.until(
        () => call("shop"),
        (response) => idOf(response).startsWith("403"),
      );
      await west.until(() => call("shop", "/cart/1"), by("shop-east"));
    },
    timeoutMs,
  );

  test(
    "a service without a proxy is reached through a terminating gateway, subject to its intentions",
    async () => {
      await west.until(() => call("old"), by("old"));
      await using closed = await intentions("old", { Name: "web", Action: "deny" });
      void closed;
      await west.until(() => call("old"), isRefused);
    },
    timeoutMs,
  );

  test("a redirect reaches the peer", () => west.until(() => call("store"), by("shop-east")), timeoutMs);

  test(
    "a service fails over to the peer while no local instance is healthy",
    async () => {
      const Failover = { "*": { Targets: [{ Peer: "east" }] } };
      await using entries = await west.entries({ Kind: "service-resolver", Name: "cart", Failover });
      void entries;
      const maintain = (isOn: boolean): Promise<string> =>
        west.api(`/agent/service/maintenance/cart-west-proxy?enable=${isOn}`, {});
      await west.until(() => call("cart"), by("cart-west"));
      await maintain(true);
      await west.until(() => call("cart"), by("cart-east"));
      await maintain(false);
      await west.until(() => call("cart"), by("cart-west"));
    },
    timeoutMs,
  );

  test(
    "a splitter sends part of the traffic to the peer",
    async () => {
      const Splits = [{ Weight: 50 }, { Weight: 50, Service: "store" }];
      await using entries = await west.entries({ Kind: "service-splitter", Name: "cart", Splits });
      void entries;
      const ids = new Set<string>();
      await west.until(
        async () => {
          const response = await call("cart");
          ids.add(idOf(response));
          return response;
        },
        () => ids.has("cart-west") && ids.has("shop-east"),
      );
    },
    timeoutMs,
  );

  test(
    "an ingress gateway reaches the peer",
    async () => {
      const Port = await freePortRun(1);
      const Listeners = [{ Port, Protocol: "http", Services: [{ Name: "store", Hosts: ["*"] }] }];
      await west.api("/config", { Kind: "ingress-gateway", Name: "in", Listeners });
      await west.addGateway("ingress", "in");
      await west.until(() => send(Port), by("shop-east"));
    },
    timeoutMs,
  );

  test(
    "the built-in proxy reaches the peer's services",
    async () => {
      const port = await freePortRun(2);
      await west.api("/agent/service/register", {
        Kind: "connect-proxy",
        ID: "plain",
        Name: "plain",
        Port: port + 1,
        Proxy: {
          DestinationServiceName: "web",
          Upstreams: [{ DestinationName: "db", DestinationPeer: "east", LocalBindPort: port }],
        },
      });
      const argv = ["connect", "proxy", `-http-addr=${west.httpUrl}`, "-proxy-id=plain"];
      proxy = spawn(program, argv, { stdio: "ignore" });
      const response = await west.until(() => send(port), by("db-east"));
      expect(response).toMatchObject({ caller: "" });
    },
    timeoutMs,
  );

  test(
    "local mode also routes through the gateway of the caller's cluster",
    async () => {
      // Excludes the servers' peering connections.
      const passed = /^tcp\.mesh_gateway(?!\w*_peering).*downstream_cx_total$/u;
      const before = await west.counter("gate", passed);
      const MeshGateway = { Mode: "local" };
      await using mode = await west.entries({ Kind: "proxy-defaults", Name: "global", MeshGateway });
      void mode;
      await west.until(async () => {
        const response = await call("db");
        return (await west.counter("gate", passed)) > before ? response : "not through the gateway";
      }, by("db-east"));
    },
    timeoutMs,
  );
});

async function send(port: number): Promise<CallResult> {
  try {
    const response = await fetch(`http://127.0.0.1:${port}`, { headers: { connection: "close" } });
    return response.ok
      ? ((await response.json()) as CallResult)
      : `${response.status} ${await response.text()}`;
  } catch (error) {
    return String(error);
  }
}
