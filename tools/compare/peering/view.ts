/** User-visible state of a peering, without per-run values. */
import { Resolver } from "node:dns/promises";
import type { MixedServer } from "../intentions/servers.ts";
import type { PeerCluster } from "./cluster.ts";

/** Responses by request, such as `west-s2 GET /v1/peerings`. */
export type View = ReadonlyMap<string, string>;

/** Requests sent to each server about a peering. Omits routes on which Consul ignores `?peer=`. */
const paths = (peer: string): readonly string[] => [
  "/v1/peerings",
  `/v1/peering/${peer}`,
  `/v1/health/service/db?peer=${peer}`,
  `/v1/health/service/db?passing&peer=${peer}`,
  `/v1/health/connect/db?peer=${peer}`,
  `/v1/health/service/db-sidecar-proxy?peer=${peer}`,
  `/v1/health/service/web?peer=${peer}`,
  "/v1/catalog/services",
  "/v1/internal/ui/services",
  `/v1/internal/ui/exported-services?peer=${peer}`,
  `/v1/internal/ui/services?peer=${peer}`,
];
const names = (peer: string): readonly string[] => [
  `db.service.${peer}.peer.consul`,
  `web.service.${peer}.peer.consul`,
  `db.virtual.${peer}.consul`,
];

/** Queries every server of a cluster about its peering `peer`. */
export async function viewOf({ name, servers }: PeerCluster, peer: string): Promise<View> {
  const seen = await Promise.all(
    servers.map(async (server, at) => {
      const serverName = `${name}-s${at + 1}`;
      const responses = paths(peer).map(async (path): Promise<[string, string]> => {
        const { status, text } = await server.send("GET", path);
        return [`${serverName} GET ${path}`, `${status} ${normalize(text)}`];
      });
      const found = names(peer).map(async (host): Promise<[string, string]> => [
        `${serverName} DNS ${host}`,
        await addresses(server, host),
      ]);
      return Promise.all([...responses, ...found]);
    }),
  );
  return new Map(seen.flat());
}

async function addresses({ dnsPort }: MixedServer, host: string): Promise<string> {
  const resolver = new Resolver({ timeout: 2000, tries: 3 });
  resolver.setServers([`127.0.0.1:${dnsPort}`]);
  try {
    const records = await resolver.resolveSrv(host);
    const destinations = records.map(({ name, port }) => `${name}:${port}`);
    // Records come in random order.
    return [...(await resolver.resolve4(host)), ...destinations].toSorted().join(" ");
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error);
  }
}

/** Masks indexes, times, certificates and IDs, but keeps the distinctions that matter. */
export function normalize(text: string): string {
  return text
    .replaceAll("rpc error making call: ", "")
    .replaceAll(/-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----/gsu, "PEM")
    .replaceAll(/"(Last(?:Heartbeat|Receive|Send))": ?(?:null|"[^"]*")/gu, '"$1":"TIME"')
    .replaceAll(/"(\w+)": ?"\d{4}-\d\d-\d\dT[^"]*"/gu, (matched, key: string) =>
      matched.includes("0001-01-01") ? matched : `"${key}":"TIME"`,
    )
    // The final stream status of a deleted peering is racy.
    .replaceAll(/("State":"TERMINATED"[^{}]*"StreamStatus":\{)[^{}]*/gu, "$1")
    .replaceAll(/"(Create|Modify)Index": ?\d+/gu, '"$1Index":0')
    .replaceAll(/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/gu, "ID")
    .replaceAll(/127\.0\.0\.1:\d+/gu, "127.0.0.1:PORT")
    .trimEnd();
}
