/**
 * Sends the node and the unsynced rows to the catalog, with the writes that `sync-plan.ts` plans.
 *
 * A failed write is logged, and the others continue. Source of the requests and log lines: Consul's agent/local.
 */
import type { Access } from "../acl/access.ts";
import * as codes from "../domain/errors/codes.ts";
import { hasCode, isNamespaceFull } from "../domain/errors/match.ts";
import { agentTokenRemedy } from "../domain/joining/remedies.ts";
import { unreachable } from "../lib/assert.ts";
import { messageOf } from "../lib/errors.ts";
import type { LogFields } from "../lib/log.ts";
import { isTransient } from "../wire/rpc/error-text.ts";
import { catalogRegister } from "../wire/rpc/methods.ts";
import { RegisterRequest } from "../wire/structs/catalog.ts";
import type { NodeFacts } from "./catalog-comparison.ts";
import { DeniedRows, type DeniedRowsDeps } from "./denied-rows.ts";
import { deregisterRow } from "./deregister-row.ts";
import { NewInstances } from "./new-instances.ts";
import type { ConsulServerFallback } from "./consul-servers.ts";
import type { CheckRow, Row } from "./registry/local-state.ts";
import { checkTokens } from "./registry/registration-token.ts";
import {
  catchDenied,
  nodeAttempt,
  rowAttempts,
  tryTokens,
  type Attempt,
  type Denial,
} from "./sync-attempts.ts";
import {
  planSmallerWrites,
  planWrite,
  recordAnswer,
  type CatalogWrite,
  type CheckWrite,
  type Entry,
  type ServiceWrite,
} from "./sync-plan.ts";
import { selectRows, sendEach } from "./sync-rows.ts";

export interface SyncSenderDeps extends DeniedRowsDeps {
  /** A synced service may belong to a new namespace with the name of a deleted one, whose tokens are still cached. */
  readonly access?: Pick<Access, "expire" | "authorizer"> | undefined;
}

/** The sender's view of the `AntiEntropy` that runs it. */
interface Owner {
  readonly fallback: ConsulServerFallback;
  /** Returns the current facts, which a change replaces. */
  node(): NodeFacts;
  isHalted(): boolean;
}

/** `interrupted` means that a write failed for lack of a server. Refusals are only `incomplete`: they may never end. */
export type SendOutcome = "complete" | "incomplete" | "interrupted";

export class SyncSender {
  readonly newInstances: NewInstances;
  readonly #deps: SyncSenderDeps;
  readonly #owner: Owner;
  readonly #denied: DeniedRows;
  /** Rows that a size limit, a quota or the disks leave no room for. They wait for a change or a full sync. */
  #parked = new WeakSet<Row<unknown>>();
  /** IDs of the checks that unanswered service writes carry. */
  readonly #inFlight = new Set<string>();
  /** True if a write of the running `sendPending` failed for lack of a server. */
  #lacksServer = false;

  constructor(deps: SyncSenderDeps, owner: Owner) {
    this.#deps = deps;
    this.#owner = owner;
    this.#denied = new DeniedRows(deps);
    this.newInstances = new NewInstances(deps);
  }

  /** Makes the next `sendPending` offer the rows again that the servers had denied or had no room for. */
  retryRefused(): void {
    this.#parked = new WeakSet();
    this.#denied.retry();
  }

