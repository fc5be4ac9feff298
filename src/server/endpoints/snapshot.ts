/** Saves and restores snapshot archives for users. Source: Consul's snapshot endpoint. */
import * as codes from "../../domain/errors/codes.ts";
import { requirePermission } from "../../acl/authorizer.ts";
import { NoLeaderError, type ConsensusStatus, forwardingTarget } from "../../ports/consensus.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { FreshnessTracker, knowsLeader } from "../freshness/tracker.ts";
import type { LeaderAddress } from "../forward.ts";
import type { IndexRaise } from "../../domain/index-raise.ts";
import type { RestoreListener } from "../../domain/joining/restore-report.ts";
import { retryStep } from "../../wire/rpc/retries/retry-step.ts";
import { forwardedSaveRules } from "../../wire/rpc/retries/retry-rules.ts";
import type { SavedSnapshot, SnapshotService, SnapshotTarget } from "../../ports/snapshots.ts";
import { type ByteSource, byteStream } from "../../lib/bytes/byte-stream.ts";
import {
  checkOnFollower,
  restoreOnLeader,
  type RestoreDeps,
  type RestoreRequest,
} from "../snapshot/restore.ts";
import { SaveSlots } from "../snapshot/save-slots.ts";
import { measureArchive } from "../snapshot/saved-archive.ts";

export interface SnapshotOptions extends RestoreDeps {
  readonly freshness?: FreshnessTracker;
  readonly datacenter: string;
  /** Forwards requests for other datacenters. */
  readonly remote?: SnapshotService;
  /** Without it, followers reject requests that need the leader. */
  readonly forwarder?: SnapshotForwarder;
  /** Repeats a save while the leader changes. Without it, the save fails at once. */
  readonly holdSave?: (save: () => Promise<SavedSnapshot>, signal?: AbortSignal) => Promise<SavedSnapshot>;
  /** Throws `RpcError` if a server of this datacenter would ignore `raiseIndexBy`. */
  readonly requireAmountSupport?: () => void;
}

/** Returns a service that forwards to the leader, and rejects with its errors. */
export type SnapshotForwarder = (leader: LeaderAddress) => SnapshotService;

/** Saves and restores snapshots, forwarding to the leader when required. */
export class Snapshots {
  readonly #options: SnapshotOptions;
  readonly #slots = new SaveSlots();
  #verifiedTerm: number | undefined;

  constructor(options: SnapshotOptions) {
    this.#options = options;
  }

