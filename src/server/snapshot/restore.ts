/**
 * Restores an archive in one pass, without a file or a large buffer.
 *
 *     unpack and decode on the side ─▶ verify the checksums ─▶ adapt and check ─▶ encode for the log ─▶ swap
 *
 * If the leadership ends during the upload, the decoded state is packed again for the successor.
 */
import { logRaise, type IndexRaise } from "../../domain/index-raise.ts";
import type { RestoreListener } from "../../domain/joining/restore-report.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { assert } from "../../lib/assert.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { MemoryGuard, MemoryLimitError } from "../../lib/scheduling/memory-guard.ts";
import type { SnapshotTarget } from "../../ports/snapshots.ts";
import { readUserState } from "../../ports/user-state.ts";
import type { Scope } from "../../state/store/scope.ts";
import { StateStore } from "../../state/store/store.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import {
  unpackedBytesMax,
  unpackState,
  type ArchiveTools,
  type SnapshotMeta,
} from "../../wire/snapshot/archive.ts";
import { dropInvitations } from "../joining/restore.ts";
import { planRestore, type RestorePlan, type RestorePlanDeps, type RestoreTarget } from "./restore-plan.ts";
import { preparePacking } from "./saved-archive.ts";
import { NotLeaderError, type RestorePlanner } from "../../ports/consensus.ts";
import type { EncodedChunks } from "../../lib/bytes/sized-chunks.ts";

/** Bounds an HTTP header. */
const namesShownMax = 50;

export interface RestoreDeps extends RestorePlanDeps {
  readonly tools: ArchiveTools;
  readonly log?: Log;
  readonly metrics?: Metrics;
  /** Returns true if `cluster init` or `cluster join` set up this server. */
  readonly hasSetupRecord?: () => Promise<boolean>;
  /** Returns a check while a server of this datacenter cannot hold every state. The check throws `RpcError`. */
  readonly stateCheck?: () => ((restored: Scope) => SlicedWork<void>) | undefined;
}

export interface RestoreRequest {
  readonly archive: ByteSource;
  readonly target: SnapshotTarget;
  /** Repeated after the upload, during which the token may be revoked. */
  readonly authorize: () => Promise<void>;
  readonly onReport: RestoreListener | undefined;
  /** Repeats the request with this archive, at whichever server leads now. */
  readonly restart: (archive: ByteSource) => Promise<IndexRaise | undefined>;
}

/** Replaces the state on the leader. Rejects with `RpcError` if the archive is corrupt or too large. */
export async function restoreOnLeader(
  deps: RestoreDeps,
  request: RestoreRequest,
): Promise<IndexRaise | undefined> {
  const { consensus, clock, log, metrics } = deps;
  const target = { ...request.target, hasSetupRecord: (await deps.hasSetupRecord?.()) ?? false };
  const attempt = new RestoreAttempt(deps, request, target);

  const startMs = clock.monotonicMs();
  try {
    await consensus.restore(attempt.unpack(), attempt, (decoded, encode) => attempt.adapt(decoded, encode));
  } catch (error) {
    const { stage } = attempt;
    if (stage.kind === "deposed") {
      const pack = await preparePacking(deps, stage.state, stage.meta);
      return await request.restart(pack());
    }

    const warnings = stage.kind === "planned" ? stage.plan.warnings : [];
    for (const warning of warnings) {
      log?.warn("the restore has failed, but may still take effect", { warning });
    }
    throw toRefusal(error);
  } finally {
    clock.heap?.collectSoonIfHalfFull();
  }

  metrics?.timer("raft.restoreUserSnapshot", clock.monotonicMs() - startMs);
  report(attempt.plan, log, request.onReport);
  return attempt.plan.raise;
}

/** Advances from `uploading` to `verified`, and then to `planned` or `deposed`. */
type RestoreStage =
  | { readonly kind: "uploading" }
  | { readonly kind: "verified"; readonly meta: SnapshotMeta }
  | { readonly kind: "planned"; readonly plan: RestorePlan }
  | { readonly kind: "deposed"; readonly meta: SnapshotMeta; readonly state: EncodedChunks };

/** A restore within one term. `Consensus.restore` runs the methods in their order here. */
class RestoreAttempt implements RestorePlanner {
  readonly #deps: RestoreDeps;
  readonly #request: RestoreRequest;
  readonly #target: RestoreTarget;
  readonly #term: number;
  #stage: RestoreStage = { kind: "uploading" };

