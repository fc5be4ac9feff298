/** Times Raft's RPCs under the names of hashicorp/raft 1.5. */
import { getOrCreate } from "../../../lib/collections/get-or-create.ts";
import type { Meter, MetricLabel } from "../../../lib/metrics.ts";
import type { RaftRequest } from "../../core/messages.ts";

/** Bounds the cache of labels while servers come and go. */
const peersMax = 256;

const servedNames: Readonly<Partial<Record<RaftRequest["kind"], string>>> = {
  appendEntries: "raft.rpc.appendEntries",
  requestVote: "raft.rpc.requestVote",
  installSnapshot: "raft.rpc.installSnapshot",
};

/** Ends a measurement; `undefined` for an RPC that has no metric. */
export type StopTimer = (() => void) | undefined;

export class RpcMeter {
  readonly #deps: Meter;
  readonly #labels = new Map<string, readonly MetricLabel[]>();

  constructor(deps: Meter) {
    this.#deps = deps;
  }

  startInbound(message: RaftRequest): StopTimer {
    const name = servedNames[message.kind];
    if (name === undefined) return undefined;
    const { clock, metrics } = this.#deps;
    const startMs = clock.monotonicMs();
    const isEmpty = isHeartbeat(message);
    return () => {
      const tookMs = clock.monotonicMs() - startMs;
      metrics.timer(name, tookMs);
      if (isEmpty) metrics.timer("raft.rpc.processHeartbeat", tookMs);
    };
  }

  startOutbound(peerId: string, message: RaftRequest): StopTimer {
    const name = sentName(message);
    if (name === undefined) return undefined;
    const { clock, metrics } = this.#deps;
    if (this.#labels.size > peersMax) this.#labels.clear();
    const labels = getOrCreate(this.#labels, peerId, () => [{ name: "peer_id", value: peerId }]);
    const count = message.kind === "appendEntries" ? message.entries.length : 0;
    const startMs = clock.monotonicMs();
    return () => {
      metrics.timer(name, clock.monotonicMs() - startMs, labels);
      if (count > 0) metrics.count("raft.replication.appendEntries.logs", count, labels);
    };
  }
}

function sentName(message: RaftRequest): string | undefined {
  if (message.kind === "installSnapshot") return "raft.replication.installSnapshot";
  if (message.kind !== "appendEntries") return undefined;
  return isHeartbeat(message) ? "raft.replication.heartbeat" : "raft.replication.appendEntries.rpc";
}

function isHeartbeat(message: RaftRequest): boolean {
  return message.kind === "appendEntries" && message.prevLogIndex === 0 && message.entries.length === 0;
}
