/**
 * Keeps replication from deleting or overwriting objects that did not come from the primary datacenter.
 *
 * When a secondary first reaches a primary, or finds it with another history, all its objects become foreign. An object
 * stops being foreign when the primary lists it too, or when an operator releases it. Until then replication holds it
 * unchanged. Everything else replicates meanwhile, so a revocation at the primary never waits for the operator.
 */
import * as codes from "../../../domain/errors/codes.ts";
import { isUnknownMethod } from "../../../domain/errors/match.ts";
import type { Proposer } from "../../../fsm/propose.ts";
import { Semaphore } from "../../../lib/async/semaphore.ts";
import type { Clock } from "../../../lib/clock.ts";
import type { Log } from "../../../lib/log.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { RpcError, type Rpc } from "../../../wire/rpc/method.ts";
import { operatorHistoryOrigin } from "../../../wire/rpc/operator-methods.ts";
import { DCSpecificRequest } from "../../../wire/structs/common.ts";
import type { ReplicationPause } from "../../../wire/structs/operator.ts";
import { fetchBootstrapId, isRebuilt, type PrimaryIdentity } from "./identity.ts";
import {
  fingerprintOf,
  guardedKinds,
  inferProvenance,
  readProvenance,
  writeProvenance,
  type GuardedKind,
  type Provenance,
} from "./provenance.ts";

/** Interval at which a primary datacenter that has never reported its history is asked again. */
const unsupportedMs = 60_000;
const objectsPerLogLine = 100;

export interface LocalObject {
  /** Unique within its kind. */
  readonly id: string;
  /** For operators, such as `policy "dns"`. Holds no secret. */
  readonly label: string;
  /** `shared`: the primary has it too. `lost`: the round would delete or overwrite it. `skipped`: not compared. */
  readonly outcome: "shared" | "lost" | "skipped";
}

/** A round that has listed the primary's objects, and has not written yet. */
export interface GuardedRound {
  readonly kind: GuardedKind;
  readonly token: string;
  readonly signal: AbortSignal;
  /** Compares all local objects with the listing. Called only while some are foreign. */
  compare(): readonly LocalObject[];
}

export interface ReplicationGuardDeps {
  readonly store: Scope;
  readonly consensus: Proposer;
  readonly clock: Clock;
  readonly log: Log;
  readonly primary: Rpc;
  readonly primaryDatacenter: string;
}

export class ReplicationGuard {
  readonly #deps: ReplicationGuardDeps;
  /** Serializes changes of the records, because the log command has no check-and-set. */
  readonly #writing = new Semaphore(1);
  /** Labels by fingerprint, from the last round of each kind. */
  readonly #held = new Map<GuardedKind, ReadonlyMap<string, string>>();
  #unsupportedUntilMs = -Infinity;

  constructor(deps: ReplicationGuardDeps) {
    this.#deps = deps;
  }

