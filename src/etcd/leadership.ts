/**
 * One leadership. Safety rests on the comparisons in each transaction. The leader lease only decides when another
 * server may take over, and this one steps down before that.
 */
import * as codes from "../domain/errors/codes.ts";
import { pause } from "../lib/async/pause.ts";
import {
  LeadershipLostError,
  NotLeaderError,
  type ConsensusServer,
  type ConsensusStatus,
  type StateCheck,
  type LoadedState,
  type RestorePlanner,
} from "../ports/consensus.ts";
import { messageOf } from "../lib/errors.ts";
import { leaseKeepAlive, leaseRevoke, txn } from "../wire/etcd/api.ts";
import { entryKind, leaderCodec, serversCodec, type Entry } from "../wire/etcd/layout.ts";
import { Appender, type Fence } from "./appender.ts";
import { readCheckedMeta } from "./catch-up.ts";
import type { ElectionWin } from "./election.ts";
import { EtcdError, EtcdRefusedError, hasFailure } from "../wire/etcd/errors.ts";
import type { Meta } from "./log-space.ts";
import { retryMs, type EngineDeps } from "./deps.ts";
import { SnapshotWriter } from "./snapshot-writer.ts";
import { plannerOf, readUserState } from "../ports/user-state.ts";
import type { ByteSource } from "../lib/bytes/byte-stream.ts";

const renewalsPerTtl = 5;
/** Share of the TTL by which the leader steps down early, to allow for clock drift and late timers. */
const safetyShare = 0.1;
const restoringText = codes.restoreInProgress.text;

export class Leadership {
  /** Settles when the leadership is over. Rejects with the error that ended it, if any. */
  readonly ended: Promise<void>;
  readonly #deps: EngineDeps;
  readonly #win: ElectionWin;
  readonly #onEnd: () => void;
  readonly #stop = new AbortController();
  readonly #result = Promise.withResolvers<void>();
  readonly #fence: Fence;
  readonly #appender: Appender;
  readonly #snapshots: SnapshotWriter;
  #expiry: Disposable | undefined;
  #stepDownAtMs = Infinity;
  /** Message with which proposals are refused during a transfer or restore. */
  #exclusion: string | undefined;
  /** True from the check of a user's state on. Another snapshot would supersede its upload. */
  #isRestoring = false;
  /** The read in flight, and the one that later callers share. */
  #reading: Promise<unknown> = Promise.resolve();
  #nextRead: Promise<Meta> | undefined;
  #snapshotting: Promise<void> | undefined;
  #changing: Promise<unknown> = Promise.resolve();
  /** Reason why the last read failed. */
  #readProblem: string | undefined;
  /** Reason why the last renewal failed. */
  #renewalProblem: string | undefined;
  /** A read has succeeded since the last renewal. */
  #hasRead = false;

