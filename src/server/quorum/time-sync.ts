/**
 * Keeps a reading of the cluster time on every server, so that a new leader does not need its wall clock.
 *
 * A follower asks the leader. The times in the log would not do: an idle log has none, and a server that catches up
 * cannot tell how old an entry is. A reading counts from its arrival, so it lags by at most a round trip.
 *
 * A leader that falls back to its wall clock records that in the log, which voids all earlier readings.
 */
import { timeOriginKey } from "../../domain/well-known-names.ts";
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { pause } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import { parseHostPort } from "../../lib/net.ts";
import type { ConsensusServer } from "../../ports/consensus.ts";
import { systemMetadata } from "../../state/cluster/system-metadata.ts";
import type { Scope } from "../../state/store/scope.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { lastExpiryTimeMs } from "../../state/kv/clock-step.ts";
import { featureLevelOf } from "../../wire/gossip/agent-tags.ts";
import { statusTime } from "../../wire/rpc/status-methods.ts";
import { endpoint, type RootContext } from "../context.ts";
import { stepMinMs, type TimeReading } from "../expiry-clock.ts";
import { serverMembers, type ServerMember } from "../known-servers.ts";
import { withTimeout, type CallOneServer } from "./survey.ts";
import { features } from "../../wire/gossip/features.ts";

/** Interval between readings from one leader, which bounds the drift of the monotonic clocks. */
const refreshMs = 30_000;
const checkMs = 1_000;
/** Interval of the checks while this server has no reading and knows no leader, as just after its start. */
const startCheckMs = 100;

/** Returns the index at which a leader last took the time from its wall clock, or 0. */
export function timeOriginIndex(scope: Scope): number {
  return systemMetadata.get(scope, timeOriginKey)?.ModifyIndex ?? 0;
}

export const clusterTimeEndpoint = endpoint({
  method: statusTime,
  ignoresToken: () => true,
  handle: async ({ expiryClock, clock, consensus }, _request, { scope }) => {
    expiryClock.forgetBefore(timeOriginIndex(scope));
    const reading = expiryClock.read(clock, consensus.status().appliedIndex);
    return { TimeMs: reading?.timeMs ?? 0, Index: reading?.index ?? 0 };
  },
});

export interface TimeSyncDeps extends Pick<
  RootContext,
  "consensus" | "store" | "pool" | "clock" | "log" | "expiryClock"
> {
  readonly ownId: string;
  readonly call: CallOneServer;
}

/** Runs on every server, until disposed. */
export class TimeSync implements Disposable {
  readonly #deps: TimeSyncDeps;
  readonly #stopped = new AbortController();
  #last = { term: 0, atMs: -Infinity };
  #preparing: { readonly leadership: string; readonly done: Promise<void> } | undefined;

