/**
 * Anti-entropy: syncs local changes to the catalog immediately, and runs a full sync about once a minute.
 *
 * One pass runs at a time, and changes that arrive meanwhile trigger another. A failure brings the next full sync
 * forward to 15 s plus jitter, and never postpones it. Source: Consul's agent/ae and agent/local.
 */
import * as codes from "../domain/errors/codes.ts";
import { hasCode, isNamespaceFull } from "../domain/errors/match.ts";
import { localServiceId, localCheckId } from "../domain/local-ids.ts";
import { anyNamespace } from "../domain/namespaces.ts";
import { inNamespace } from "../wire/rpc/namespaces.ts";
import type { Access } from "../acl/access.ts";
import type { Clock } from "../lib/clock.ts";
import { messageOf } from "../lib/errors.ts";
import type { LogFields } from "../lib/log.ts";
import type { NodeService } from "../wire/definitions/service.ts";
import { isTransient } from "../wire/rpc/error-text.ts";
import { PermissionDeniedError, type Rpc } from "../wire/rpc/method.ts";
import { catalogNodeServiceList, catalogRegister, healthNodeChecks } from "../wire/rpc/methods.ts";
import { RegisterRequest, type HealthCheck } from "../wire/structs/catalog.ts";
import { NodeSpecificRequest } from "../wire/structs/common.ts";
import {
  markDifferences,
  overridesTags,
  sameNode,
  type CatalogCopy,
  type NodeFacts,
  withOwnerWeights,
} from "./catalog-comparison.ts";
import { DeniedRows, type DeniedRowsDeps } from "./denied-rows.ts";
import { FirstSync, lastResults } from "./first-sync.ts";
import { HiddenRows } from "./hidden-rows.ts";
import { OlderServerFallback } from "./older-servers.ts";
import type { CheckRow, Row, ServiceRow } from "./registry/local-state.ts";
import { checkToken, registrationToken } from "./registry/registration-token.ts";
import { sameRecord } from "./same.ts";
import {
  catchDenied,
  checkAttempt,
  checkRemoval,
  nodeAttempt,
  serviceAttempt,
  serviceRemoval,
  type Attempt,
  type Denial,
} from "./sync-attempts.ts";
import { markSynced, selectRows, sendEach, type Selection } from "./sync-rows.ts";
import { deregisterRow } from "./deregister-row.ts";
import { isDrainCheck } from "../domain/overrides/drain-check.ts";
import { agentTokenRemedy } from "../domain/joining/remedies.ts";
import { aclNotFound } from "../domain/errors/codes.ts";

const retryFailMs = 15_000;
/** Maximum jitter before the full sync that a new server triggers. */
const serverUpMs = 3_000;

export interface AntiEntropyDeps extends DeniedRowsDeps {
  readonly onTokenUnknown?: (isUnknown: boolean) => void;
  readonly rpc: Rpc;
  readonly clock: Clock;
  readonly random: (limit: number) => number;
  readonly intervalMs: number;
  /** A synced service may belong to a new namespace with the name of a deleted one, whose tokens are still cached. */
  readonly access?: Pick<Access, "expire"> | undefined;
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
  readonly #fallback: OlderServerFallback;
  readonly #denied: DeniedRows;
  readonly #hidden: HiddenRows;
  #node: NodeFacts;
  /** A write of this full sync failed for lack of a server. Refusals do not count, since they may never end. */
  #isInterrupted = false;
  #first: FirstSync | undefined;
  #timer: Disposable | undefined;
  /** Monotonic time at which the timer fires. */
  #dueMs = Infinity;
  /** Rows that their namespace or the disks have no room for. They wait for a change or a full sync. */
  #refused = new WeakSet<Row<unknown>>();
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
  /** IDs of the checks in a service RPC in flight. */
  readonly #sending = new Set<string>();