  /** Stores missing records. Must precede the replication of federation states, from which they are inferred. */
  initialize(): Promise<void> {
    const { store, consensus } = this.#deps;
    return this.#writing.run(async () => {
      const missing = guardedKinds.filter((kind) => readProvenance(store, kind) === undefined);
      await Promise.all(missing.map((kind) => writeProvenance(consensus, kind, this.#record(kind))));
    });
  }

  /**
   * Returns the IDs that the round must leave unchanged. Returns `undefined` if the primary has changed: the listing
   * may be its predecessor's, so the round must start again.
   */
  async review(round: GuardedRound): Promise<ReadonlySet<string> | undefined> {
    const { consensus, primaryDatacenter: datacenter } = this.#deps;
    const { kind } = round;
    const identity = await this.#identify(round);
    return this.#writing.run(async () => {
      round.signal.throwIfAborted();
      const record = this.#record(kind);
      if (record.datacenter !== datacenter || isRebuilt(record, identity)) {
        const foreign = new Set(round.compare().map(({ id }) => fingerprintOf(id)));
        await writeProvenance(consensus, kind, { ...identity, datacenter, foreign });
        return undefined;
      }

      const objects = (record.foreign.size === 0 ? [] : round.compare())
        .map((one) => ({ ...one, fingerprint: fingerprintOf(one.id) }))
        .filter(({ fingerprint, outcome }) => outcome !== "shared" && record.foreign.has(fingerprint));
      const foreign = new Set(objects.map(({ fingerprint }) => fingerprint));
      const next = { ...identity, datacenter, origin: identity.origin || record.origin, foreign };
      if (
        next.origin !== record.origin ||
        next.bootstrapId !== record.bootstrapId ||
        foreign.size < record.foreign.size
      ) {
        await writeProvenance(consensus, kind, next);
      }

      const held = objects.filter(({ outcome }) => outcome === "lost");
      this.#report(kind, new Map(held.map(({ fingerprint, label }) => [fingerprint, label])));
      return new Set(held.map(({ id }) => id));
    });
  }

  /** Lists the held objects. Only the leader's list is current. */
  status(): ReplicationPause {
    const held = guardedKinds.flatMap((kind) => {
      const { foreign } = this.#record(kind);
      return [...(this.#held.get(kind) ?? [])].filter(([fingerprint]) => foreign.has(fingerprint));
    });
    const fingerprints = held.map(([fingerprint]) => fingerprint);
    return {
      ID: fingerprints.length === 0 ? "" : fingerprintOf(fingerprints.join(",")),
      PrimaryDatacenter: this.#deps.primaryDatacenter,
      Count: fingerprints.length,
      Objects: held.map(([, label]) => label),
    };
  }

  /** Lets the next rounds replace the held objects. Rejects unless `id` is that of the current status. */
  release(id: string): Promise<void> {
    const { consensus, log } = this.#deps;
    return this.#writing.run(async () => {
      const { ID, Count } = this.status();
      if (ID !== id) throw new RpcError(codes.replicationPauseChanged.text);
      if (Count === 0) return;
      for (const [kind, held] of this.#held) {
        const record = this.#record(kind);
        const foreign = new Set([...record.foreign].filter((fingerprint) => !held.has(fingerprint)));
        if (foreign.size < record.foreign.size) {
          await writeProvenance(consensus, kind, { ...record, foreign });
        }
      }
      log.info("an operator has resumed replication", { objects: Count });
    });
  }

  #record(kind: GuardedKind): Provenance {
    const { store, primaryDatacenter } = this.#deps;
    return readProvenance(store, kind) ?? inferProvenance(store, kind, primaryDatacenter);
  }

  /** Fetches the bootstrap ID from any primary, since Consul may replace it later. */
  async #identify(round: GuardedRound): Promise<PrimaryIdentity> {
    const { primary, primaryDatacenter } = this.#deps;
    const origin = await this.#fetchOrigin(round);
    const { origin: knownOrigin, bootstrapId } = this.#record(round.kind);
    if (origin !== "" && origin === knownOrigin && bootstrapId !== "") return { origin, bootstrapId };
    return { origin, bootstrapId: await fetchBootstrapId(primary, primaryDatacenter, round.signal) };
  }

  /** Returns "" if the primary's leader runs Consul. */
  async #fetchOrigin({ kind, token: Token, signal }: GuardedRound): Promise<string> {
    const { clock, primary, primaryDatacenter: Datacenter } = this.#deps;
    if (clock.monotonicMs() < this.#unsupportedUntilMs && this.#record(kind).origin === "") return "";
    try {
      return await primary.call(operatorHistoryOrigin, DCSpecificRequest.make({ Datacenter, Token }), signal);
    } catch (error) {
      if (!isUnknownMethod(error)) throw error;
      this.#unsupportedUntilMs = clock.monotonicMs() + unsupportedMs;
      return "";
    }
  }

  /** Logs each held object once. */
  #report(kind: GuardedKind, held: ReadonlyMap<string, string>): void {
    const { log, primaryDatacenter } = this.#deps;
    const before = this.#held.get(kind);
    this.#held.set(kind, held);
    const added = [...held]
      .filter(([fingerprint]) => before?.has(fingerprint) !== true)
      .map(([, label]) => label);
    for (let at = 0; at < added.length; at += objectsPerLogLine) {
      log.error("replication is paused for objects that did not come from the primary datacenter", {
        primary: primaryDatacenter,
        objects: added.slice(at, at + objectsPerLogLine).join(", "),
        remedy: "proconsul operator resume-replication -dry-run",
      });
    }
  }
}

/** Runs `ReplicationGuard.review`. Without a guard, nothing is held. */
export async function reviewRound(
  guard: ReplicationGuard | undefined,
  round: GuardedRound,
): Promise<ReadonlySet<string> | undefined> {
  return guard === undefined ? new Set() : guard.review(round);
}
