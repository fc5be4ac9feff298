/**
 * Anti-entropy: syncs local changes to the catalog immediately, and runs a full sync about once a minute.
 *
 * One pass runs at a time, and changes that arrive meanwhile trigger another. A failure brings the next full sync
 * forward to 15 s plus jitter, and never postpones it. `SyncSender` sends the writes.
 *
 * Source of the timing and the log lines: Consul's agent/ae and agent/local.
 */
import { hasCode } from "../domain/errors/match.ts";
import { localServiceId } from "../domain/local-ids.ts";
import { anyNamespace } from "../domain/namespaces.ts";
import { inNamespace } from "../wire/rpc/namespaces.ts";
import type { Clock } from "../lib/clock.ts";
import { messageOf } from "../lib/errors.ts";
import { isTransient } from "../wire/rpc/error-text.ts";
import { PermissionDeniedError, type Rpc } from "../wire/rpc/method.ts";
import { catalogNodeServiceList, healthNodeChecks } from "../wire/rpc/methods.ts";
import type { HealthCheck } from "../wire/structs/catalog.ts";
import { NodeSpecificRequest } from "../wire/structs/common.ts";
import {
  markDifferences,
  overridesTags,
  sameNode,
  type CatalogCopy,
  type NodeFacts,
  withOwnerWeights,
} from "./catalog-comparison.ts";
import { FirstSync, lastResults } from "./first-sync.ts";
import { HiddenRows } from "./hidden-rows.ts";
import { ConsulServerFallback } from "./consul-servers.ts";
import { sameRecord } from "./same.ts";
import { nodeAttempt } from "./sync-attempts.ts";
import { SyncSender, type SyncSenderDeps } from "./sync-sender.ts";
import { isDrainCheck } from "../domain/overrides/drain-check.ts";
import { aclNotFound } from "../domain/errors/codes.ts";

const retryFailMs = 15_000;
/** Maximum jitter before the full sync that a new server triggers. */
const serverUpMs = 3_000;

export interface AntiEntropyDeps extends SyncSenderDeps {
  readonly onTokenUnknown?: (isUnknown: boolean) => void;
  readonly rpc: Rpc;
  readonly clock: Clock;
  readonly random: (limit: number) => number;
  readonly intervalMs: number;
  /** See `FirstSyncDeps`. */
  readonly ignoresUnsynced: () => boolean;
  /** Receives the catalog's checks, and those whose results still hold, before the first comparison. */
  readonly resume?: (checks: readonly HealthCheck[], held: readonly HealthCheck[]) => Promise<void>;
  readonly onFullSync?: (() => void) | undefined;
}

interface ReadMode {
  readonly allowStale: boolean;
}

/** Waits for the pass that covers change number `through`. */
interface Waiter {
  readonly through: number;
  readonly resolve: () => void;
}

export class AntiEntropy {
  readonly #deps: AntiEntropyDeps;
  readonly #fallback: ConsulServerFallback;
  readonly #sender: SyncSender;
  readonly #hidden: HiddenRows;
  #node: NodeFacts;
  #first: FirstSync | undefined;
  #timer: Disposable | undefined;
  /** Monotonic time at which the timer fires. */
  #dueMs = Infinity;
  /** The timer was set by `serverUp`. A pass that ends meanwhile must not postpone it. */
  #isServerUp = false;
  /** True once this run has compared its state with the catalog. */
  #hasCompared = false;
  /** The servers have refused the last failed comparison. That may never end, so changes do not wait for the next. */
  #isRefused = false;
  #wanted: "none" | "changes" | "full" = "none";
  #running: Promise<void> | undefined;
  #stopped = true;
  #isSuspended = false;
  /** A pass covers all changes counted before it started. */
  #changeCount = 0;
  #passes: Waiter[] = [];

