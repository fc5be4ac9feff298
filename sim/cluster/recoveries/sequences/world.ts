/** A cluster on a healthy network, whose operator chains recoveries while the writes go on. */
import type { ServerHost } from "../../../../src/main/server/server-deps.ts";
import type { Rules } from "../../../../src/raft/core/rules.ts";
import { http, type Reply, type Sending } from "../../../agents/http.ts";
import { QuorumWorld } from "../../../quorum/world.ts";
import { leaderOf } from "../../convergence.ts";
import { managementSecret } from "../../host-config.ts";
import type { SimHost } from "../../host.ts";
import { defaultTiming, type ClusterPlan } from "../../plan.ts";
import type { StoredData } from "../../stored-data.ts";
import { withAcknowledgementProbe } from "./acknowledgements.ts";

/** Covers a start, a join and several elections. */
const serviceMsMax = 20_000;

export interface SequenceOptions {
  readonly serverCount: number;
  readonly hasAcls: boolean;
  /** Omits `raft_multiplier`, which is otherwise 1. */
  readonly hasDefaultTiming?: boolean;
  /** An injected bug. */
  readonly raftRules?: Rules | undefined;
  readonly log?: ((line: string) => void) | undefined;
}

export interface Backup {
  readonly archive: Uint8Array;
  /** The keys in the archive. */
  readonly keys: ReadonlySet<string>;
}

export class SequenceWorld extends QuorumWorld {
  /** Servers that have acknowledged an entry without holding it. */
  readonly falseAcknowledgers = new Set<SimHost>();
  /** Keys that a restore may have removed on purpose. */
  readonly discarded = new Set<string>();
  readonly backups: Backup[] = [];
  /** Earlier images of the servers' disks. */
  readonly images: { readonly host: SimHost; readonly data: StoredData }[] = [];

  constructor(seed: number, { serverCount, hasAcls, hasDefaultTiming, raftRules, log }: SequenceOptions) {
    const planned: Partial<ClusterPlan> = {
      serverCount,
      hasAcls,
      raftMultiplier: hasDefaultTiming === true ? defaultTiming : 1,
    };
    super(seed, log, {
      planned,
      raftRules,
      peersAreCorrect: false,
      serverHost: (host, plain): ServerHost =>
        withAcknowledgementProbe(plain, {
          host,
          isDiscarded: (key) => this.discarded.has(key),
          report: () => this.falseAcknowledgers.add(host),
        }),
    });
  }

  get running(): SimHost[] {
    return this.hosts.filter(({ isUp }) => isUp);
  }

  /** Of several leaders, returns the one with the highest term. */
  get currentLeader(): SimHost | undefined {
    return leaderOf(this.hosts);
  }

  /** Passes time until a write is acknowledged. Returns false if none is in time. */
  awaitService(timeoutMs = serviceMsMax): boolean {
    const { length } = this.acknowledged;
    const endMs = this.scheduler.nowMs + timeoutMs;
    while (this.acknowledged.length === length && this.scheduler.nowMs < endMs) this.pass(100);
    return this.acknowledged.length > length;
  }

  /** Sends an operator's request. */
  send(host: SimHost, line: string, sending?: Sending): Promise<Reply> {
    return http(host, line, { ...sending, headers: { "x-consul-token": managementSecret } });
  }
}