  constructor(deps: TimeSyncDeps) {
    this.#deps = deps;
    this.#run().catch((error: unknown) =>
      deps.log.error("stopped following the cluster time", { error: messageOf(error) }),
    );
  }

  /** Establishes the time once a leader has applied the log. Concurrent calls share the work. May reject. */
  async prepareToLead(): Promise<void> {
    const { consensus, store } = this.#deps;
    const leadership = `${consensus.status().term} ${store.changes.epoch}`;
    if (this.#preparing?.leadership !== leadership) this.#preparing = { leadership, done: this.#prepare() };
    const preparing = this.#preparing;
    try {
      await preparing.done;
    } finally {
      if (this.#preparing === preparing) this.#preparing = undefined;
    }
  }

  [Symbol.dispose](): void {
    this.#stopped.abort();
  }

  async #prepare(): Promise<void> {
    const { consensus, store, clock, expiryClock, ownId, log } = this.#deps;
    const isKnown = (): boolean => expiryClock.knownMs(clock) !== undefined;
    expiryClock.forgetBefore(timeOriginIndex(store));
    if (isKnown()) return;
    const peers = consensus.status().servers.filter(({ id }) => id !== ownId);
    if (peers.length > 0 && lastExpiryTimeMs(store) !== undefined) {
      await this.#learnFromAny(peers.filter(({ id }) => !this.#isOlder(id)));
      if (isKnown()) return;
      log.info("no server knows the cluster time: keys expire by this server's wall clock");
    }
    if (peers.length > 0) {
      const Entry = SystemMetadataEntry.make({ Key: timeOriginKey, Value: ownId });
      await propose(consensus, systemMetadataCommand, SystemMetadataRequest.make({ Op: "upsert", Entry }));
    }
    expiryClock.trustWallClock(clock, timeOriginIndex(store));
  }

  /** Resolves with the first reading, or once all peers have failed. */
  async #learnFromAny(peers: readonly ConsensusServer[]): Promise<void> {
    const { clock, expiryClock } = this.#deps;
    const first = Promise.withResolvers<void>();
    const asking = peers.map(async (peer) => {
      const reading = await this.#ask(peer);
      if (reading === undefined) return;
      if (expiryClock.knownMs(clock) === undefined) expiryClock.set(clock, reading);
      first.resolve();
    });
    await Promise.race([first.promise, Promise.all(asking)]);
  }

  async #run(): Promise<void> {
    const { consensus, store, clock, expiryClock } = this.#deps;
    const { signal } = this.#stopped;
    for (let delayMs = startCheckMs; !signal.aborted;) {
      await pause(clock, delayMs, signal);
      if (signal.aborted) return;
      const { term, leaderId, servers } = consensus.status();
      const leader = servers.find(({ id }) => id === leaderId);
      expiryClock.forgetBefore(timeOriginIndex(store));
      const isKnown = expiryClock.knownMs(clock) !== undefined;
      delayMs = isKnown || leader !== undefined ? checkMs : startCheckMs;
      const isFresh =
        isKnown && term === this.#last.term && clock.monotonicMs() < this.#last.atMs + refreshMs;
      if (leader !== undefined && leader.id !== this.#deps.ownId && !isFresh) {
        await this.#follow(leader, term);
      }
    }
  }

  async #follow(leader: ConsensusServer, term: number): Promise<void> {
    const { consensus, clock, expiryClock } = this.#deps;
    // It uses its own wall clock.
    if (this.#isOlder(leader.id)) return expiryClock.forgetBefore(Infinity);
    const reading = await this.#ask(leader);
    if (reading === undefined || consensus.status().term !== term) return;
    expiryClock.set(clock, reading);
    this.#last = { term, atMs: clock.monotonicMs() };
  }

  /** Returns `undefined` unless the peer has a reading that arrives in time and fits this server's state. */
  async #ask({ id, address }: ConsensusServer): Promise<TimeReading | undefined> {
    const { consensus, store, clock, log, call } = this.#deps;
    const found = this.#memberOf(id);
    const rpc = parseHostPort(found?.address ?? address);
    if (rpc === undefined) return undefined;
    const startMs = clock.monotonicMs();
    const { epoch } = store.changes;
    const request = { method: statusTime, request: statusTime.request.zero, timeoutMs: stepMinMs };
    try {
      const to = { name: found?.member.name ?? address, rpc };
      const { TimeMs, Index } = await withTimeout(clock, stepMinMs, () => call(to, request));
      // After a pause of this process, the reply may overtake the timeout.
      const isLate = clock.monotonicMs() - startMs > stepMinMs;
      const indexMin = Math.max(consensus.status().lastSnapshotIndex, timeOriginIndex(store));
      const isOutdated = store.changes.epoch !== epoch || Index < indexMin;
      return TimeMs === 0 || isLate || isOutdated ? undefined : { timeMs: TimeMs, index: Index };
    } catch (error) {
      log.debug("failed to read the cluster time", { server: address, error: messageOf(error) });
      return undefined;
    }
  }

  #isOlder(id: string): boolean {
    const found = this.#memberOf(id);
    return found !== undefined && featureLevelOf(found.member) < features.clusterTime.level;
  }

  #memberOf(id: string): ServerMember | undefined {
    return serverMembers(this.#deps.pool).find(
      ({ member, info }) => info.id === id && member.status === "alive",
    );
  }
}
