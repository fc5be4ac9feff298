/** Wires RPCs to other datacenters. */
import type { Clock } from "../../lib/clock.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import type { Rng } from "../../lib/rng.ts";
import type { ServerCaller } from "../../rpc/call-server.ts";
import {
  failedPingIntervalMs,
  RemoteDatacenters,
  remoteWaitMs,
  type RemoteDatacentersDeps,
} from "../../rpc/failover/remote-datacenters.ts";
import { serverMembers, type ServerMember } from "../../server/known-servers.ts";
import type { PrimaryCaClient } from "../../server/authority/secondary.ts";
import type { ServerInfo } from "../../wire/gossip/agent-tags.ts";
import { connectCaRoots, connectCaSignIntermediate } from "../../wire/rpc/connect-ca-methods.ts";
import type { Rpc, RpcMethod } from "../../wire/rpc/method.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { CaSignRequest } from "../../wire/structs/connect-ca.ts";

/** Calls a server of any datacenter. Rejects with a `ProconsulError`. */
export type CallServer = <Q, R>(
  server: ServerInfo,
  call: {
    readonly method: RpcMethod<Q, R>;
    readonly request: Q;
    readonly signal?: AbortSignal | undefined;
    readonly timeoutMs?: number | undefined;
  },
) => Promise<R>;

/** Without a WAN pool, all RPCs fail. A secondary datacenter must not fall back to creating its own root. */
export function remoteDatacenters(
  { clock, rng }: { readonly clock: Clock; readonly rng: Rng },
  caller: ServerCaller & Pick<RemoteDatacentersDeps, "timeouts" | "ids">,
  wan: Pick<GossipNode, "members" | "roundTripMs"> | undefined,
): RemoteDatacenters {
  const picks = rng.fork("datacenters");
  const members = (): readonly ServerMember[] => (wan === undefined ? [] : serverMembers(wan));
  const membersOf = (datacenter: string): readonly ServerMember[] =>
    members().filter(({ info }) => info.datacenter === datacenter);
  return new RemoteDatacenters({
    ...caller,
    clock,
    random: (limit) => picks.below(limit),
    serversOf: (datacenter) =>
      membersOf(datacenter)
        .filter(({ member }) => member.status === "alive")
        .map(({ info }) => info),
    failedServersOf: (datacenter) => failedServers(members(), datacenter),
    gossipRoundTripMs: ({ name }) => wan?.roundTripMs(name),
    isKnown: (datacenter) => membersOf(datacenter).some(({ member }) => member.status !== "left"),
  });
}

/** Omits a server whose address a live one has taken, since that one would forward the request to itself. */
function failedServers(members: readonly ServerMember[], datacenter: string): readonly ServerInfo[] {
  const taken = new Set(
    members.filter(({ member }) => member.status === "alive").map(({ address }) => address),
  );
  return members
    .filter(({ member, address }) => member.status === "failed" && !taken.has(address))
    .map(({ info }) => info)
    .filter((info) => info.datacenter === datacenter);
}

/** Pings the servers of each datacenter from the failure of its last one, until one is alive or all are removed. */
export function pingFailedDatacenters(
  clock: Clock,
  wan: Pick<GossipNode, "onMember">,
  datacenters: RemoteDatacenters,
): Disposable {
  const timers = new Map<string, Disposable>();
  const ping = (datacenter: string): void => {
    timers.get(datacenter)?.[Symbol.dispose]();
    timers.delete(datacenter);
    if (!datacenters.pingFailed(datacenter)) return;

    const timer = clock.after(failedPingIntervalMs, () => ping(datacenter));
    timers.set(datacenter, timer);
  };

  const following = wan.onMember(({ member }) => ping(member.tags["dc"] ?? ""));
  return {
    [Symbol.dispose]: () => {
      for (const task of [following, ...timers.values()]) task[Symbol.dispose]();
    },
  };
}

/** Builds a secondary CA's client for the primary datacenter. `token` returns the replication token. */
export function primaryLink(primary: string, rpc: Rpc, token: () => string): PrimaryCaClient {
  return {
    roots: (MinQueryIndex, signal) => {
      const request = {
        Datacenter: primary,
        MinQueryIndex,
        MaxQueryTime: remoteWaitMs * 1e6,
        Token: token(),
      };
      return rpc.call(connectCaRoots, DCSpecificRequest.make(request), signal);
    },
    signIntermediate: (CSR) =>
      rpc.call(connectCaSignIntermediate, CaSignRequest.make({ Datacenter: primary, CSR, Token: token() })),
  };
}
