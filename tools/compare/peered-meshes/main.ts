/**
 * Peers Proconsul with Consul in both directions, and sends service traffic through real Envoys and mesh gateways:
 *
 *     npx bun tools/compare/peered-meshes/main.ts --peer PROGRAM
 *
 * Each step must succeed before a timeout. Exits 1 otherwise.
 */
import { parseArgs } from "node:util";
import { envoyVersions, haveEnvoy } from "../../harness/envoy.ts";
import { establishPeering } from "../../harness/peered-meshes.ts";
import { Mesh, type CallResult } from "../../harness/mesh.ts";

const { values: given } = parseArgs({ options: { peer: { type: "string", default: "consul" } } });
// Consul 1.16's Envoy configuration is too old for the newest Envoy.
const envoy = haveEnvoy(envoyVersions.at(-1));
if (envoy === undefined) throw new Error("there is no Envoy");
const envoys = [envoy];

const meshOf = (side: Side): Mesh =>
  side === "ours" ? new Mesh(envoys) : new Mesh(envoys, ["-hcl=disable_update_check = true"], given.peer);

type Side = "ours" | "theirs";
const isFrom =
  (id: string) =>
  (response: CallResult): boolean =>
    typeof response !== "string" && response.id === id;
const isRefused = (response: CallResult): boolean => typeof response === "string";
const exported = ["db", "shop"];

interface Step {
  readonly what: string;
  /** Intention sources in the calling cluster, by destination service. */
  readonly intentions?: Readonly<Record<string, readonly object[]>>;
  readonly service: string;
  readonly path?: string;
  readonly isWanted: (response: CallResult) => boolean;
}

const nobody = { Name: "*", Action: "deny" };
const Permissions = [
  { Action: "allow", HTTP: { PathPrefix: "/cart" } },
  { Action: "deny", HTTP: { PathPrefix: "/" } },
];
const steps: readonly Step[] = [
  { what: "a connection arrives", service: "db", isWanted: isFrom("db") },
  { what: "a request arrives", service: "shop", isWanted: isFrom("shop") },
  { what: "nobody may connect", intentions: { db: [nobody] }, service: "db", isWanted: isRefused },
  {
    what: "one service may connect",
    intentions: { db: [nobody, { Name: "web", Action: "allow" }] },
    service: "db",
    isWanted: isFrom("db"),
  },
  {
    what: "one path may not be asked for",
    intentions: { shop: [{ Name: "web", Permissions }] },
    service: "shop",
    isWanted: isRefused,
  },
  { what: "another path may", service: "shop", path: "/cart", isWanted: isFrom("shop") },
];

async function run(calling: Side, called: Side): Promise<void> {
  await using west = meshOf(calling);
  await using east = meshOf(called);
  await Promise.all([west.startAgent(), east.startAgent()]);
  await east.api("/config", { Kind: "service-defaults", Name: "shop", Protocol: "http" });
  for (const name of exported) await east.add({ name });
  const Services = exported.map((Name) => ({ Name, Consumers: [{ Peer: "west" }] }));
  await east.api("/config", { Kind: "exported-services", Name: "default", Services });
  for (const mesh of [west, east]) await mesh.addGateway("mesh", "gate");
  await establishPeering(west, east);
  await west.add({ name: "web", peered: { east: exported } });
  for (const { what, intentions = {}, service, path = "/", isWanted } of steps) {
    for (const [Name, sources] of Object.entries(intentions)) {
      const Sources = sources.map((source) => ({ Peer: "west", ...source }));
      await east.api("/config", { Kind: "service-intentions", Name, Sources });
    }
    // Uses a new connection each time, since open ones keep the old configuration.
    await west.until(() => west.call("web", service, { path, headers: { connection: "close" } }), isWanted);
    console.log(`${calling} calls ${called}: ${what}`);
  }
}

for (const [calling, called] of [
  ["ours", "theirs"],
  ["theirs", "ours"],
] as const) {
  try {
    await run(calling, called);
  } catch (error) {
    console.log(`${calling} calls ${called}: ${String(error)}`);
    process.exitCode = 1;
  }
}
