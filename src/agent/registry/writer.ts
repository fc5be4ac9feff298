/**
 * The only writer of registrations: changes rows, runners and files together (A1).
 *
 * Every change is synchronous and takes a validated plan. It is called only within a command of the queue.
 */
import { isSameValue } from "../../lib/collections/same-value.ts";
import { dnsLabelWarning, isMalformedIp } from "../../wire/definitions/dns-label.ts";
import { localServiceId, localCheckId, localOwnerId } from "../../domain/local-ids.ts";
import { must } from "../../lib/assert.ts";
import { withoutUrlSecrets } from "../../lib/text/secret-text.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { ExposedChecks } from "../checks/exposed-checks.ts";
import { RunnerTable, type RunnerTableDeps, type StartCheck } from "../checks/runner-table.ts";
import { expiredText } from "../checks/ttl-runner.ts";
import type { AgentFiles, PersistedFile } from "../files.ts";
import type { CentralDefaults } from "./central-defaults.ts";
import { DefinitionFiles } from "./definition-files.ts";
import {
  PersistedCheck,
  PersistedService,
  type Persisted,
  type PersistedCheckState,
} from "./file-formats.ts";
import { checkKey, serviceKey } from "./keys.ts";
import type { CheckPlan, ServicePlan, Source } from "./planner.ts";
import { sidecarId } from "./sidecar.ts";
import type { Origin } from "./local-state.ts";
import { TtlFiles } from "./ttl-files.ts";
import { type QualifiedId, splitQualifiedId } from "../../domain/qualified-name.ts";
import type { AgentCause } from "../../domain/removal-causes.ts";

export interface WriterDeps extends RunnerTableDeps {
  readonly files: AgentFiles;
  readonly defaults: CentralDefaults;
}