  constructor(deps: AntiEntropyDeps) {
    this.#deps = deps;
    this.#fallback = new OlderServerFallback({ rpc: deps.updates, log: deps.log });
    this.#denied = new DeniedRows(deps);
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
      // Before the first comparison, a change would also publish the checks that have no result yet (A10).
      const compares = kind === "full" || !(this.#hasCompared || this.#isRefused);
      const done = compares ? await this.#syncFull(kind) : await this.#syncChanges();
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

  async #syncFull(wanted: "changes" | "full"): Promise<boolean> {
    this.#refused = new WeakSet();
    this.#denied.retry();
    try {
      await this.#compare();
      this.#deps.onTokenUnknown?.(false);
    } catch (error) {
      if (hasCode(error, aclNotFound)) this.#deps.onTokenUnknown?.(true);
      this.#deps.log.error("failed to sync remote state", { error: messageOf(error) });
      this.#isRefused = !isTransient(error);
      // Pending changes were merged into this pass, so they must still be sent.
      if (this.#hasCompared || (this.#isRefused && wanted === "changes")) await this.#syncChanges();
      if (error instanceof PermissionDeniedError) this.#deps.onFullSync?.();
      return false;
    }
    this.#isInterrupted = false;
    const isDone = await this.#syncChanges();
    if (!this.#isInterrupted && !this.#isHalted) this.#deps.onFullSync?.();
    return isDone;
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
    markDifferences(state, copy, { isFirst });
  }

  /** Sends the node first, so that no late update of the previous run changes a row that was compared (A11). */
  async #supersedePreviousRun(): Promise<void> {
    const refusal = await this.#syncNode().catch((error: unknown) => {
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

  /** Syncs all marked entries. Returns true if all succeeded. */
  async #syncChanges(): Promise<boolean> {
    const { state } = this.#deps;
    let arrived = true;
    if (!state.nodeInSync && !(await this.#attempt(nodeAttempt, {}, () => this.#syncNode()))) return false;
    // Node checks go first, so that no service briefly looks healthy on a node in maintenance.
    if (!(await this.#sendChecks(this.#selectChecks({ ofNode: true })))) arrived = false;
    // A check that changes from here on is left to the next pass, where its service's RPC may cover it.
    const checks = this.#selectChecks({ ofNode: false });
    const sent = await sendEach(selectRows(state.services, this.#needsSync), (service, row) =>
      row.deleted
        ? this.#attempt(serviceRemoval, { service }, () => this.#deleteService(service, row))
        : this.#attempt(serviceAttempt, { service }, () => this.#track(row, this.#syncService(service, row))),
    );
    if (!sent) arrived = false;
    if (!(await this.#sendChecks(checks))) arrived = false;
    if (await this.#denied.report(() => this.#isHalted)) return arrived;
    this.#isInterrupted = true;
    return false;
  }

  /** Selects either the node checks, or all others: service checks and catalog-only entries. */
  #selectChecks({ ofNode }: { readonly ofNode: boolean }): Selection<CheckRow> {
    const isSelected = (row: CheckRow): boolean =>
      this.#needsSync(row) && (row.value?.ServiceID === "") === ofNode;
    return selectRows(this.#deps.state.checks, isSelected);
  }

  #sendChecks(checks: Selection<CheckRow>): Promise<boolean> {
    return sendEach(checks, (check, row) =>
      row.deleted
        ? this.#attempt(checkRemoval, { check }, () => this.#deleteCheck(check, row))
        : this.#attempt(checkAttempt, { check }, () => this.#track(row, this.#syncCheck(check, row))),
    );
  }

  readonly #needsSync = (row: Row<unknown>): boolean =>
    row.deleted || !(row.inSync || this.#refused.has(row));

  /** Records in the row why the servers refused it. */
  async #track(row: Row<unknown>, sending: Promise<Denial>): Promise<Denial> {
    try {
      const denial = await sending;
      row.syncError = denial?.message;
      return denial;
    } catch (error) {
      if (!isTransient(error)) row.syncError = messageOf(error);
      if (isNamespaceFull(error) || hasCode(error, codes.shortOfSpace)) this.#refused.add(row);
      throw error;
    }
  }

  /** `send` returns the error if ACLs deny the RPC. */
  async #attempt(
    { done, blocked, counter }: Attempt,
    fields: LogFields,
    send: () => Promise<Denial>,
  ): Promise<boolean> {
    if (this.#isHalted) return false;
    try {
      const refusal = await send();
      if (refusal === undefined) this.#deps.log.info(done, fields);
      else {
        this.#deps.metrics.count(counter);
        const remedy = `Run ${agentTokenRemedy(this.#node.nodeName, this.#node.datacenter)}.`;
        const advice = counter === nodeAttempt.counter ? { suggested_action: remedy } : {};
        this.#deps.log.warn(blocked, { ...fields, error: refusal.message, ...advice });
      }
      return true;
    } catch (error) {
      if (isTransient(error)) this.#isInterrupted = true;
      this.#deps.log.warn("Sync failed", { ...fields, wanted: done, error: messageOf(error) });
      return false;
    }
  }

  /** Skips the node update, because concurrent RPCs may commit in any order. Only `#syncNode` updates the node. */
  #registration(token: string): RegisterRequest {
    const node = this.#node;
    return RegisterRequest.make({
      Datacenter: node.datacenter,
      ID: node.nodeId,
      Node: node.nodeName,
      Address: node.address,
      TaggedAddresses: node.taggedAddresses,
      NodeMeta: node.meta,
      Locality: node.locality ?? null,
      SkipNodeUpdate: true,
      Token: token,
    });
  }

  async #syncNode(): Promise<Denial> {
    const node = this.#node;
    const { updates, state, tokens } = this.#deps;
    const request = { ...this.#registration(tokens.agent), SkipNodeUpdate: false };
    const refusal = await catchDenied(() => updates.call(catalogRegister, request));
    if (node === this.#node) state.nodeInSync = true;
    return refusal;
  }

  async #syncService(id: string, row: ServiceRow): Promise<Denial> {
    const { state } = this.#deps;
    const token = registrationToken(row, this.#deps.tokens);
    // Piggybacks out-of-sync checks that use the same token. A check that just moved here waits for its former
    // service's RPC, which could overwrite this one.
    const batchedChecks = state
      .checkRowsOf(id)
      .filter(([, check]) => !check.deleted && !check.inSync)
      .filter(
        ([checkId, check]) => !this.#sending.has(checkId) && checkToken(this.#deps, checkId, check) === token,
      );

    const checks = batchedChecks.flatMap(([, check]) => (check.value === undefined ? [] : [check.value]));
    const request = {
      ...this.#registration(token),
      Service: row.value ?? null,
      ...(checks.length === 1
        ? { Check: checks[0] ?? null }
        : { Checks: checks.length === 0 ? null : checks }),
    };

    for (const [checkId] of batchedChecks) this.#sending.add(checkId);
    const refusal = await catchDenied(() => this.#fallback.register(request)).finally(() => {
      for (const [checkId] of batchedChecks) this.#sending.delete(checkId);
    });

    if (row.value?.Namespace && refusal === undefined) {
      this.#deps.access?.expire?.(row.value.Namespace, token);
    }
    if (state.services.get(id) === row) row.inSync = true;
    for (const [checkId, check] of batchedChecks) {
      if (state.checks.get(checkId) === check) markSynced(check, refusal);
    }
    return refusal;
  }

  async #syncCheck(id: string, row: CheckRow): Promise<Denial> {
    const { state } = this.#deps;
    const serviceId = state.ownerOf(id);
    const send = (Service: NodeService | null): Promise<unknown> =>
      this.#fallback.register({
        ...this.#registration(checkToken(this.#deps, id, row)),
        Check: row.value ?? null,
        Service,
      });
    const sendWithService = (): Promise<unknown> => send(state.service(serviceId) ?? null);
    const refusal = await catchDenied(() => {
      if (!state.catalogOwnsTags(serviceId)) return sendWithService();
      // Sending the service would reset its overridden tags, so it is sent only if the catalog has lost it.
      return send(null).catch((error: unknown) => {
        if (!hasCode(error, codes.unknownService, codes.missingService)) throw error;
        return sendWithService();
      });
    });
    if (state.checks.get(id) === row) markSynced(row, refusal);
    return refusal;
  }

  async #deleteService(id: string, row: ServiceRow): Promise<Denial> {
    const { state } = this.#deps;
    // A service whose id differs only in case shares the catalog's row: it overwrites it, and the checks go one by one.
    const [successor] = state.servicesLike(id);
    const successorRow = successor && state.services.get(localServiceId(successor));
    if (successor !== undefined && successorRow !== undefined) {
      const refusal = await this.#syncService(localServiceId(successor), successorRow);
      if (state.services.get(id) === row) state.services.delete(id);
      return refusal;
    }
    const refusal = await this.#deregister("ServiceID", id, row);
    if (state.services.get(id) === row) state.services.delete(id);
    // The servers removed the checks with their service.
    for (const [checkId, check] of state.checkRowsOf(id)) {
      if (check.deleted && !check.hasMoved) state.dropCheckRow(checkId);
    }
    return refusal;
  }

  async #deleteCheck(id: string, row: CheckRow): Promise<Denial> {
    const { state } = this.#deps;
    const [successor] = state.checksLike(id);
    const successorRow = successor && state.checks.get(localCheckId(successor));
    const refusal = await (successor === undefined || successorRow === undefined
      ? this.#deregister("CheckID", id, row)
      : this.#syncCheck(localCheckId(successor), successorRow));
    if (state.checks.get(id) === row) state.dropCheckRow(id);
    return refusal;
  }

  #deregister(
    field: "ServiceID" | "CheckID",
    localId: string,
    { removalToken }: Row<unknown>,
  ): Promise<Denial> {
    const { updates, tokens } = this.#deps;
    const removal = { node: this.#node, field, localId, removalToken, agentToken: tokens.agent };
    return catchDenied(() => deregisterRow(updates, removal));
  }
}
