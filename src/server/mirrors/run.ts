/**
 * Drives the core for one generation of a mirror. One loop reads the source and another proposes, so the commits that
 * arrive during a proposal merge into the next. The run of a stopped mirror only reads, and writes no key.
 */
import { namespaceText } from "../../domain/namespaces.ts";
import { mirrorCommand } from "../../fsm/mirrors/command.ts";
import { assert } from "../../lib/assert.ts";
import { backoffMs, equalJitter } from "../../lib/async/backoff.ts";
import { pause, pauseOrChange } from "../../lib/async/pause.ts";
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { DecodeError, messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { MetricLabel } from "../../lib/metrics.ts";
import { cutText, escapeInline } from "../../lib/text/characters.ts";
import { hidden } from "../../lib/text/secret-text.ts";
import { sourceHeartbeatMsMax, type MirrorSource, type SourceEvent } from "../../ports/mirror-source.ts";
import { chosenExclusions, mirrors, sourceKeyOf } from "../../state/mirrors/mirrors.ts";
import { kvs } from "../../state/kv/tables.ts";
import { MirrorCommand, type MirrorStatus, type StoredMirror } from "../../wire/mirrors/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { RootContext } from "../context.ts";
import { unlessRefused } from "../refused.ts";
import { notDialedText } from "../snapshot/restored-targets.ts";
import { MirrorCore, type Now, type Step } from "./core.ts";
import { sourceSettings } from "./definition.ts";
import { boundedFeeds, copiedFeeds, loopProblem, showsRestore, worstHalted } from "./feeds.ts";
import { HeldDeletion } from "./held-deletion.ts";
import { pauseWaiters } from "../locks/timeouts.ts";
import { proposeKeyWrite } from "../kv/key-write.ts";
import { statusOf, type Upstream } from "./status.ts";
import { features } from "../../wire/gossip/features.ts";

const retryPolicy = { firstMs: 100, maxMs: 10_000 };
/** A connection that lasted this long resets the backoff. A source may also fail after each first event. */
const stableMs = 10_000;
/** Shorter than the interval of heartbeats, so that an idle mirror asks after each. */
const feedsIntervalMs = 10_000;
/** Bounds the rate at which a stopped mirror stores a changed deletion, since it then compares all keys again. */
const heldIntervalMs = 5_000;
const errorLengthMax = 500;
/** A larger step is encoded in time slices. */
const largeBytesMin = 64 * 1024;

interface Failure {
  readonly text: string;
  readonly wallMs: number;
}

export function mirrorLabels(namespace: string, name: string): readonly MetricLabel[] {
  return [
    { name: "mirror", value: name },
    { name: "namespace", value: namespaceText(namespace) },
  ];
}

export class MirrorRun {
  /** The mirror when its generation began. */
  readonly mirror: StoredMirror;
  readonly #context: RootContext;
  readonly #log: Log;
  readonly #core: MirrorCore;
  readonly #labels: readonly MetricLabel[];
  readonly #ending = new AbortController();
  readonly #failures: { read?: Failure | undefined; write?: Failure | undefined } = {};
  #wake: (() => void) | undefined;
  /** "" unless the current connection has delivered an event. */
  #address = "";
  #contactMs: number;
  #feedsCheckedMs = -Infinity;
  /** "" unless the last check of the feeds failed beside a working stream. */
  #feedsError = "";
  #hasHadContact = false;
  /** Set after an event that could not be decoded, which a resumed stream would repeat. */
  #needsState = false;
  #upstream: Upstream | undefined;
  /** Exclusions below which the source has no key. */
  #unmatched: readonly ByteString[] = [];
  /** Present if the mirror is stopped. */
  readonly #held: HeldDeletion | undefined;
  #heldCheckedMs: number;

  constructor(context: RootContext, log: Log, mirror: StoredMirror) {
    assert(mirror.PausedAt === 0, "a paused mirror has no run (MR16)");
    this.mirror = mirror;
    this.#context = context;
    this.#log = log;
    this.#core = new MirrorCore(mirror);
    this.#labels = mirrorLabels(context.store.namespace, mirror.Name);
    this.#contactMs = context.clock.monotonicMs();
    this.#held = mirror.Deletion === null ? undefined : new HeldDeletion();
    this.#heldCheckedMs = this.#contactMs;
  }

  start(): void {
    void this.#read(this.#ending.signal);
    if (this.#held === undefined) void this.#write(this.#ending.signal);
  }

  stop(): void {
    this.#ending.abort();
  }

  status(stored: StoredMirror): MirrorStatus {
    const core = this.#core;
    const { monotonicMs: nowMs, wallMs } = this.#now();
    const failure = this.#failures.write ?? this.#failures.read;
    const silentMs = nowMs - this.#contactMs;
    const isInContact = this.#address !== "" && silentMs <= sourceHeartbeatMsMax;
    const lagMs = Math.max(
      isInContact ? 0 : silentMs,
      nowMs - (core.dueMs ?? nowMs),
      this.#inheritedLagMs(wallMs),
    );

    const hasCopy = stored.Progress.SyncedAt !== 0;
    const contactState = isInContact && hasCopy ? "following" : "connecting";
    const observed = {
      State: failure === undefined ? contactState : "failing",
      Address: this.#address,
      SourceIndex: core.applied.index,
      Pending: core.pendingCount,
      LastSync: core.applied.receivedAt,
      LastError: failure?.text ?? "",
      LastErrorAt: failure?.wallMs ?? 0,
    } as const;

    const run = {
      observed,
      lagMs,
      upstream: this.#upstream,
      unmatched: this.#unmatched,
      feedsError: this.#feedsError,
    };
    return statusOf(this.#context.store, stored, { wallMs, run });
  }

  /** A run that has only failed cannot know when the trouble began, and counts from the last stored sync. */
  #inheritedLagMs(wallMs: number): number {
    const { Delay, Progress } = this.mirror;
    if (Progress.SyncedAt === 0 || this.#core.applied.receivedAt !== Progress.SyncedAt) return 0;
    if (this.#failures.read !== undefined && !this.#hasHadContact) return wallMs - Progress.SyncedAt;
    return this.#failures.write === undefined ? 0 : wallMs - Progress.SyncedAt - Delay / millisecondNs;
  }

  /** Connects to the addresses in turn. Never rejects. */
  async #read(signal: AbortSignal): Promise<void> {
    const { clock } = this.#context;
    const addresses = this.mirror.From ?? [];
    let failureCount = 0;
    for (let turn = 0; !signal.aborted; turn += 1) {
      const startMs = clock.monotonicMs();
      try {
        await this.#follow(addresses[turn % addresses.length] ?? "", signal);
      } catch (error) {
        if (!signal.aborted) this.#fail("read", error);
        if (error instanceof DecodeError) this.#needsState = true;
        this.#wake?.();
      }
      if (this.#address !== "" && clock.monotonicMs() - startMs > stableMs) failureCount = 0;
      this.#address = "";
      await this.#backOff(Math.floor(failureCount / addresses.length), signal);
      failureCount += 1;
    }
  }

  async #follow(address: string, signal: AbortSignal): Promise<void> {
    const { clock } = this.#context;
    using source = this.#open(address);
    await this.#checkFeeds(source, signal);

    const unmatched: ByteString[] = [];
    for (const one of chosenExclusions(this.mirror)) {
      if (await source.lacksKeys(one, signal)) unmatched.push(one);
    }
    this.#unmatched = unmatched;

    const position = this.#needsState ? "" : (this.#held ?? this.#core).position;
    for await (const event of source.follow(position, signal)) {
      // A reset may come from another cluster, or from a token that has lost the whole prefix.
      if (event.kind === "state" && this.#address !== "") await this.#checkFeeds(source, signal);
      await this.#receive(source, event, signal);
      if (signal.aborted) return;

      if (this.#failures.read !== undefined) {
        this.#log.info("a mirror has reached its source", { mirror: this.mirror.Name, address });
      }
      this.#address = address;
      this.#contactMs = clock.monotonicMs();
      this.#failures.read = undefined;
      this.#hasHadContact = true;
      this.#needsState = false;
      if (clock.monotonicMs() - this.#feedsCheckedMs > feedsIntervalMs) {
        await (event.position === ""
          ? this.#checkFeeds(source, signal)
          : this.#checkBesideStream(address, signal));
      }
    }
  }

  #open(address: string): MirrorSource {
    const { mirrorSources, restored } = this.#context;
    if (mirrorSources === undefined) throw new RpcError("this server cannot reach other clusters");
    if (restored?.hasRow(this.mirror) === true) {
      throw new RpcError(notDialedText("a mirror's source", "update the mirror"));
    }
    return mirrorSources(sourceSettings(this.mirror, address));
  }

  /** Uses a second connection only briefly. A source at its connection limit refuses it, and the stream continues. */
  async #checkBesideStream(address: string, signal: AbortSignal): Promise<void> {
    using source = this.#open(address);
    try {
      await this.#checkFeeds(source, signal);
    } catch (error) {
      if (error instanceof RpcError) throw error;
      this.#feedsError = this.#textOf(error);
      this.#feedsCheckedMs = this.#context.clock.monotonicMs();
    }
  }

  async #receive(source: MirrorSource, event: SourceEvent, signal: AbortSignal): Promise<void> {
    const step = await this.#sliced(this.#core.toStep(event, kvs.scan(this.#context.store)));
    const missing = step.isComparison ? await this.#sliced(missingKeys(this.mirror, step)) : [];
    const hidesKeys = missing.length > 0 && (await source.hidesAny(missing, signal));
    if (this.#unmatched.length > 0) {
      this.#unmatched = await this.#sliced(stillUnmatched(this.#unmatched, event));
    }
    if (this.#held !== undefined) return this.#watch(this.#held, { ...step, hidesKeys }, signal);
    if (!(await this.#sliced(this.#core.enqueue({ ...step, hidesKeys }, this.#now())))) {
      throw new RpcError("too many changes wait to be applied");
    }
    this.#wake?.();
  }

  /** Lets a stopped mirror run again once nothing would be deleted, and otherwise keeps its deletion current. */
  async #watch(held: HeldDeletion, step: Step, signal: AbortSignal): Promise<void> {
    const { store, clock } = this.#context;
    await this.#sliced(held.note(step, kvs.scan(store)));
    if (!held.isEmpty && clock.monotonicMs() - this.#heldCheckedMs < heldIntervalMs) return;
    this.#heldCheckedMs = clock.monotonicMs();
    const command = await this.#sliced(held.plan(this.mirror, kvs.scan(store)));
    if (command === undefined || signal.aborted) return;
    await this.#propose(command);
    if (command.Deletion === null) {
      this.#log.info("a stopped mirror continues, since nothing would be deleted", this.#logFields());
    }
  }

  /** Throws `RpcError` for a loop. Asks again after a change, so that two new mirrors cannot miss each other. */
  async #checkFeeds(source: MirrorSource, signal: AbortSignal): Promise<void> {
    const { store, clock } = this.#context;
    const { Name, ModifyIndex } = this.mirror;
    for (let round = 0; round < 2; round += 1) {
      const feeds = copiedFeeds(this.mirror, await source.feeds(signal));
      const problem = loopProblem(store, this.mirror, feeds);
      if (problem !== undefined) throw new RpcError(problem);
      const halted = worstHalted(feeds);
      this.#upstream = halted && { feed: halted, wallMs: clock.wallMs() };
      const Feeds = boundedFeeds(feeds);
      const known = mirrors.get(store, Name)?.Feeds ?? [];
      if (signal.aborted || isSameValue(Feeds, known)) break;
      const isRestored = showsRestore(known, Feeds);
      const isStored = isRestored && this.#context.consensus.gate.has(features.sourceRestores);
      const Time = isStored ? clock.wallMs() : 0;
      await this.#propose(MirrorCommand.make({ Op: "feeds", Name, ModifyIndex, Feeds, Time }));
      if (isRestored) {
        this.#log.warn("the source of a mirror was restored from a snapshot", this.#logFields());
      }
    }
    this.#feedsError = "";
    this.#feedsCheckedMs = clock.monotonicMs();
  }

  /** Applies the due steps. Never rejects. */
  async #write(signal: AbortSignal): Promise<void> {
    let failureCount = 0;
    while (!signal.aborted) {
      try {
        await this.#applyOrWait(signal);
        failureCount = 0;
      } catch (error) {
        if (signal.aborted) return;
        this.#fail("write", error);
        await this.#backOff(failureCount, signal);
        failureCount += 1;
      }
    }
  }

  async #applyOrWait(signal: AbortSignal): Promise<void> {
    const { store, clock, metrics } = this.#context;
    const { Name, Progress } = this.mirror;
    const stored = mirrors.get(store, Name);
    if (stored?.Progress.Generation !== Progress.Generation) return this.stop();

    const plan = await this.#sliced(this.#core.plan(stored, kvs.scan(store), this.#now()));
    if (signal.aborted) return;
    if (plan === undefined) {
      this.#failures.write = undefined;
      const checkpoint = this.#checkpoint(stored);
      if (checkpoint !== undefined) return this.#propose(checkpoint);

      const watch = (wake: () => void): Disposable => {
        this.#wake = wake;
        return {
          [Symbol.dispose]: () => {
            this.#wake = undefined;
          },
        };
      };
      // Read after the plan, since a step that arrived meanwhile has woken nobody.
      const { dueMs } = this.#core;
      const delayMs = dueMs === undefined ? undefined : Math.max(0, Math.ceil(dueMs - clock.monotonicMs()));
      return pauseOrChange(watch, { clock, delayMs, signal });
    }

    const { Puts, Deletes, Deletion } = plan.command;
    // A waiter would recreate its key in the same command, which `noteKeyChange` takes for the mirror's own write.
    await pauseWaiters(this.#context, Deletes ?? []);
    await this.#propose(plan.command, plan.bytes);
    this.#core.settle();
    this.#failures.write = undefined;

    metrics.count("mirror.changes", (Puts?.length ?? 0) + (Deletes?.length ?? 0), this.#labels);
    if (Deletion !== null) {
      this.#log.warn("a mirror has stopped until an operator confirms a deletion", {
        ...this.#logFields(),
        reason: Deletion.Reason,
        keys: Deletion.Count,
      });
    }
  }

  /** Stores the last sync once per outage, so that the next leader knows the lag. An idle source stores none (MR3). */
  #checkpoint({ Name, ModifyIndex, Progress, Confirmed }: StoredMirror): MirrorCommand | undefined {
    const isOutage =
      this.#failures.read !== undefined && this.#now().monotonicMs - this.#contactMs > sourceHeartbeatMsMax;
    const SyncedAt = Math.floor(this.#core.applied.receivedAt);
    // An `advance` would use up a confirmation, and end the guard of the first copy.
    if (!isOutage || Confirmed !== "" || Progress.SyncedAt === 0 || SyncedAt <= Progress.SyncedAt) {
      return undefined;
    }
    return MirrorCommand.make({ Op: "advance", Name, ModifyIndex, Progress: { ...Progress, SyncedAt } });
  }

  #logFields(): { readonly mirror: string; readonly namespace: string } {
    return { mirror: this.mirror.Name, namespace: namespaceText(this.#context.store.namespace) };
  }

  async #propose(body: MirrorCommand, bytes = 0): Promise<void> {
    const server = this.#context;
    const author = { kind: "mirror", name: this.mirror.Name } as const;
    const size = bytes < largeBytesMin ? {} : { largeBytes: bytes + largeBytesMin };
    unlessRefused(
      await proposeKeyWrite(
        { server, scope: server.store },
        { command: mirrorCommand, body, author, addsData: () => (body.Puts ?? []).length > 0, ...size },
      ),
    );
  }

  /** Runs the first step before it returns, so the work starts from the state that its caller has read. */
  async #sliced<T>(work: SlicedWork<T>): Promise<T> {
    return this.#context.clock.slicer.run(work);
  }

  /** A source chooses the text, and may repeat the token in it. */
  #textOf(error: unknown): string {
    const { Token } = this.mirror;
    const message = Token === "" ? messageOf(error) : messageOf(error).replaceAll(Token, hidden);
    return escapeInline(cutText(message, errorLengthMax));
  }

  /** Logs only the first failure in a row. */
  #fail(side: "read" | "write", error: unknown): void {
    const { clock, metrics } = this.#context;
    const text = this.#textOf(error);
    if (this.#failures[side] === undefined) {
      this.#log.warn("a mirror is failing", { ...this.#logFields(), error: text });
    }
    this.#failures[side] = { text, wallMs: clock.wallMs() };
    metrics.count("mirror.errors", 1, this.#labels);
  }

  #backOff(retry: number, signal: AbortSignal): Promise<void> {
    const jitter = equalJitter((limit) => this.#context.random(limit));
    return pause(this.#context.clock, backoffMs(retryPolicy, retry, jitter), signal);
  }

  #now(): Now {
    const { clock } = this.#context;
    return { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() };
  }
}

function* stillUnmatched(
  exclusions: readonly ByteString[],
  { entries }: SourceEvent,
): SlicedWork<readonly ByteString[]> {
  const left = new Set(exclusions);
  yield* forEachSliced(entries, ([key]) => {
    for (const one of left) if (key.startsWith(one)) left.delete(one);
  });
  return [...left];
}

/** Returns the source's names of the keys that a step deletes. */
function* missingKeys(mirror: StoredMirror, { changes }: Step): SlicedWork<readonly ByteString[]> {
  const missing: ByteString[] = [];
  yield* forEachSliced(changes, ([key, entry]) => {
    if (entry === null) missing.push(sourceKeyOf(mirror, key));
  });
  return missing;
}
