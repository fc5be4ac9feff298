/** WAN federation through mesh gateways. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type AddressInfo, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { testAuthority, type TestAuthority } from "../../src/runtime/tls/testing/authority.ts";
import { productionWanGossip, startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { envoyVersions, haveEnvoy } from "../../tools/harness/envoy.ts";
import { Mesh } from "../../tools/harness/mesh.ts";
import { program } from "../../tools/harness/program.ts";

/** Nothing listens here, so direct connections fail. */
const unreachable = "127.99.0.1";
const timeoutMs = 300_000;

/** Server config files for each datacenter; `dc1` is the primary. */
class SettingsFiles implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "federation-"));
  #authority: TestAuthority | undefined;

  /** Returns the config file flag for server `n1`. `gateway` is a gateway of the primary datacenter. */
  async flagFor(datacenter: string, gateway?: string): Promise<string> {
    this.#authority ??= await testAuthority(this.#folder);
    const { caFile } = this.#authority;
    const name = `server.${datacenter}.consul`;
    const { certFile, keyFile } = await this.#authority.issue([name, `n1.${name}`]);
    const verify = { verify_incoming: true, verify_outgoing: true, verify_server_hostname: true };
    const settings = {
      datacenter,
      primary_datacenter: "dc1",
      advertise_addr_wan: unreachable,
      connect: { enabled: true, enable_mesh_gateway_wan_federation: true },
      tls: { internal_rpc: { ca_file: caFile, cert_file: certFile, key_file: keyFile, ...verify } },
      ...(gateway === undefined ? {} : { primary_gateways: [gateway], primary_gateways_interval: "1s" }),
    };
    const file = join(this.#folder, `${datacenter}.json`);
    writeFileSync(file, JSON.stringify(settings));
    return `-config-file=${file}`;
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/**
 * Fake mesh gateway that routes by SNI without terminating TLS. `portOf` maps a datacenter to its server port, and
 * `serverNames` collects the requested server names.
 */
async function openRelay(portOf: (datacenter: string) => number, serverNames: Set<string>): Promise<Server> {
  const relay = createServer((incoming) => {
    incoming.on("error", () => incoming.destroy());
    incoming.once("data", (hello) => {
      const name = /(?:[\w-]+\.)?server\.(dc\d)\.consul/u.exec(hello.toString("latin1"));
      if (name === null) return incoming.destroy();
      serverNames.add(name[0]);
      const outgoing = connect(portOf(name[1] ?? ""), "127.0.0.1");
      outgoing.on("error", () => incoming.destroy());
      outgoing.write(hello);
      incoming.pipe(outgoing).pipe(incoming);
    });
  });
  await new Promise<void>((resolve) => relay.listen(0, "127.0.0.1", resolve));
  return relay;
}

const nodesIn = async (httpUrl: string, datacenter: string): Promise<string> =>
  (await fetch(`${httpUrl}/v1/catalog/nodes?dc=${datacenter}`)).text();

test(
  "servers send RPCs and gossip through gateways",
  async () => {
    using files = new SettingsFiles();
    const serverPorts = new Map<string, number>();
    const serverNames = new Set<string>();
    const relay = await openRelay((datacenter) => serverPorts.get(datacenter) ?? 0, serverNames);
    const { port: Port } = relay.address() as AddressInfo;
    const start = async (datacenter: string, gateway?: string): Promise<AgentProcess> => {
      const agent = await startAgent([program], {
        extra: [productionWanGossip, await files.flagFor(datacenter, gateway)],
      });
      serverPorts.set(datacenter, Number(new URL(agent.httpUrl).port) + 2);
      return agent;
    };
    await using first = await start("dc1");
    await using second = await start("dc2", `127.0.0.1:${Port}`);
    const Meta = { "consul-wan-federation": "1" };
    const body = JSON.stringify({ Kind: "mesh-gateway", Name: "gateway", Address: "127.0.0.1", Port, Meta });
    for (const { httpUrl } of [first, second])
      await fetch(`${httpUrl}/v1/agent/service/register`, { method: "PUT", body });
    for (const [{ httpUrl }, other] of [
      [first, "dc2"],
      [second, "dc1"],
    ] as const) {
      const responds = async (): Promise<boolean> => (await nodesIn(httpUrl, other)).includes(`"${other}"`);
      const explain = (): string => `${first.output()}\n${second.output()}`;
      await until(`${other} answers`, responds, { timeoutMs: timeoutMs / 2, explain });
    }
    expect([...serverNames]).toContain("server.dc1.consul");
    expect([...serverNames]).toContain("n1.server.dc2.consul");

    const statuses = async (): Promise<readonly string[]> => {
      const response = await fetch(`${first.httpUrl}/v1/agent/members?wan=1`);
      const members = (await response.json()) as readonly {
        readonly Name: string;
        readonly Status: number;
      }[];
      return members.map(({ Name, Status }) => `${Name} ${Status}`);
    };
    // Probes fail until the gateways are known, so a server may have to refute its failure first.
    await until("both are alive", async () => (await statuses()).toSorted().join() === "n1.dc1 1,n1.dc2 1");
    await second.end("SIGKILL");
    await until("the other datacenter misses it", async () => (await statuses()).includes("n1.dc2 4"));
    relay.close();
  },
  timeoutMs,
);

const envoys = envoyVersions.map((version) => haveEnvoy(version)).filter((one) => one !== undefined);
describe.skipIf(envoys.length < envoyVersions.length)("with Envoys as gateways", () => {
  const files = new SettingsFiles();
  let here: Mesh;
  let there: Mesh;

  beforeAll(async () => {
    here = new Mesh(envoys, [await files.flagFor("dc1")]);
    await here.startAgent();
    const gateway = await here.addGateway("mesh", "gate", ["-expose-servers"]);
    there = new Mesh(envoys, [await files.flagFor("dc2", gateway)]);
    await there.startAgent();
    await there.addGateway("mesh", "gate", ["-expose-servers"]);
  }, timeoutMs);
  afterAll(async () => {
    await here[Symbol.asyncDispose]();
    await there[Symbol.asyncDispose]();
    files[Symbol.dispose]();
  }, 60_000);

  test(
    "a new datacenter finds the primary, and then both reach each other",
    async () => {
      for (const [mesh, other] of [
        [here, "dc2"],
        [there, "dc1"],
      ] as const)
        await mesh.until(
          () => nodesIn(mesh.httpUrl, other),
          (response) => typeof response === "string" && response.includes(`"${other}"`),
        );
    },
    timeoutMs,
  );

  test(
    "services reach the other datacenter in local and remote gateway mode",
    async () => {
      await there.add({ name: "db", ports: ["metrics"] });
      await here.add({ name: "web", upstreams: ["db", "db:metrics"] });
      const Redirect = { Service: "db", Datacenter: "dc2" };
      await here.api("/config", { Kind: "service-resolver", Name: "db", Redirect });
      for (const { mode, gateways } of [
        { mode: "local", gateways: [here, there] },
        { mode: "remote", gateways: [there] },
      ]) {
        /** Service connection count of each gateway. */
        const counts = (): Promise<readonly number[]> =>
          Promise.all(gateways.map((mesh) => mesh.counter("gate", passed)));
        await here.api("/config", { Kind: "service-defaults", Name: "db", MeshGateway: { Mode: mode } });
        const before = await counts();
        await here.until(
          async () => {
            const response = await here.call("web", "db", { headers: { connection: "close" } });
            const isThrough = (await counts()).every((count, at) => count > (before[at] ?? 0));
            return isThrough ? response : `${mode}: not through the gateways`;
          },
          (response) => typeof response !== "string" && response.id === "db",
        );
        await here.until(
          () => here.call("web", "db:metrics", { headers: { connection: "close" } }),
          (response) => typeof response !== "string" && response.id === "db:metrics",
        );
      }
    },
    timeoutMs,
  );
});

/** Counts connections to services in `dc2`, excluding those between servers. */
const passed = /^cluster\.(?:db\.default\.)?dc2\.internal.*upstream_cx_total$/u;