  constructor(deps: AntiEntropyDeps) {
    this.#deps = deps;
    this.#fallback = new ConsulServerFallback({ rpc: deps.updates, log: deps.log });
    this.#sender = new SyncSender(deps, {
      fallback: this.#fallback,
      node: () => this.#node,
      isHalted: () => this.#isHalted,
    });
    this.#hidden = new HiddenRows({ ...deps, hasAcls: deps.access !== undefined });
    this.#node = deps.node;
  }

  /** Starts with a full sync, after a short wait for `ready`. */
  start(ready?: Promise<void>): void {
    const begin = (): void => {
      this.#stopped = false;
      this.#trigger("full");
    };
    if (ready === undefined) return begin();
    const readChecks = (): Promise<readonly HealthCheck[]> => this.#readChecks({ allowStale: false });
    this.#first = new FirstSync({ ...this.#deps, readChecks, begin }, ready);
  }

  stop(): void {
    this.#first?.[Symbol.dispose]();
    this.#stopped = true;
    this.#release(Number.POSITIVE_INFINITY);
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
  }

  suspend(isSuspended: boolean): void {
    this.#isSuspended = isSuspended;
    this.#trigger("full");
  }

  get #isHalted(): boolean {
    return this.#stopped || this.#isSuspended;
  }

  /** Updates the node metadata and syncs it if it changed. */
  setNodeMeta(meta: NodeFacts["meta"]): void {
    if (sameRecord(this.#node.meta, meta)) return;
    this.#node = { ...this.#node, meta };
    this.#deps.state.nodeInSync = false;
    this.changed();
  }

  /** Triggers a sync of local changes. */
  changed(): void {
    this.#changeCount += 1;
    this.#trigger("changes");
  }

  /**
   * Resolves when all changes so far are synced or have failed, or immediately if no pass is running. The next full
   * sync retries failures.
   */
  caughtUp(): Promise<void> {
    if (this.#running === undefined) return Promise.resolve();
    const through = this.#changeCount;
    return new Promise((resolve) => void this.#passes.push({ through, resolve }));
  }

  /** Schedules a full sync after a server change. */
  serverUp(): void {
    void this.#first?.beginIfFailed();
    if (this.#stopped || this.#isServerUp) return;
    // Until the first sync, the catalog has the results of the previous run.
    this.#schedule(this.#hasCompared ? this.#deps.random(serverUpMs) : 0);
    this.#isServerUp = true;
  }

  /** Resolves when no pass is running or pending. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running;
  }

  #trigger(kind: "changes" | "full"): void {
    if (this.#isHalted) return;
    if (this.#wanted !== "full") this.#wanted = kind;
    if (this.#running !== undefined) return;
    this.#running = this.#run().finally(() => {
      this.#running = undefined;
      // A change may arrive between the loop's last check and this callback.
      if (this.#wanted === "none" || this.#isHalted) this.#release(Number.POSITIVE_INFINITY);
      else this.#trigger(this.#wanted);
    });
  }

  #release(through: number): void {
    const waiting = this.#passes;
    this.#passes = waiting.filter((one) => one.through > through);
    for (const one of waiting) if (one.through <= through) one.resolve();
  }

  async #run(): Promise<void> {
    // Lets the triggering registration finish, so that a service and its checks sync together.
    await Promise.resolve();
    while (this.#wanted !== "none" && !this.#isHalted) {
      const kind = this.#wanted;
      this.#wanted = "none";
      const through = this.#changeCount;
      const done = await this.#pass(kind);
      this.#release(through);
      const { clock, intervalMs, random } = this.#deps;
      if (done && kind !== "full") continue;
      const baseMs = done ? intervalMs : Math.min(intervalMs, retryFailMs);
      const delayMs = baseMs + random(baseMs);
      if (kind === "full" || clock.monotonicMs() + delayMs < this.#dueMs) this.#schedule(delayMs);
    }
  }

  #schedule(delayMs: number): void {
    if (this.#stopped || this.#isServerUp) return;
    this.#timer?.[Symbol.dispose]();
    this.#dueMs = this.#deps.clock.monotonicMs() + delayMs;
    this.#timer = this.#deps.clock.after(delayMs, () => {
      this.#isServerUp = false;
      this.#trigger("full");
    });
  }

  /** Compares if necessary, and sends the differences. Returns true if nothing failed. */
  async #pass(wanted: "changes" | "full"): Promise<boolean> {
    // Before the first comparison, a change would also publish the checks that have no result yet (A10).
    const maySend = (): boolean => this.#hasCompared || (this.#isRefused && wanted === "changes");
    const comparison = wanted === "changes" && maySend() ? "skipped" : await this.#tryCompare();
    // Pending changes were merged into this pass, so they are sent even if the comparison has failed.
    const outcome = maySend() ? await this.#sender.sendPending() : "incomplete";

    const isFullSync = comparison === "done" && outcome !== "interrupted" && !this.#isHalted;
    if (isFullSync || comparison === "denied") this.#deps.onFullSync?.();
    return outcome === "complete" && (comparison === "done" || comparison === "skipped");
  }

  async #tryCompare(): Promise<"done" | "denied" | "failed"> {
    this.#sender.retryRefused();
    try {
      await this.#compare();
      this.#deps.onTokenUnknown?.(false);
      return "done";
    } catch (error) {
      if (hasCode(error, aclNotFound)) this.#deps.onTokenUnknown?.(true);
      this.#deps.log.error("failed to sync remote state", { error: messageOf(error) });
      this.#isRefused = !isTransient(error);
      return error instanceof PermissionDeniedError ? "denied" : "failed";
    }
  }

  /** Reads the node's catalog entries and marks the differences (A8). */
  async #compare(): Promise<void> {
    const { state } = this.#deps;
    // A freshly started server may not have applied its log yet. Disallowing stale reads makes the first comparison
    // wait for the leader, so that it misses no earlier registration.
    const isFirst = !this.#hasCompared;
    if (isFirst && !state.nodeInSync) await this.#supersedePreviousRun();
    let copy = await this.#readCatalog({ allowStale: !isFirst });
    // A lagging server may return tags that this agent has since replaced.
    if (copy.isStale && overridesTags(state, copy)) copy = await this.#readCatalog({ allowStale: false });
    if (isFirst) await this.#deps.resume?.(copy.checks, lastResults(copy.checks, this.#deps));
    this.#hasCompared = true;
    if (!sameNode(copy.node, this.#node)) state.nodeInSync = false;
    for (const remote of copy.services) {
      const row = state.services.get(localServiceId(remote));
      if (row?.inSync === true && row.value !== undefined) this.#fallback.compare(row.value, remote);
    }
    this.#hidden.report(copy);
    this.#sender.newInstances.compared(copy.services.map(localServiceId));
    markDifferences(state, copy, { isFirst });
  }

  /** Sends the node first, so that no late update of the previous run changes a row that was compared (A11). */
  async #supersedePreviousRun(): Promise<void> {
    const refusal = await this.#sender.sendNode().catch((error: unknown) => {
      if (isTransient(error)) throw error;
      return error;
    });
    if (refusal === undefined) this.#deps.log.info(nodeAttempt.done, {});
    // The pass sends it again, and reports the refusal.
    else this.#deps.state.nodeInSync = false;
  }

  async #readCatalog(mode: ReadMode): Promise<CatalogCopy> {
    const method = inNamespace(catalogNodeServiceList, anyNamespace);
    const reply = await this.#deps.rpc.call(method, this.#nodeRequest(mode));
    const [node, services] = [reply.NodeServices.Node, withOwnerWeights(reply)];
    const checks = await this.#readChecks(mode);
    return { node, services, checks, isStale: mode.allowStale, isFiltered: reply.ResultsFilteredByACLs };
  }

  async #readChecks(mode: ReadMode): Promise<readonly HealthCheck[]> {
    const method = inNamespace(healthNodeChecks, anyNamespace);
    const { HealthChecks } = await this.#deps.rpc.call(method, this.#nodeRequest(mode));
    return (HealthChecks ?? []).filter((check) => !isDrainCheck(check));
  }

  #nodeRequest({ allowStale }: ReadMode): NodeSpecificRequest {
    return NodeSpecificRequest.make({
      Datacenter: this.#node.datacenter,
      Node: this.#node.nodeName,
      AllowStale: allowStale,
      Token: this.#deps.tokens.agent,
    });
  }
}
