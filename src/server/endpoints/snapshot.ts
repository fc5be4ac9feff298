/** Saves and restores snapshot archives for users. Source: Consul's snapshot endpoint. */
import { assert } from "../../lib/assert.ts";
import { StateStore } from "../../state/store/store.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import * as codes from "../../domain/errors/codes.ts";
import type { Access } from "../../acl/access.ts";
import { requirePermission } from "../../acl/authorizer.ts";
import {
  NoLeaderError,
  type Consensus,
  type ConsensusStatus,
  type ConsensusSnapshot,
  type StateCheck,
} from "../../ports/consensus.ts";
import type { Clock } from "../../lib/clock.ts";
import { DecodeError } from "../../lib/errors.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { FreshnessTracker, knowsLeader } from "../freshness/tracker.ts";
import type { LeaderAddress } from "../forward.ts";
import {
  readFullArchive,
  writeArchive,
  type ArchiveTools,
  type SnapshotPosition,
} from "../../wire/snapshot/archive.ts";
import { overflowWarning, type IndexRaise } from "../../domain/index-raise.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { Scope } from "../../state/store/scope.ts";
import { planRestore, type RestorePlan } from "../quorum/lost-indexes.ts";
import { withLaterMachines, withoutInvitations, type Machines } from "../joining/restore.ts";
import type { RestoreListener } from "../../domain/joining/restore-report.ts";
import { findEndedInvitations, withClosedBootstrap } from "../joining/restored-access.ts";
import { retryStep } from "../../wire/rpc/retries/retry-step.ts";
import { forwardedSaveRules } from "../../wire/rpc/retries/retry-rules.ts";
import type { SavedSnapshot, SnapshotService, SnapshotTarget } from "../../ports/snapshots.ts";
import { collectBytes, streamOfBytes, type ByteSource } from "../../lib/bytes/byte-stream.ts";

/** Bounds an HTTP header. */
const namesShownMax = 50;
const voterSuffrage = 0;
const nonvoterSuffrage = 1;

interface AccessChanges {
  readonly absent: readonly string[];
  readonly warnings: readonly string[];
}

export interface SnapshotOptions {
  readonly consensus: Consensus;
  readonly store: Scope;
  readonly freshness?: FreshnessTracker;
  /** Without it, a restore keeps no tokens. */
  readonly machines?: Machines;
  /** Returns true if `cluster init` or `cluster join` set up this server. */
  readonly hasSetupRecord?: () => Promise<boolean>;
  readonly initialManagement?: () => string;
  readonly log?: Log;
  readonly metrics?: Metrics;
  readonly tools: ArchiveTools;
  readonly clock: Clock;
  readonly datacenter: string;
  /** Forwards requests for other datacenters. */
  readonly remote?: SnapshotService;
  /** Limit on the unpacked size of an archive to restore; none if absent. */
  readonly unpackedBytesMax?: number;
  /** Token resolver; absent if ACLs are disabled. */
  readonly access?: Access | undefined;
  /** Without it, followers reject requests that need the leader. */
  readonly forwarder?: SnapshotForwarder;
  /** Repeats a save while the leader changes. Without it, the save fails at once. */
  readonly holdSave?: (save: () => Promise<SavedSnapshot>, signal?: AbortSignal) => Promise<SavedSnapshot>;
  /** Returns a check while a server of this datacenter cannot hold every state. The check throws `RpcError`. */
  readonly stateCheck?: () => ((restored: Scope) => SlicedWork<void>) | undefined;
  /** Throws `RpcError` if a server of this datacenter would ignore `raiseIndexBy`. */
  readonly requireAmountSupport?: () => void;
}

/** Returns a service that forwards to the leader, and rejects with its errors. */
export type SnapshotForwarder = (leader: LeaderAddress) => SnapshotService;

/** Saves and restores snapshots, forwarding to the leader when required. */
export class Snapshots {
  readonly #options: SnapshotOptions;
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
    const { consensus, tools, clock, datacenter, freshness = new FreshnessTracker() } = this.#options;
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

    // As in a consistent read, the snapshot includes all acknowledged writes.
    if (target.allowStale) requireAppliedLog(consensus.status());
    else await consensus.verifyLeader();

