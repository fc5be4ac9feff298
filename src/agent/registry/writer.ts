/**
 * The only writer of registrations: changes rows, runners and files together (A1).
 *
 * Every change is synchronous and takes a validated plan. It is called only within a command of the queue.
 */
import { localServiceId, localCheckId, localOwnerId } from "../../domain/local-ids.ts";
import { splitQualifiedId } from "../../domain/namespaces.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { CheckType } from "../../wire/definitions/check.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { ExposedChecks } from "../checks/exposed-checks.ts";
import { RunnerTable, type RunnerTableDeps } from "../checks/runner-table.ts";
import type { AgentFiles } from "../files.ts";
import type { CentralDefaults } from "./central-defaults.ts";
import { DefinitionFiles } from "./definition-files.ts";
import {
  PersistedCheck,
  PersistedService,
  type Persisted,
  type PersistedCheckState,
} from "./file-formats.ts";
import type { CheckPlan, ServicePlan } from "./planner.ts";
import { sidecarId } from "./sidecar.ts";
import { TtlFiles } from "./ttl-files.ts";

export interface WriterDeps extends RunnerTableDeps {
  readonly files: AgentFiles;
  readonly defaults: CentralDefaults;
  readonly userToken: () => string;
}

export class Writer {
  readonly runners: RunnerTable;
  readonly exposed: ExposedChecks;
  readonly ttlFiles: TtlFiles;
  readonly #deps: WriterDeps;
  readonly #files: DefinitionFiles;
  /** `deregister_critical_service_after` by check id. */
  readonly #reapAfterMs = new Map<string, number>();
  /** Changes of TTL files that the current command waits for. */
  #ttlChanges: Promise<void>[] = [];

  constructor(deps: WriterDeps) {
    const { state, log, settings } = deps;
    this.#deps = deps;
    this.runners = new RunnerTable(deps);
    this.exposed = new ExposedChecks({ state, log, runners: this.runners, ports: settings.exposedPorts });
    this.#files = new DefinitionFiles(deps);
    this.ttlFiles = new TtlFiles(deps.files, log);
  }

  /** Records the files that exist at startup. */
  found({ services, checks, states }: Persisted): void {
    for (const { Service } of services) {
      if (Service !== null) this.#files.found({ kind: "services", id: localServiceId(Service), owner: "" });
    }
    for (const { Check } of checks) {
      if (Check !== null)
        this.#files.found({ kind: "checks", id: localCheckId(Check), owner: localOwnerId(Check) });
    }
    for (const state of states) this.ttlFiles.found(state);
  }

  /** Puts a service, without its checks. A configured one supersedes the file of the same id. */
  putService({ service, token, source }: ServicePlan): void {
    this.#deps.defaults.put(service, { token, fromConfig: source === "config" });
    if (source === "config") this.removeServiceFile(localServiceId(service));
    if (source !== "api") return;
    const { LocallyRegisteredAsSidecar } = service;
    const text = PersistedService.json({
      Token: token,
      Service: service,
      Source: "remote",
      LocallyRegisteredAsSidecar,
    });
    this.#files.write({ kind: "services", id: localServiceId(service), owner: "" }, text);
  }

  /** A re-registered check keeps its last result, so that its service does not flap. */
  putCheck({ check: given, type, token, source }: CheckPlan): void {
    const { state, settings } = this.#deps;
    const [id, owner] = [localCheckId(given), localOwnerId(given)];
    const last = state.check(id);
    // A reload may move a configured check. `Configuration` finds duplicates within the files.
    const isMoved = source === "config" && state.checks.get(id)?.fromConfig === true;
    if (!isMoved) this.warnIfTakenOver(last, given);
    const { Status, Output } = last ?? given;
    const check = { ...given, Node: settings.nodeName, Status, Output };
    state.putCheck(check, { token, fromConfig: source === "config" });
    if (type !== undefined) this.#startRunner(id, type, token);
    if (last === undefined) this.#awaitTtlFile(id);
    if (source === "config") this.removeCheckFile(id, owner);
    if (source !== "api") return;
    const text = PersistedCheck.json({ Check: check, ChkType: type ?? null, Token: token, Source: "remote" });
    this.#files.write({ kind: "checks", id, owner }, text);
  }