export class Writer {
  readonly runners: RunnerTable;
  readonly exposed: ExposedChecks;
  readonly ttlFiles: TtlFiles;
  /** Damaged files of unknown checks, by the ID of the check that stands in for each. */
  readonly unidentified = new Map<string, PersistedFile>();
  readonly #deps: WriterDeps;
  readonly #files: DefinitionFiles;
  readonly #definitions = new Map<string, NodeService>();
  /** `deregister_critical_service_after` by check id. */
  readonly #reapAfterMs = new Map<string, number>();
  /** Wall-clock time of the latest registration, by the key of a service or check. */
  readonly #registeredAtMs = new Map<string, number>();
  /** Lower bound of new times in `#registeredAtMs`, as in a hybrid logical clock. */
  #earliestMs = 0;
  /** Changes of TTL files and damaged files that the current command waits for. */
  #otherChanges: Promise<void>[] = [];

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
    for (const { Service, RegisteredAt } of services) {
      if (Service === null) continue;
      this.#files.found({ kind: "services", id: localServiceId(Service), owner: "" });
      this.#registeredAtMs.set(serviceKey(localServiceId(Service)), RegisteredAt);
    }
    for (const { Check, RegisteredAt } of checks) {
      if (Check === null) continue;
      this.#files.found({ kind: "checks", id: localCheckId(Check), owner: localOwnerId(Check) });
      this.#registeredAtMs.set(checkKey(localCheckId(Check)), RegisteredAt);
    }
    for (const state of states) this.ttlFiles.found(state);
  }

  /** Ignores a time that the files cannot hold. */
  advanceTime(wallMs: number): void {
    if (Number.isSafeInteger(wallMs + 1)) this.#earliestMs = Math.max(this.#earliestMs, wallMs + 1);
  }

  isRegisteredAfter(key: string, wallMs: number): boolean {
    return (this.#registeredAtMs.get(key) ?? 0) > wallMs;
  }

  /** Records and returns the time of a registration. A restored one keeps the time of its file, if that has one. */
  #stamp(key: string, source: Source): number {
    const savedMs = source === "disk" ? this.#registeredAtMs.get(key) : undefined;
    const atMs = savedMs || Math.max(this.#earliestMs, Math.floor(this.#deps.clock.wallMs()));
    this.#registeredAtMs.set(key, atMs);
    return atMs;
  }

  /** Returns a service as registered. Its row may also have central defaults, and values from the catalog. */
  definitionOf(id: string): NodeService {
    return must(this.#definitions.get(id), "a registered service has a definition");
  }

  /**
   * Puts a service, without its checks. A configured one supersedes the file of the same id. `Tags` apply only to the
   * row, for a service whose tags the catalog has overridden.
   */
  putService({ service, token, source }: ServicePlan, Tags = service.Tags): void {
    const row = Tags === service.Tags ? service : { ...service, Tags };
    this.#warnIfUndiscoverable(service);
    this.#definitions.set(localServiceId(service), service);
    this.#deps.defaults.put(row, { token, fromConfig: source === "config" });
    this.#relabelChecks(row);
    const RegisteredAt = this.#stamp(serviceKey(localServiceId(service)), source);
    if (source === "config") this.removeServiceFile(localServiceId(service));
    if (source !== "api") return;
    const { LocallyRegisteredAsSidecar } = service;
    const text = PersistedService.json({
      Token: token,
      Service: service,
      Source: "remote",
      LocallyRegisteredAsSidecar,
      RegisteredAt,
    });
    this.#files.write({ kind: "services", id: localServiceId(service), owner: "" }, text);
  }

  /** Warns once for an instance, however often it registers. */
  #warnIfUndiscoverable(service: NodeService): void {
    const { Address: address } = service;
    const last = this.#definitions.get(localServiceId(service));
    if (last?.Address !== address && isMalformedIp(address)) {
      this.#deps.log.warn("Service address is not a valid IP address, so DNS serves it as a host name", {
        service: service.Service,
        address: withoutUrlSecrets(address),
      });
    }
    const warning = dnsLabelWarning(service.Service);
    if (warning !== undefined && last?.Service !== service.Service) {
      this.#deps.log.warn(`Service name ${warning}`, { service: service.Service });
    }
  }

  putCheck({ check: given, type, token, source, isDamaged }: CheckPlan & Pick<Origin, "isDamaged">): void {
    const { state, settings } = this.#deps;
    const [id, owner] = [localCheckId(given), localOwnerId(given)];
    const last = state.check(id);
    // A reload may move a configured check. `Configuration` finds duplicates within the files.
    const isMoved = source === "config" && state.checks.get(id)?.fromConfig === true;
    if (!isMoved) this.warnIfTakenOver(last, given);

    const { Status, Output } = last !== undefined && keepsResult(last, given) ? last : given;
    const check = { ...given, Node: settings.nodeName, Status, Output };
    state.putCheck(check, { token, fromConfig: source === "config", isDamaged });
    if (type === undefined) {
      this.#stopRunner(id);
      // Without a runner, this status is the check's only result.
      state.updateCheck(id, Status, Output);
    } else this.#startRunner({ checkId: id, type, token, isRequested: source === "api" });

    const isReplaced = last !== undefined && (last.Type !== given.Type || last.ServiceID !== given.ServiceID);
    if (isReplaced) this.ttlFiles.remove(id);
    // A registration starts the TTL as an update does. Damping may hold back the status of the last update.
    if (source === "api" && Status !== "critical") this.#saveTtl(id, this.ttlFiles.last(id) ?? check);
    if (last === undefined || isReplaced) this.#awaitTtlFile(id);

    this.identify(id, owner);
    const RegisteredAt = this.#stamp(checkKey(id), source);
    if (source === "config") this.removeCheckFile(id, owner);
    if (source !== "api") return;
    const text = PersistedCheck.json({
      Check: check,
      ChkType: type ?? null,
      Token: token,
      Source: "remote",
      RegisteredAt,
    });
    this.#files.write({ kind: "checks", id, owner }, text);
  }

  /** Removes the stand-in of a damaged file that belongs to this check. The file then follows the check. */
  identify(id: string, owner: string): void {
    for (const [standInId, file] of this.unidentified) {
      if (file.name?.matches(id) !== true) continue;
      this.#files.found({ kind: "checks", id, owner });
      this.unidentified.delete(standInId);
      this.removeCheck(standInId);
    }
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

  /** Removes a service with its checks and its sidecar. `token` is the caller's, if there is one. */
  removeService(serviceId: string, token?: string, cause?: AgentCause): void {
    const { state, defaults } = this.#deps;
    for (const id of this.withSidecar(serviceId)) {
      defaults.forget(id);
      this.#definitions.delete(id);
      this.#registeredAtMs.delete(serviceKey(id));
      state.removeService(id, token, cause);
      this.removeServiceFile(id);
      for (const check of state.checksOf(id, false)) this.removeCheck(localCheckId(check), token);
    }
  }

  removeCheck(id: string, token?: string): void {
    const { state } = this.#deps;
    this.removeCheckFile(id, state.ownerOf(id));
    const removal = this.unidentified.get(id)?.name?.remove();
    if (removal !== undefined) this.#otherChanges.push(removal);
    this.unidentified.delete(id);
    this.#registeredAtMs.delete(checkKey(id));
    this.#stopRunner(id);
    state.removeCheck(id, token);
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
  reportTtl(checkId: QualifiedId, status: string, output: string): void {
    const runner = this.runners.ttl(checkId);
    const { Name: CheckID } = splitQualifiedId(checkId);
    // Consul accepts updates after a TTL check was replaced by another kind. They must not override its probe.
    if (runner === undefined && this.runners.hadTtl(checkId)) return;
    if (runner === undefined) {
      throw new RpcError(`CheckID ${JSON.stringify(CheckID)} does not have associated TTL`);
    }
    this.#saveTtl(checkId, { Status: status, Output: runner.report(status, output) });
  }

  /** Persists a result for one TTL from now. Ignores other kinds of check. */
  #saveTtl(checkId: QualifiedId, { Status, Output }: Pick<HealthCheck, "Status" | "Output">): void {
    const runner = this.runners.ttl(checkId);
    if (runner === undefined) return;
    const { Namespace, Name: CheckID } = splitQualifiedId(checkId);
    const Expires = Math.floor((this.#deps.clock.wallMs() + runner.ttlMs) / 1000);
    this.ttlFiles.write({ CheckID, Namespace, Output, Status, Expires });
  }

  /** Resumes a TTL check with its remaining time. Removes the file of a check that no longer exists. */
  resumeTtl(saved: PersistedCheckState): void {
    const { Status, Output, Expires } = saved;
    const runner = this.runners.ttl(localCheckId(saved));
    const nowMs = this.#deps.clock.wallMs();
    if (runner === undefined) this.ttlFiles.remove(localCheckId(saved));
    // The expiry was rounded down to seconds, so allow the rest of that second.
    else if (nowMs / 1000 < Expires) runner.resume(Status, Output, (Expires + 1) * 1_000 - nowMs);
    else this.runners.resumeFailure(localCheckId(saved), expiredText(Output));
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
    const changes = [this.#files.commit(keys), ...this.#otherChanges];
    this.#otherChanges = [];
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
    if (pending !== undefined) this.#otherChanges.push(pending);
  }

  /** Updates the service's name and tags in its checks, which may have been registered separately. */
  #relabelChecks(service: NodeService): void {
    const { state } = this.#deps;
    const { Service: ServiceName, Tags: ServiceTags } = service;
    for (const [, { value, deleted, token, fromConfig, isDamaged }] of state.checkRowsOf(
      localServiceId(service),
    )) {
      if (value === undefined || deleted) continue;
      if (value.ServiceName !== ServiceName || !isSameValue(value.ServiceTags, ServiceTags)) {
        state.putCheck({ ...value, ServiceName, ServiceTags }, { token, fromConfig, isDamaged });
      }
    }
  }

  #stopRunner(checkId: string): void {
    this.exposed.stop(checkId);
    this.#reapAfterMs.delete(checkId);
  }

  #startRunner(wanted: StartCheck): void {
    const { settings, log } = this.#deps;
    const { checkId, type } = wanted;
    this.exposed.start(wanted);
    const afterMs = type.DeregisterCriticalServiceAfter / millisecondNs;
    const minMs = settings.checks.deregisterMinMs;
    if (afterMs > 0 && afterMs < minMs) {
      log.warn("check has deregister interval below minimum", { check: checkId });
    }
    if (afterMs > 0) this.#reapAfterMs.set(checkId, Math.max(afterMs, minMs));
    else this.#reapAfterMs.delete(checkId);
  }
}

/**
 * A re-registered check keeps its last result, so that its service does not flap. A healthy result is dropped if it
 * is another service's, or if no probe will confirm it.
 */
function keepsResult(last: HealthCheck, next: HealthCheck): boolean {
  if (last.Status === "critical") return true;
  const hasProbe = next.Type !== "ttl" && next.Type !== "maintenance";
  return last.ServiceID === next.ServiceID && (hasProbe || last.Type === next.Type);
}