  /** Returns the archive and its index. Rejects with `NoLeaderError` or `RpcError`. */
  save(target: SnapshotTarget): Promise<SavedSnapshot> {
    const { holdSave, datacenter } = this.#options;
    const needsOwnLeader = !target.allowStale && target.datacenter === datacenter;
    return needsOwnLeader && holdSave !== undefined
      ? holdSave(() => this.#save(target), target.signal)
      : this.#save(target);
  }

  async #save(target: SnapshotTarget): Promise<SavedSnapshot> {
    const { consensus, datacenter } = this.#options;
    const leader = this.#leaderFor(target);
    if (leader !== undefined) {
      return leader.save(target).catch((error: unknown) => {
        // The route to another datacenter has already tried each of its servers.
        if (target.datacenter !== datacenter) throw error;
        if (retryStep(forwardedSaveRules, { error, isIdempotent: true }) !== "retry-now") throw error;
        return this.#save(target);
      });
    }

    // A new leader may not have applied the token yet. Later, a denied caller causes no request to the quorum.
    const { term } = consensus.status();
    if (!target.allowStale && term !== this.#verifiedTerm) {
      await consensus.verifyLeader();
      this.#verifiedTerm = term;
    }
    await this.#authorize(target);

    const slot = await this.#slots.acquire(target.signal);
    return this.#saveLocally(target, slot).catch((error: unknown) => {
      slot[Symbol.dispose]();
      throw error;
    });
  }

  async #saveLocally(target: SnapshotTarget, slot: Disposable): Promise<SavedSnapshot> {
    const { consensus, clock, freshness = new FreshnessTracker() } = this.#options;
    // The token may have been revoked during the wait for the slot.
    await this.#authorize(target);

    // As in a consistent read, the snapshot includes all acknowledged writes.
    if (target.allowStale) requireAppliedLog(consensus.status());
    else await consensus.verifyLeader();

    const snapshot = await consensus.snapshot();
    const { chunks, sizeBytes } = await measureArchive(this.#options, snapshot);

    const status = consensus.status();
    return {
      archive: byteStream(chunks, sizeBytes, () => slot[Symbol.dispose]()),
      index: snapshot.index,
      knownLeader: knowsLeader(status),
      lastContactMs: freshness.updateAgeMs(status, clock.monotonicMs()),
    };
  }

  /** Rejects unless the token may restore. The leader decides, since a follower may not know the token yet. */
  async authorize(target: SnapshotTarget): Promise<void> {
    const { access, datacenter } = this.#options;
    if (access === undefined && target.datacenter === datacenter) return;
    const leader = this.#leaderFor({ ...target, allowStale: false });
    await (leader === undefined ? this.#authorize(target) : leader.authorize(target));
  }

  /** Replaces the cluster's state. Rejects with `RpcError` if the archive is truncated, corrupt or too large. */
  async restore(
    archive: ByteSource,
    target: SnapshotTarget,
    onReport?: RestoreListener,
  ): Promise<IndexRaise | undefined> {
    const { datacenter, requireAmountSupport, stateCheck } = this.#options;
    if (target.allowStale) {
      await this.authorize(target);
      throw new RpcError(codes.staleRestore.text);
    }

    const leader = this.#leaderFor(target);
    const isLocal = target.datacenter === datacenter;
    if (leader !== undefined && isLocal && target.raiseIndexBy !== undefined) requireAmountSupport?.();
    // A follower checks too, since its leader may be the older server.
    const needsCheck = isLocal && stateCheck?.() !== undefined;
    if (leader !== undefined && !needsCheck) return leader.restore(archive, target, onReport);

    const request: RestoreRequest = {
      archive,
      target,
      onReport,
      authorize: () => this.authorize(target),
      restart: (again) => this.restore(again, target, onReport),
    };
    await request.authorize();
    if (leader === undefined) return restoreOnLeader(this.#options, request);

    // The leader may change during the upload.
    const checked = await checkOnFollower(this.#options, request);
    return (this.#leaderFor(target) ?? this).restore(checked, target, onReport);
  }

  /** A snapshot contains all tokens, so both save and restore require `acl:write`. */
  async #authorize({ token = "" }: SnapshotTarget): Promise<void> {
    const { access } = this.#options;
    if (access !== undefined) requirePermission(await access.authorizer(token), "acl:write");
  }

  /** Returns the service to forward to, or `undefined` to serve locally. */
  #leaderFor({ datacenter, allowStale }: SnapshotTarget): SnapshotService | undefined {
    const { consensus, forwarder, datacenter: localDatacenter, remote } = this.#options;
    const status = consensus.status();
    const address = forwardingTarget(status);
    const leader = (): SnapshotService | undefined => address && forwarder?.(address);

    if (datacenter !== localDatacenter) {
      if (remote === undefined) throw new RpcError(codes.noPathToDatacenter.text);
      // A diverged server cannot tell the local tokens, whose secrets must stay in this datacenter.
      return (status.isDiverged === true ? leader() : undefined) ?? remote;
    }
    if (allowStale || status.role === "leader") return undefined;

    const service = leader();
    if (service === undefined) throw new NoLeaderError();
    return service;
  }
}

/** Throws `RpcError` if the state lacks much that the server has acknowledged, which a backup would silently omit. */
function requireAppliedLog({
  lastContactMs,
  lastIndex,
  appliedIndex,
  repairFromIndex,
}: ConsensusStatus): void {
  if (repairFromIndex !== undefined) {
    throw new RpcError("this server has no complete log yet: save the snapshot on another server");
  }
  // A restarted server learns only from a leader which of its entries are committed.
  if (lastContactMs !== undefined || appliedIndex >= lastIndex) return;
  throw new RpcError(
    `this server has had no leader since its start, so its state ends at index ${appliedIndex}, but its log at ${lastIndex}. ` +
      'A snapshot would lack those writes: start the other servers, or keep the whole log with "proconsul operator recover"',
  );
}