  /** Updates the node in the catalog. Logs nothing, and rejects for any failure but a denial. */
  async sendNode(): Promise<Denial> {
    const { updates, state, tokens } = this.#deps;
    const node = this.#owner.node();
    const request = this.#request({ Token: tokens.agent, SkipNodeUpdate: false });
    const denial = await catchDenied(() => updates.call(catalogRegister, request));
    if (node === this.#owner.node()) state.nodeInSync = true;
    return denial;
  }

  /** Sends all that is out of sync. Calls must not overlap. */
  async sendPending(): Promise<SendOutcome> {
    const { services, checks, nodeInSync } = this.#deps.state;
    this.#lacksServer = false;
    if (!nodeInSync && !(await this.#run(nodeAttempt, {}, () => this.sendNode()))) {
      return this.#outcome(false);
    }

    const isPending = (row: Row<unknown>): boolean => row.deleted || !(row.inSync || this.#parked.has(row));
    const isOfNode = (row: CheckRow): boolean => row.value?.ServiceID === "";
    const sendCheck = (id: string, row: CheckRow): Promise<boolean> =>
      this.#sendRow({ kind: "check", id, row });

    // Node checks go first, so that no service briefly looks healthy on a node in maintenance.
    const nodeChecks = selectRows(checks, (row) => isPending(row) && isOfNode(row));
    const hasNodeChecks = await sendEach(nodeChecks, sendCheck);
    // A check that changes from here on is left to the next pass, where its service's write may carry it.
    const otherChecks = selectRows(checks, (row) => isPending(row) && !isOfNode(row));
    for (const row of checks.values()) if (isPending(row)) this.newInstances.reconsider(row);
    const hasServices = await sendEach(selectRows(services, isPending), (id, row) =>
      this.#sendRow({ kind: "service", id, row }),
    );
    const hasOtherChecks = await sendEach(otherChecks, sendCheck);

    if (!(await this.#denied.report(() => this.#owner.isHalted()))) return "interrupted";
    return this.#outcome(hasNodeChecks && hasServices && hasOtherChecks);
  }

  #outcome(isAnswered: boolean): SendOutcome {
    if (this.#lacksServer) return "interrupted";
    return isAnswered ? "complete" : "incomplete";
  }

  #sendRow(target: Entry): Promise<boolean> {
    const { kind, id, row } = target;
    const { state, tokens } = this.#deps;
    const serviceId = kind === "service" ? id : state.ownerOf(id);
    return this.#run(rowAttempts[kind][row.deleted ? "remove" : "register"], { [kind]: id }, async () => {
      const clearing = row.deleted ? undefined : this.newInstances.clearanceOf(serviceId);
      const clearance = clearing && (await clearing);
      if (kind === "service" && clearance?.kind === "withheld") {
        row.inSync = true;
        row.syncError = clearance.denial.message;
        return clearance.denial;
      }

      const planned = planWrite({ state, tokens, clearance }, target, this.#inFlight);
      const carried = planned.form === "service" ? planned.checks : [];
      for (const check of carried) this.#inFlight.add(check.id);
      try {
        const { write, denial } = await this.#transmitWithinLimits(planned);
        if (write.form === "service" && denial === undefined) this.#expireTokens(write);
        if (denial === undefined && write.form !== "removal") this.newInstances.written(serviceId);
        if (write.form === "removal" && kind === "service") this.newInstances.removed(id);
        recordAnswer(state, { target, write, denial });
        return denial;
      } catch (error) {
        if (!row.deleted) this.#recordFailure(row, error);
        throw error;
      } finally {
        for (const check of carried) this.#inFlight.delete(check.id);
      }
    });
  }

  /** Returns the write that the servers have applied or denied: `write`, or a smaller one. */
  async #transmitWithinLimits(
    write: CatalogWrite,
    remaining?: readonly CatalogWrite[],
  ): Promise<{ readonly write: CatalogWrite; readonly denial: Denial }> {
    try {
      return { write, denial: await this.#transmit(write) };
    } catch (error) {
      if (!hasCode(error, codes.sizeExceeded)) throw error;
      const [next, ...rest] = remaining ?? planSmallerWrites(write, this.#owner.node().nodeName);
      if (next === undefined) throw error;
      return this.#transmitWithinLimits(next, rest);
    }
  }

  #transmit(write: CatalogWrite): Promise<Denial> {
    const { updates, tokens } = this.#deps;
    const { fallback } = this.#owner;
    switch (write.form) {
      case "service": {
        const values = write.checks.flatMap(({ row }) => row.value ?? []);
        const checks = values.length > 1 ? { Checks: values } : { Check: values[0] ?? null };
        const Service = write.entry.row.value ?? null;
        return catchDenied(() =>
          fallback.register(this.#request({ Token: write.token, Service, ...checks })),
        );
      }
      case "check":
        return tryTokens(checkTokens(this.#deps, write.entry.id, write.entry.row), (token) =>
          catchDenied(() => this.#registerCheck(write, token)),
        );
      case "removal": {
        const { kind, id, row } = write.entry;
        return catchDenied(() =>
          deregisterRow(updates, {
            node: this.#owner.node(),
            field: kind === "service" ? "ServiceID" : "CheckID",
            localId: id,
            removalToken: row.removalToken,
            cause: kind === "service" && row.value === undefined ? "unowned" : row.removalCause,
            agentToken: tokens.agent,
          }),
        );
      }
      default:
        return unreachable(write);
    }
  }

  #registerCheck(write: CheckWrite, Token: string): Promise<unknown> {
    const register = (withService: boolean): Promise<unknown> => {
      const Service = withService ? (this.#deps.state.service(write.serviceId) ?? null) : null;
      return this.#owner.fallback.register(
        this.#request({ Token, Check: write.entry.row.value ?? null, Service }),
      );
    };
    if (!write.withholdsService) return register(true);
    return register(false).catch((error: unknown) => {
      if (!hasCode(error, codes.unknownService, codes.missingService)) throw error;
      if (write.denial !== undefined) throw write.denial;
      return register(true);
    });
  }

  /** Skips the node update by default, because concurrent writes may commit in any order. */
  #request(content: Partial<RegisterRequest>): RegisterRequest {
    const node = this.#owner.node();
    return RegisterRequest.make({
      Datacenter: node.datacenter,
      ID: node.nodeId,
      Node: node.nodeName,
      Address: node.address,
      TaggedAddresses: node.taggedAddresses,
      NodeMeta: node.meta,
      Locality: node.locality ?? null,
      SkipNodeUpdate: true,
      ...content,
    });
  }

  #expireTokens({ entry, token }: ServiceWrite): void {
    const namespace = entry.row.value?.Namespace ?? "";
    if (namespace !== "") this.#deps.access?.expire?.(namespace, token);
  }

  #recordFailure(row: Row<unknown>, error: unknown): void {
    if (!isTransient(error)) row.syncError = messageOf(error);
    const lacksRoom = isNamespaceFull(error) || hasCode(error, codes.shortOfSpace, codes.sizeExceeded);
    if (lacksRoom) this.#parked.add(row);
  }

  /** Runs one write unless halted, and logs its result. Returns true if the servers applied or denied it. */
  async #run(attempt: Attempt, fields: LogFields, send: () => Promise<Denial>): Promise<boolean> {
    if (this.#owner.isHalted()) return false;
    const { log, metrics, node } = this.#deps;
    try {
      const denial = await send();
      if (denial === undefined) {
        log.info(attempt.done, fields);
        return true;
      }

      metrics.count(attempt.counter);
      const remedy = `Run ${agentTokenRemedy(node.nodeName, node.datacenter)}.`;
      const advice = attempt === nodeAttempt ? { suggested_action: remedy } : {};
      log.warn(attempt.blocked, { ...fields, error: denial.message, ...advice });
      return true;
    } catch (error) {
      if (isTransient(error)) this.#lacksServer = true;
      log.warn("Sync failed", { ...fields, wanted: attempt.done, error: messageOf(error) });
      return false;
    }
  }
}