  /** `onEnd` is called synchronously when the leadership ends. */
  constructor(deps: EngineDeps, win: ElectionWin, onEnd: () => void) {
    this.#deps = deps;
    this.#win = win;
    this.#onEnd = onEnd;
    this.ended = this.#result.promise;
    this.#fence = {
      compare: { key: deps.space.keys.leader, value: leaderCodec.encode(win.claim) },
      signal: this.#stop.signal,
      refresh: async () => void (await this.#read()),
      fail: (error) => this.#end(error),
    };
    this.#appender = new Appender(deps, this.#fence);
    this.#snapshots = new SnapshotWriter(deps, this.#fence);
    this.#expireAt(win.expiresMs);
    for (const task of [this.#renewLeaderLease(), this.#heartbeat()]) {
      task.catch((error: unknown) => this.#end(error));
    }
  }

  get problem(): string | undefined {
    return this.#readProblem ?? this.#appender.refusal;
  }

  get #isOver(): boolean {
    return this.#stop.signal.aborted;
  }

  /** Reports a spent lease once the step-down is due. After a pause, a request may run before that timer. */
  leaseStatus(): Pick<ConsensusStatus, "leaseMs"> {
    return this.#deps.clock.monotonicMs() >= this.#stepDownAtMs ? { leaseMs: 0 } : {};
  }

  append(entry: Entry, decoded?: unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#isOver) reject(new NotLeaderError());
      else if (this.#exclusion === undefined) this.#appender.add(entry, { decoded, resolve, reject });
      else reject(new EtcdRefusedError(this.#exclusion));
    });
  }

  /** Resolves once a read that began after the call shows this leader, and its head is applied. */
  async verify(): Promise<void> {
    if (this.#isOver) throw new NotLeaderError();
    while (!(await this.#tryRead())) {
      if (this.#isOver) break;
      await pause(this.#deps.clock, retryMs, this.#stop.signal);
    }
    if (this.#isOver) throw new LeadershipLostError();
  }

  /** Replaces the list of servers, after all earlier changes. A leader that is not a voter in it resigns. */
  changeServers(change: (servers: readonly ConsensusServer[]) => readonly ConsensusServer[]): Promise<void> {
    const { replica, options } = this.#deps;
    const done = this.#changing.then(async () => {
      const servers = change(replica.configuration.servers);
      if (!servers.some(({ voter }) => voter)) {
        throw new EtcdRefusedError("configuration change conflicts with the current configuration");
      }
      await this.append({ kind: entryKind.servers, data: serversCodec.encode(servers) });
      if (!servers.some(({ id, voter }) => voter && id === options.id)) await this.resign();
    });
    this.#changing = done.catch(() => undefined);
    return done;
  }

  /** Makes the next heartbeat take a snapshot, unless the published one covers `index`. */
  requestSnapshot(index: number): void {
    this.#snapshots.requestedIndex = index;
  }

  /** Publishes a user's state as the snapshot at an index after both logs. Throws `DecodeError` before any change. */
  async restore(state: ByteSource, index: number | RestorePlanner, check?: StateCheck): Promise<void> {
    const { clock, replica } = this.#deps;
    const complete = await readUserState({ clock, machine: replica.machine }, state);
    const refusal = this.#isRestoring ? restoringText : this.#exclusion;
    if (refusal !== undefined) throw new EtcdRefusedError(refusal);

    const wasLeading = !this.#isOver;
    const requireLeadership = (): void => {
      if (wasLeading && this.#isOver) throw new LeadershipLostError();
    };

    this.#isRestoring = true;
    try {
      const loaded = await complete(check, requireLeadership);
      await this.#install(loaded, plannerOf(index));
    } finally {
      this.#isRestoring = false;
    }
  }

  /** Encodes and uploads a user's state while writes continue. Only its manifest has the position that it gets then. */
  async #install({ install, encode }: LoadedState, planner: RestorePlanner): Promise<void> {
    const { replica, log, clock } = this.#deps;
    const lastIndex = planner.lastIndex();
    const upload = (): ReturnType<SnapshotWriter["upload"]> =>
      this.#snapshots.upload({
        position: replica.position,
        configuration: replica.configuration,
        chunks: encode(),
      });

    await this.#snapshotting;
    if (this.#isOver) throw new LeadershipLostError();
    // A refused restore may still be in flight, and the upload would delete its pieces.
    if (this.#appender.refusal !== undefined) throw new EtcdRefusedError(this.#appender.refusal);
    let uploaded = await upload();

    await this.#exclusively(restoringText, async () => {
      await replica.commands.applied();
      if (await clock.slicer.run<boolean>(planner.revise())) uploaded = await upload();
      if (this.#isOver) throw new LeadershipLostError();

      const position = { ...replica.position, index: Math.max(replica.position.index, lastIndex) + 1 };
      const manifest = { ...uploaded, position, configuration: replica.configuration };
      await this.#appender.jump(position, {
        operations: this.#snapshots.publication(manifest, position.index),
        apply: () => replica.install(manifest, install),
      });
      await replica.commands.applied();
      log.info("restored user snapshot", { index: position.index, bytes: manifest.sizeBytes });
    });
  }

  /** Steps down, and reserves the leader key for `successor`. */
  offer(successor: string): Promise<void> {
    const { client, keys, options } = this.#deps.space;
    const { claim, leaseId: lease } = this.#win;
    return this.#exclusively(codes.transferInProgress.text, async () => {
      const value = leaderCodec.encode({ ...claim, successor });
      const operations = [{ kind: "put", key: keys.leader, value, lease } as const];
      const transaction = { compares: [this.#fence.compare], operations };
      await this.#stepDown(() => client.call(txn, transaction, options.probeTimeoutMs));
    });
  }

  /** Steps down and revokes the leader lease, so that the others need not wait for it. Never rejects. */
  async resign(): Promise<void> {
    const { space, log } = this.#deps;
    if (this.#isOver) return;
    const revoke = (): Promise<undefined> =>
      space.client.call(leaseRevoke, this.#win.leaseId, space.options.probeTimeoutMs);
    await this.#stepDown(revoke).catch((error: unknown) =>
      log.warn("failed to revoke the leader's lease", { error: messageOf(error) }),
    );
  }

  /** Stops serving as leader before `release` lets another server start. */
  async #stepDown(release: () => Promise<unknown>): Promise<void> {
    this.#halt(undefined);
    try {
      await release();
    } finally {
      this.#result.resolve();
    }
  }

  async #exclusively(refusal: string, work: () => Promise<void>): Promise<void> {
    if (this.#exclusion !== undefined) throw new EtcdRefusedError(this.#exclusion);
    this.#exclusion = refusal;
    try {
      await this.#appender.drain();
      if (this.#isOver) throw new LeadershipLostError();
      await work();
    } finally {
      this.#exclusion = undefined;
    }
  }

  #end(cause: unknown): void {
    if (this.#isOver) return;
    this.#halt(cause);
    this.#result.reject(cause);
  }

  #halt(cause: unknown): void {
    if (this.#isOver) return;
    this.#stop.abort();
    this.#expiry?.[Symbol.dispose]();
    this.#onEnd();
    this.#appender.abort(hasFailure(cause, "too-large") ? cause : new LeadershipLostError());
  }

  #expireAt(expiresMs: number): void {
    const { clock, options } = this.#deps;
    this.#expiry?.[Symbol.dispose]();
    this.#stepDownAtMs = expiresMs - options.leaseTtlMs * safetyShare;
    this.#expiry = clock.after(this.#stepDownAtMs - clock.monotonicMs(), () => {
      const problem = this.#renewalProblem ?? this.#readProblem;
      const cause = problem === undefined ? "" : `: ${problem}`;
      this.#end(new EtcdError("unavailable", `the leader's etcd lease was not renewed in time${cause}`));
    });
  }