    const modifiedSeconds = Math.floor(clock.wallMs() / 1000);
    const { index, state: archive } = await consensus.snapshot((metadata, state) =>
      writeArchive(tools, state, { position: positionOf(metadata), modifiedSeconds }),
    );
    const status = consensus.status();
    return {
      archive: streamOfBytes(archive),
      index,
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

  /** Replaces the cluster's state. Rejects with `RpcError` if the archive is truncated or corrupt. */
  async restore(
    source: ByteSource,
    target: SnapshotTarget,
    onReport?: RestoreListener,
  ): Promise<IndexRaise | undefined> {
    const { tools, clock, datacenter, requireAmountSupport, unpackedBytesMax } = this.#options;
    if (target.allowStale) {
      await this.authorize(target);
      throw new RpcError(codes.staleRestore.text);
    }

    const leader = this.#leaderFor(target);
    const isLocal = target.datacenter === datacenter;
    if (leader !== undefined && isLocal && target.raiseIndexBy !== undefined) requireAmountSupport?.();
    // A follower checks too, since its leader may be the older server.
    const check = isLocal ? this.#stateCheck() : undefined;
    if (leader !== undefined && check === undefined) return leader.restore(source, target, onReport);

    await this.#authorize(target);
    const archive = await collectBytes(source);
    // Only the callback refers to the unpacked state, which can be freed once the plan has its own copy.
    const plan = readFullArchive(tools, archive, unpackedBytesMax).then(async ({ meta, state: saved }) => {
      await target.checkServers?.((meta.Configuration.Servers ?? []).map(({ Address }) => Address));
      if (leader === undefined) {
        const hasSetupRecord = (await this.#options.hasSetupRecord?.()) ?? false;
        return clock.slicer.run(this.#plan({ state: saved, index: meta.Index }, target, hasSetupRecord));
      }
      const state = await clock.slicer.run(withoutInvitations(saved));
      await clock.slicer.run(stateMachine(new StateStore()).prepare(state, check));
      return undefined;
    });

    try {
      const local = await plan;
      if (local === undefined) return await leader?.restore([archive], target, onReport);

      const raise = await this.#install(local, check).catch((error: unknown) => {
        for (const warning of local.warnings) {
          this.#options.log?.warn("the restore has failed, but may still take effect", { warning });
        }
        throw error;
      });
      this.#report(local, onReport);
      return raise;
    } catch (error) {
      if (error instanceof DecodeError) throw new RpcError(error.message, { cause: error });
      throw error;
    }
  }

  *#plan(
    { state: saved, index }: Omit<RestorePlan, "raise">,
    target: SnapshotTarget,
    hasSetupRecord: boolean,
  ): SlicedWork<RestorePlan & AccessChanges> {
    const { store, consensus, machines, access, clock } = this.#options;
    const ended = yield* findEndedInvitations(store, saved, clock.wallMs());
    const backup = { state: yield* withoutInvitations(saved), index };
    const kept =
      machines === undefined ? { ...backup, absent: [] } : yield* withLaterMachines(machines, backup, target);

    const initialSecret = this.#options.initialManagement?.();
    const call = { secret: target.token ?? "", hasSetupRecord, initialSecret };
    const { state, warnings } =
      machines === undefined || access === undefined
        ? { state: kept.state, warnings: [] }
        : yield* withClosedBootstrap(machines, kept.state, call);

    const cluster = () => ({ store, lastIndex: consensus.status().lastIndex });
    const plan = yield* planRestore(cluster, { state, index }, target);
    return { ...plan, absent: kept.absent, warnings: [...warnings, ...ended] };
  }

  #report({ absent, warnings }: AccessChanges, onReport?: RestoreListener): void {
    if (absent.length + warnings.length === 0) return;
    const { log } = this.#options;
    for (const warning of warnings) log?.warn(warning);
    if (absent.length > 0) {
      log?.warn("restored tokens of machines that are not members", { nodes: absent.join(",") });
    }
    const more = absent.length > namesShownMax ? ["and more in the leader's log"] : [];
    onReport?.({
      absent: [...absent.slice(0, namesShownMax), ...more].join(", "),
      warning: warnings.join(" "),
    });
  }

  #stateCheck(): StateCheck | undefined {
    const check = this.#options.stateCheck?.();
    if (check === undefined) return undefined;
    return (decoded) => {
      assert(decoded instanceof StateStore, "the FSM decodes a snapshot into a store");
      return check(decoded);
    };
  }

  async #install(
    { state, index, raise }: RestorePlan,
    check: StateCheck | undefined,
  ): Promise<IndexRaise | undefined> {
    const { consensus, log, clock, metrics } = this.#options;
    const startMs = clock.monotonicMs();
    metrics?.count("raft.restore");
    await consensus.restore(state, index, check);
    metrics?.timer("raft.restoreUserSnapshot", clock.monotonicMs() - startMs);
    if (raise === undefined) return undefined;
    log?.info("raised the index, so that fencing tokens keep rising", { ...raise });
    const warning = overflowWarning(raise);
    if (warning !== undefined) log?.warn(warning);
    return raise;
  }

  /** A snapshot contains all tokens, so both save and restore require `acl:write`. */
  async #authorize({ token = "" }: SnapshotTarget): Promise<void> {
    const { access } = this.#options;
    if (access !== undefined) requirePermission(await access.authorizer(token), "acl:write");
  }

  /** Returns the service to forward to, or `undefined` to serve locally. */
  #leaderFor({ datacenter, allowStale }: SnapshotTarget): SnapshotService | undefined {
    const { consensus, forwarder, datacenter: localDatacenter, remote } = this.#options;
    if (datacenter !== localDatacenter) {
      if (remote === undefined) throw new RpcError(codes.noPathToDatacenter.text);
      return remote;
    }
    if (allowStale) return undefined;
    const { role, leaderId, leaderAddress } = consensus.status();
    if (role === "leader") return undefined;
    if (leaderId === undefined || leaderAddress === undefined || forwarder === undefined) {
      throw new NoLeaderError();
    }
    return forwarder({ id: leaderId, address: leaderAddress });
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

function positionOf({
  id,
  index,
  term,
  servers,
  configurationIndex,
}: Omit<ConsensusSnapshot, "state">): SnapshotPosition {
  const Servers = servers.map((one) => ({
    Suffrage: one.voter ? voterSuffrage : nonvoterSuffrage,
    ID: one.id,
    Address: one.address,
  }));
  return {
    ID: id,
    Index: index,
    Term: term,
    ConfigurationIndex: configurationIndex,
    Configuration: { Servers },
  };
}
