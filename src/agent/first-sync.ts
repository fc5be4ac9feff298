/**
 * Decides when a starting agent first syncs, and which results of its previous run still count.
 *
 * Checks start as critical, so the agent waits briefly for their results. A check that takes longer keeps its last
 * result until its first probe ends. A node that had failed has no results to keep, and does not wait.
 */
import { gossipCheckId } from "../domain/well-known-names.ts";
import type { Clock } from "../lib/clock.ts";
import type { HealthCheck } from "../wire/structs/catalog.ts";

/** Maximum delay of the first sync, so that a new agent's services are discoverable soon. */
const readyMaxMs = 3_000;
/** A recovery that is older belongs to an earlier run. Allows for the skew of the leader's clock. */
const recentMs = 300_000;

export interface FirstSyncDeps {
  readonly clock: Clock;
  /** Reads the node's checks from the leader. */
  readChecks(): Promise<readonly HealthCheck[]>;
  /** Tests whether a server, once it leads, would ignore `unsyncedTag`. */
  ignoresUnsynced(): boolean;
  begin(): void;
}

export class FirstSync implements Disposable {
  readonly #deps: FirstSyncDeps;
  #timer: Disposable | undefined;

  /** `ready` resolves when all checks have a result. */
  constructor(deps: FirstSyncDeps, ready: Promise<void>) {
    this.#deps = deps;
    this.#timer = deps.clock.after(readyMaxMs, () => this.#begin());
    void ready.then(() => this.#begin());
    void this.beginIfFailed();
  }

  /** Ends the wait if the catalog shows that the node had failed. Never rejects. */
  async beginIfFailed(): Promise<void> {
    if (this.#timer === undefined) return;
    // The sync itself reports unreachable servers.
    const checks = await this.#deps.readChecks().catch(() => []);
    if (isFailed(checks, this.#deps)) this.#begin();
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
  }

  #begin(): void {
    if (this.#timer === undefined) return;
    this[Symbol.dispose]();
    this.#deps.begin();
  }
}

type FailureDeps = Pick<FirstSyncDeps, "clock" | "ignoresUnsynced">;

/** Selects the catalog's checks whose results hold until their first probe. A failure always does (A10). */
export function lastResults(checks: readonly HealthCheck[], deps: FailureDeps): readonly HealthCheck[] {
  return isFailed(checks, deps) ? checks.filter(({ Status }) => Status === "critical") : checks;
}

/** The leader keeps a failed node marked until its first sync. One that ignores `unsyncedTag` leaves only a guess. */
function isFailed(checks: readonly HealthCheck[], deps: FailureDeps): boolean {
  const gossip = checks.find(({ CheckID }) => CheckID === gossipCheckId);
  if (gossip === undefined) return false;
  if (gossip.Status === "critical") return true;
  return deps.ignoresUnsynced() && hadFailed(gossip, checks, deps.clock.wallMs());
}

/** Tests whether the node has just recovered, and synced no check since. */
function hadFailed(gossip: HealthCheck, checks: readonly HealthCheck[], nowMs: number): boolean {
  const { CreateIndex, ModifyIndex, LastTransition } = gossip;
  // Consul servers record no time.
  const isRecent = LastTransition === 0 || nowMs - LastTransition < recentMs;
  return isRecent && ModifyIndex > CreateIndex && checks.every((one) => one.ModifyIndex <= ModifyIndex);
}
