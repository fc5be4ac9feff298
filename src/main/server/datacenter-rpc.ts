/** RPCs to other datacenters, through any alive server in the WAN pool. */
import { millisecondNs } from "../../lib/duration.ts";
import type { MemberPool } from "../../ports/members.ts";
import type { Rng } from "../../lib/rng.ts";
import type { ReadOptions } from "../../server/blocking.ts";
import { serverMembers } from "../../server/known-servers.ts";
import type { PrimaryCaClient } from "../../server/authority/secondary.ts";
import type { ServerInfo } from "../../wire/gossip/agent-tags.ts";
import { connectCaRoots, connectCaSignIntermediate } from "../../wire/rpc/connect-ca-methods.ts";
import { noPathToDatacenter, RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { RpcError, type Rpc, type RpcMethod } from "../../wire/rpc/method.ts";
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

/** Default wait time of cross-datacenter blocking queries. The local timeout adds `marginMs`. */
const waitMs = 300_000;
const marginMs = 60_000;

interface OtherDatacenterDeps {
  readonly wan: Pick<MemberPool, "members">;
  readonly call: CallServer;
  readonly rng: Rng;
}

/** Picks a random alive server of a datacenter. Throws `RpcError` if none is known. */
export function anyServerOf(
  { wan, rng }: Pick<OtherDatacenterDeps, "wan" | "rng">,
  datacenter: string,
): ServerInfo {
  return anyOf(serversOf(wan, datacenter), rng);
}

function serversOf(wan: OtherDatacenterDeps["wan"], datacenter: string): readonly ServerInfo[] {
  return serverMembers(wan)
    .filter(({ member, info }) => member.status === "alive" && info.datacenter === datacenter)
    .map(({ info }) => info);
}

function anyOf(servers: readonly ServerInfo[], rng: Rng): ServerInfo {
  const chosen = servers[rng.below(Math.max(1, servers.length))];
  if (chosen === undefined) throw new RpcError(noPathToDatacenter);
  return chosen;
}

/**
 * Calls a random alive server of a datacenter, and tries another if the request could not be sent, since gossip is slow
 * to detect failures. Rejects like `anyServerOf`, or with the last server's error.
 */
export function datacenterRpc(deps: OtherDatacenterDeps, datacenter: string): Rpc {
  return {
    call: async (method, request, signal) => {
      const { MinQueryIndex = 0, MaxQueryTime = 0 } = request as Partial<ReadOptions>;
      const requestedWaitMs = MaxQueryTime > 0 ? MaxQueryTime / millisecondNs : waitMs;
      // Allow for the jitter that servers add to the wait time.
      const timeoutMs = MinQueryIndex === 0 ? undefined : requestedWaitMs * 1.1 + marginMs;
      let left = serversOf(deps.wan, datacenter);
      for (;;) {
        const server = anyOf(left, deps.rng);
        left = left.filter((one) => one !== server);
        try {
          return await deps.call(server, { method, request, signal, timeoutMs });
        } catch (error) {
          const isUnsent = error instanceof RpcConnectionError && !error.mayHaveArrived;
          if (!isUnsent || left.length === 0 || signal?.aborted === true) throw error;
        }
      }
    },
  };
}

/** Builds a secondary CA's client for the primary datacenter. `token` returns the replication token. */
export function primaryLink(primary: string, rpc: Rpc, token: () => string): PrimaryCaClient {
  return {
    roots: (MinQueryIndex, signal) => {
      const request = { Datacenter: primary, MinQueryIndex, MaxQueryTime: waitMs * 1e6, Token: token() };
      return rpc.call(connectCaRoots, DCSpecificRequest.make(request), signal);
    },
    signIntermediate: (CSR) =>
      rpc.call(connectCaSignIntermediate, CaSignRequest.make({ Datacenter: primary, CSR, Token: token() })),
  };
}
