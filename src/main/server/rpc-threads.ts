/** Decides which RPC connections of a server go to threads. */
import type { Config } from "../../config/config.ts";
import type { Consensus } from "../../ports/consensus.ts";
import type { Log } from "../../lib/log.ts";
import { parseHostPort } from "../../lib/net.ts";
import { RpcThreads } from "../../runtime/net/relay/rpc-threads.ts";
import { threadBudget } from "../thread-budget.ts";

/** Starts no thread yet. Returns `undefined` if the server uses none. */
export function openRpcThreads(
  { config, log }: { readonly config: Config; readonly log: Log },
  consensus: Pick<Consensus, "status">,
  openCount: () => number,
): RpcThreads | undefined {
  const { threadsMax, isOnDemand } = threadBudget(config);
  if (threadsMax === 0) return undefined;
  const crashed = (error: string): void =>
    log.named("server.rpc").error("an RPC thread failed, and its connections were closed", { error });
  const isServer = (host: string): boolean => mayBeServer(consensus.status().servers, host);
  // Every RPC still needs the main thread, which cannot feed as many threads as repeated HTTP responses can.
  return new RpcThreads({ threadsMax: Math.ceil(threadsMax / 2), isOnDemand, crashed, openCount, isServer });
}

/** A joining server has no Raft configuration until the leader has connected, so any peer may be the leader. */
export function mayBeServer(servers: readonly { readonly address: string }[], host: string): boolean {
  return servers.length === 0 || servers.some(({ address }) => parseHostPort(address)?.host === host);
}
