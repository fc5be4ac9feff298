/** Keeps commands out of the log that a Consul server before 1.16 cannot decode, and would panic on. */
import * as codes from "../domain/errors/codes.ts";
import { defaultNamespace } from "../domain/namespaces.ts";
import { commandType } from "../fsm/command.ts";
import { parseServer } from "../wire/gossip/agent-tags.ts";
import { MsgpackReader } from "../wire/msgpack/reader.ts";
import { intentionCheck, intentionMatch } from "../wire/rpc/intention-methods.ts";
import { RpcError } from "../wire/rpc/method.ts";
import { ConfigEntryRequest } from "../wire/structs/config/requests.ts";
import { type IntentionQueryRequest, IntentionRequest } from "../wire/structs/intention.ts";
import type { ForwardedCall } from "./forward.ts";
import { VersionGate, type ServerPool } from "../wire/gossip/version-gate.ts";

interface Cluster {
  readonly pool: ServerPool;
  readonly settings: { readonly datacenter: string };
}

/** Minor version of Consul 1 that moved intentions into config entries. */
export const intentionEntriesMinor = 9;

/** Minor version of Consul 1 that added each config entry kind after 1.7. */
const kindMinors: ReadonlyMap<string, number> = new Map([
  ["ingress-gateway", 8],
  ["terminating-gateway", 8],
  ["service-intentions", intentionEntriesMinor],
  ["mesh", 10],
  ["exported-services", 11],
  ["api-gateway", 15],
  ["bound-api-gateway", 15],
  ["http-route", 15],
  ["tcp-route", 15],
  ["inline-certificate", 15],
  ["sameness-group", 16],
  ["jwt-provider", 16],
]);
/** Minor version of Consul 1 that added `delete-cas`. An older server keeps the entry. */
export const deleteCasMinor = 11;
/** Minor version of Consul 1 whose snapshots always keep the indexes that a check-and-set of a node compares. */
export const nodeIndexesMinor = 9;
const peeringTypes = { first: 35, last: 40 };

/** Returns the name of a Consul server of this datacenter that is older than 1.`minor` and has not left. */
export function findConsulBefore(cluster: Cluster, minor: number): string | undefined {
  const isOlder = (build = ""): boolean => build.startsWith("1.") && Number(build.split(".")[1]) < minor;
  const consuls = new VersionGate(cluster.pool, cluster.settings.datacenter).serversBelow(1);
  return consuls.find((member) => isOlder(parseServer(member)?.build))?.name;
}

/** Returns the error for an encoded command that a Consul server of the datacenter could not apply. */
export function olderConsulError(cluster: Cluster, command: Uint8Array): RpcError | undefined {
  const need = requirementOf(command, () => findConsulBefore(cluster, 16) !== undefined);
  const server = need && findConsulBefore(cluster, need.minor);
  if (need === undefined || server === undefined) return undefined;
  return new RpcError(
    `${need.subject} ${codes.olderServer.text}, or Consul 1.${need.minor} or newer: ${server} does not. Replace that server, or force-leave it if it is gone`,
  );
}

/** Decodes the body only if `hasOlderServer`. */
function requirementOf(
  command: Uint8Array,
  hasOlderServer: () => boolean,
): { readonly subject: string; readonly minor: number } | undefined {
  const type = command[0] ?? 0;
  if (type >= peeringTypes.first && type <= peeringTypes.last) {
    return { subject: "Cluster peering", minor: 14 };
  }
  if (type === commandType.manualVirtualIps) return { subject: "A manual virtual IP", minor: 16 };
  if (type === commandType.intention && hasOlderServer()) {
    const { Mutation } = IntentionRequest.decode(new MsgpackReader(command, 1));
    return Mutation === null ? undefined : { subject: "Changing an intention", minor: intentionEntriesMinor };
  }
  if (type !== commandType.configEntry || !hasOlderServer()) return undefined;
  const { Entry, Op } = ConfigEntryRequest.decode(new MsgpackReader(command, 1));
  const minor = kindMinors.get(Entry.Kind) ?? 0;
  return Op === "delete-cas" && minor < deleteCasMinor
    ? { subject: "Deleting a config entry with check-and-set", minor: deleteCasMinor }
    : { subject: `The config entry kind ${Entry.Kind}`, minor };
}

/** Spells out the default namespace in an intention query: a leader before 1.9 matches nothing against an empty one. */
export function forOlderLeader(
  cluster: Cluster,
  call: ForwardedCall<unknown, unknown>,
): ForwardedCall<unknown, unknown> {
  const isQuery = [intentionMatch.name, intentionCheck.name].includes(call.method.name);
  if (!isQuery || findConsulBefore(cluster, intentionEntriesMinor) === undefined) return call;
  const request = call.request as IntentionQueryRequest;
  const { Match, Check } = request;
  const Entries = Match?.Entries?.map((one) => ({ ...one, Namespace: one.Namespace || defaultNamespace }));
  const spelled: IntentionQueryRequest = {
    ...request,
    Match: Match && { ...Match, Entries: Entries ?? null },
    Check: Check && {
      ...Check,
      SourceNS: Check.SourceNS || defaultNamespace,
      DestinationNS: Check.DestinationNS || defaultNamespace,
    },
  };
  return { ...call, request: spelled };
}
