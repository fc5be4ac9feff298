/**
 * Decides when a starting agent first syncs.
 *
 * Checks start as critical, so waiting for their results keeps healthy services in discovery across a restart. A node
 * that had failed must not wait: a leader that ignores `unsyncedTag` revives it with the results from before.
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
    if (hadFailed(checks, this.#deps.clock.wallMs())) this.#begin();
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

/** Tests whether the node is marked as failed, or has just recovered and synced no check since. */
function hadFailed(checks: readonly HealthCheck[], nowMs: number): boolean {
  const gossip = checks.find(({ CheckID }) => CheckID === gossipCheckId);
  if (gossip === undefined) return false;
  const { Status, CreateIndex, ModifyIndex, LastTransition } = gossip;
  if (Status === "critical") return true;
  // Consul servers record no time.
  const isRecent = LastTransition === 0 || nowMs - LastTransition < recentMs;
  return isRecent && ModifyIndex > CreateIndex && checks.every((one) => one.ModifyIndex <= ModifyIndex);
}