  /**
   * Renews only while reads succeed. A renewal passes neither etcd's quorum nor, in etcd 3.4, its permissions, so it
   * could keep a leader in office that cannot work.
   */
  async #renewLeaderLease(): Promise<void> {
    const { clock, options, space } = this.#deps;
    const intervalMs = options.leaseTtlMs / renewalsPerTtl;
    for (let delayMs = intervalMs; ;) {
      await pause(clock, delayMs, this.#stop.signal);
      if (this.#isOver) return;
      delayMs = retryMs;
      if (!this.#hasRead) continue;

      const startMs = clock.monotonicMs();
      const ttlSeconds = await space.client
        .call(leaseKeepAlive, this.#win.leaseId, space.options.probeTimeoutMs)
        .catch((error: unknown) => {
          if (!(error instanceof EtcdError)) throw error;
          this.#renewalProblem = error.message;
          return undefined;
        });
      if (this.#isOver) return;
      if (ttlSeconds === 0) throw new EtcdError("unavailable", "the leader's etcd lease has expired");
      if (ttlSeconds === undefined) continue;

      this.#expireAt(startMs + ttlSeconds * 1_000);
      this.#renewalProblem = undefined;
      this.#hasRead = false;
      delayMs = intervalMs;
    }
  }

  async #heartbeat(): Promise<void> {
    const { clock, options } = this.#deps;
    while (!this.#isOver) {
      const meta = await this.#tryRead();
      // A refused restore may still be in flight, and needs its pieces.
      const isWritable = this.#exclusion === undefined && this.#appender.refusal === undefined;
      const isIdle = isWritable && !this.#isRestoring && this.#snapshotting === undefined && !this.#isOver;
      if (meta !== undefined && isIdle && this.#snapshots.isDue(meta)) {
        this.#snapshotting = this.#snapshots.take().finally(() => (this.#snapshotting = undefined));
      }
      await pause(clock, options.heartbeatMs, this.#stop.signal);
    }
  }

  /** Returns `undefined` if the read failed. */
  async #tryRead(): Promise<Meta | undefined> {
    try {
      return await this.#read();
    } catch (error) {
      if (hasFailure(error, "unavailable", "setup", "token")) this.#readProblem = error.message;
      else this.#end(error);
      return undefined;
    }
  }

  /** Joins the next read. One that is in flight may have been served before the call. */
  #read(): Promise<Meta> {
    this.#nextRead ??= this.#reading.then(() => {
      this.#nextRead = undefined;
      const read = this.#readNow();
      this.#reading = read.catch(() => undefined);
      return read;
    });
    return this.#nextRead;
  }

  async #readNow(): Promise<Meta> {
    const meta = await readCheckedMeta(this.#deps);
    const { epoch } = this.#win.claim;
    this.#readProblem = undefined;
    this.#hasRead = true;
    if (meta.head.epoch === epoch) this.#appender.confirm(meta.head.index);
    if (meta.leader?.epoch !== epoch) {
      this.#end(new EtcdError("unavailable", "the leader key in etcd has expired or was removed"));
    }
    return meta;
  }
}