  /** Warns if `check` replaces a check of another service, which may then look healthy without it. */
  warnIfTakenOver(replaced: HealthCheck | undefined, check: HealthCheck): void {
    if (replaced === undefined || replaced.ServiceID === check.ServiceID) return;
    this.#deps.log.warn("check ID is used twice: its previous owner is no longer monitored by this check", {
      check: localCheckId(check),
      previous_owner: replaced.ServiceID || "(node)",
      new_owner: check.ServiceID || "(node)",
    });
  }

  /** Returns the ids that `removeService` removes: the given one, and that of the sidecar registered with it. */
  withSidecar(id: string): readonly string[] {
    const sidecar = this.#deps.state.service(sidecarId(id));
    return sidecar?.LocallyRegisteredAsSidecar === true ? [id, sidecarId(id)] : [id];
  }

  /** Removes a service with its checks and its sidecar. */
  removeService(serviceId: string): void {
    const { state, defaults } = this.#deps;
    for (const id of this.withSidecar(serviceId)) {
      defaults.forget(id);
      state.removeService(id);
      this.removeServiceFile(id);
      for (const check of state.checksOf(id, false)) this.removeCheck(localCheckId(check));
    }
  }

  removeCheck(id: string): void {
    const { state } = this.#deps;
    this.removeCheckFile(id, state.ownerOf(id));
    this.exposed.stop(id);
    this.#reapAfterMs.delete(id);
    state.removeCheck(id);
    this.ttlFiles.remove(id);
    this.#awaitTtlFile(id);
  }

  removeServiceFile(id: string): void {
    this.#files.remove({ kind: "services", id, owner: "" });
  }

  removeCheckFile(id: string, owner: string): void {
    this.#files.remove({ kind: "checks", id, owner });
  }

  /** Applies a TTL update. Throws `RpcError`, changing nothing, for another kind of check. */
  reportTtl(checkId: string, status: string, output: string): void {
    const runner = this.runners.ttl(checkId);
    const { namespace: Namespace, id: CheckID } = splitQualifiedId(checkId);
    if (runner === undefined)
      throw new RpcError(`CheckID ${JSON.stringify(CheckID)} does not have associated TTL`);
    const storedOutput = runner.report(status, output);
    const Expires = Math.floor((this.#deps.clock.wallMs() + runner.ttlMs) / 1000);
    this.ttlFiles.write({ CheckID, Namespace, Output: storedOutput, Status: status, Expires });
  }

  /** Resumes a TTL check with its remaining time. Removes the file of a check that no longer exists. */
  resumeTtl(saved: PersistedCheckState): void {
    const { Status, Output, Expires } = saved;
    const runner = this.runners.ttl(localCheckId(saved));
    const nowMs = this.#deps.clock.wallMs();
    if (runner === undefined) this.ttlFiles.remove(localCheckId(saved));
    // The expiry was rounded down to seconds, so allow the rest of that second.
    else if (nowMs / 1000 < Expires) runner.resume(Status, Output, (Expires + 1) * 1_000 - nowMs);
  }

  /** Returns the services with a check that has been critical beyond `deregister_critical_service_after`. */
  overdueServices(): ReadonlySet<string> {
    const { state, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    const overdue = new Set<string>();
    for (const [checkId, afterMs] of this.#reapAfterMs) {
      const row = state.checks.get(checkId);
      const serviceId = state.ownerOf(checkId);
      const sinceMs = this.runners.damped.criticalSinceMs(checkId, row?.criticalSinceMs);
      if (serviceId !== "" && nowMs - (sinceMs ?? nowMs) > afterMs) overdue.add(serviceId);
    }
    return overdue;
  }

  /** Ends a command. Resolves when the files under `keys` match memory. Rejects with the disk's error. */
  commit(keys: readonly string[]): Promise<unknown> {
    const changes = [this.#files.commit(keys), ...this.#ttlChanges];
    this.#ttlChanges = [];
    return Promise.all(changes);
  }

  /** Stops the checks. Resolves when all file writes have ended. */
  async close(): Promise<void> {
    this.exposed[Symbol.dispose]();
    this.runners.stopAll();
    await Promise.all([this.#files.close(), this.ttlFiles.flush()]);
    await this.#deps.files.close();
  }

  /** A removed check's state must be deleted before the acknowledgement, or a new check would inherit it. */
  #awaitTtlFile(checkId: string): void {
    const pending = this.ttlFiles.pending(checkId);
    if (pending !== undefined) this.#ttlChanges.push(pending);
  }

  #startRunner(checkId: string, type: CheckType, token: string): void {
    const { settings, log, userToken } = this.#deps;
    this.exposed.start({ checkId, type, token: token === "" ? userToken() : token });
    const afterMs = type.DeregisterCriticalServiceAfter / millisecondNs;
    const minMs = settings.checks.deregisterMinMs;
    if (afterMs > 0 && afterMs < minMs)
      log.warn("check has deregister interval below minimum", { check: checkId });
    if (afterMs > 0) this.#reapAfterMs.set(checkId, Math.max(afterMs, minMs));
    else this.#reapAfterMs.delete(checkId);
  }
}