  constructor(deps: RestoreDeps, request: RestoreRequest, target: RestoreTarget) {
    this.#deps = deps;
    this.#request = request;
    this.#target = target;
    this.#term = deps.consensus.status().term;
  }

  get stage(): RestoreStage {
    return this.#stage;
  }

  get plan(): RestorePlan {
    assert(this.#stage.kind === "planned", "a restore checks its state first");
    return this.#stage.plan;
  }

  async *unpack(): AsyncGenerator<Uint8Array> {
    const meta = yield* verifiedState(this.#deps, this.#request);
    this.#stage = { kind: "verified", meta };
  }

  *adapt(decoded: unknown, encode: () => EncodedChunks): SlicedWork<void> {
    assert(this.#stage.kind === "verified", "the archive is verified before its state is checked");
    const { meta } = this.#stage;
    const deps = this.#deps;

    // A re-elected leader starts over too: with the log in etcd, a restore belongs to the leadership that began it.
    const { role, term } = deps.consensus.status();
    if (role !== "leader" || term !== this.#term) {
      this.#stage = { kind: "deposed", meta, state: encode() };
      throw new NotLeaderError();
    }

    const restored = asStore(decoded);
    const plan = yield* planRestore(deps, { restored, index: meta.Index }, this.#target);
    yield* deps.stateCheck?.()?.(restored) ?? [];
    this.#stage = { kind: "planned", plan };
    deps.metrics?.count("raft.restore");
  }

  lastIndex(): number {
    return this.plan.index;
  }

  *revise(): SlicedWork<boolean> {
    const plan = yield* this.plan.revise();
    if (plan === undefined) return false;

    this.#stage = { kind: "planned", plan };
    return true;
  }
}

/**
 * Checks an archive on a follower whose leader may be an older server. Returns it for forwarding: that leader would
 * restore whatever it receives whole. Rejects like `restoreOnLeader`.
 */
export async function checkOnFollower(deps: RestoreDeps, request: RestoreRequest): Promise<ByteSource> {
  const { clock } = deps;
  const memory = new MemoryGuard(clock);
  const retained: Uint8Array[] = [];

  function* check(decoded: unknown): SlicedWork<void> {
    const restored = asStore(decoded);
    yield* dropInvitations(restored);
    yield* deps.stateCheck?.()?.(restored) ?? [];
  }

  try {
    for await (const chunk of request.archive) {
      retained.push(chunk);
      memory.recordBytes(chunk.length);
      memory.requireRoom();
    }

    const state = verifiedState(deps, { ...request, archive: retained });
    const complete = await readUserState({ clock, machine: stateMachine(new StateStore()) }, state);
    await complete(check);
    return retained;
  } catch (error) {
    throw toRefusal(error);
  } finally {
    clock.heap?.collectSoonIfHalfFull();
  }
}

/** Ends only if the whole archive is intact, and the caller may restore it. */
async function* verifiedState(
  { tools }: RestoreDeps,
  { archive, target, authorize }: RestoreRequest,
): AsyncGenerator<Uint8Array, SnapshotMeta> {
  const meta = yield* unpackState(tools, archive, { bytesMax: unpackedBytesMax });
  await authorize();
  await target.checkServers?.((meta.Configuration.Servers ?? []).map(({ Address }) => Address));
  return meta;
}

function asStore(decoded: unknown): StateStore {
  assert(decoded instanceof StateStore, "the FSM decodes a snapshot into a store");
  return decoded;
}

function toRefusal(cause: unknown): unknown {
  if (cause instanceof DecodeError) return new RpcError(cause.message, { cause });
  if (!(cause instanceof MemoryLimitError)) return cause;
  return new RpcError(
    `the snapshot does not fit in the server's memory: ${cause.message}. ` +
      "Give every server more memory. If they hold much data, restoring into empty servers needs less. Nothing was restored",
    { cause },
  );
}

function report(
  { raise, absent, warnings }: RestorePlan,
  log: Log | undefined,
  onReport?: RestoreListener,
): void {
  if (raise !== undefined && log !== undefined) logRaise(log, raise);
  if (absent.length + warnings.length === 0) return;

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
