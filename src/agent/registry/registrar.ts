/**
 * Entry point of the registry: every change to this agent's services and checks is a command here.
 *
 * A command waits for its input, is applied in queue order, and is acknowledged once disk and catalog are updated.
 * Calls with a `token` are authorized when they are applied; "" stands for the current default token.
 * The rules are in docs/internals/registry.md.
 */
import type { Access } from "../../acl/access.ts";
import { allowAll, requirePermission, type Authorizer, isStranger } from "../../acl/authorizer.ts";
import {
  authorizeLocalCheck,
  demandCheckRegistration,
  authorizeLocalService,
} from "../../acl/local-registration.ts";
import { localServiceId, localCheckId, localOwnerId } from "../../domain/local-ids.ts";
import { withNamespace } from "../../domain/namespaces.ts";
import { messageOf } from "../../lib/errors.ts";
import type { CheckType } from "../../wire/definitions/check.ts";
import type { NodeService, ServiceDefinition } from "../../wire/definitions/service.ts";
import { UpdatedService, type ServiceUpdate } from "../../wire/definitions/service-update.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { AgentCache } from "../cache/cache.ts";
import type { AgentDefinitions } from "../settings.ts";
import type { MaintenanceOptions, ServiceOptions, Tenancy, Tenant, TtlReport } from "./call-options.ts";
import { CentralDefaults, type Prefetch } from "./central-defaults.ts";
import { AgentStoppedError, CommandQueue } from "./command-queue.ts";
import { Configuration, keysOfConfigured, parseConfigured } from "./configuration.ts";
import { identifyDamaged, restoreDamaged } from "./damaged-checks.ts";
import { NotRegisteredError, UnknownServiceError } from "./errors.ts";
import { readPersisted } from "./file-formats.ts";
import { checkKey, configurationKey, keysOfCheck, serviceKey, keyIn, orderingKeys } from "./keys.ts";
import { maintenanceCheck } from "./maintenance.ts";
import { keysOfServices, Planner, type ServicePlan } from "./planner.ts";
import {
  assertReportedStatus,
  parseCheckRequest,
  parseServiceRequest,
  type CheckRequest,
} from "./requests.ts";
import type { OwnTokens } from "./registration-token.ts";
import { awaitCatalog, type ReportWaitDeps } from "./report-wait.ts";
import { restore, type RestoreDeps } from "./restore.ts";
import { sidecarId } from "./sidecar.ts";
import { checkGrowth, checkRequestSize, warnOfLargeRows } from "./size-checks.ts";
import { Updater } from "./updater.ts";
import { Writer, type WriterDeps } from "./writer.ts";
import { Admission, growthOf } from "./admission.ts";
import { type LocalName, type QualifiedId, qualifiedId } from "../../domain/qualified-name.ts";
import type { ProxiedService } from "../checks/exposed-checks.ts";
import { DrainWatch } from "../checks/drain-watch.ts";

export interface RegistrarDeps extends ReportWaitDeps, Omit<WriterDeps, "defaults" | "userToken"> {
  /** `undefined` if ACLs are disabled. */
  readonly access: Access | undefined;
  readonly tokens: OwnTokens;
  readonly cache: Pick<AgentCache, "follow" | "get">;
}

export class Registrar {
  readonly drains: DrainWatch;
  readonly #deps: RegistrarDeps;
  readonly #queue = new CommandQueue();
  readonly #defaults: CentralDefaults;
  readonly #writer: Writer;
  readonly #configuration: Configuration;
  readonly #updater: Updater;
  /** Pending acknowledgements of TTL updates, by check ID. */
  readonly #reports = new Map<string, Promise<void>>();
  #reaper: Disposable | undefined;

  constructor(deps: RegistrarDeps) {
    const { settings, state, tokens } = deps;
    this.#deps = deps;
    this.#defaults = new CentralDefaults({
      ...deps,
      isOn: settings.centralServiceConfig,
      submit: (change) => this.#background("failed to merge central defaults", change),
    });
    const drains = new DrainWatch({ ...deps, node: settings.nodeName, token: () => tokens.agent });
    this.drains = drains;
    this.#writer = new Writer({ ...deps, drains, defaults: this.#defaults, userToken: () => tokens.user });
    this.#configuration = new Configuration({ state, settings, writer: this.#writer });
    this.#updater = new Updater({ ...deps, writer: this.#writer, configuration: this.#configuration });
  }

  /** Loads the configured and the persisted definitions, ahead of all other commands. Rejects with `RpcError`. */
  async start(): Promise<void> {
    const { files, log, settings } = this.#deps;
    const writer = this.#writer;
    const configured = parseConfigured(settings.definitions);
    await this.#queue.submitBarrier({
      input: readPersisted(files, log),
      apply: (persisted) => {
        writer.found(persisted);
        const saved = persisted.services.flatMap(({ Service }) => Service ?? []);
        this.#configuration.apply(configured, saved);
        restore(this.#restoreDeps(), persisted);
        restoreDamaged(this.#restoreDeps(), persisted.damaged);
        warnOfLargeRows(this.#deps);
        // Only superseded files are removed here. That is retried, and the agent can run meanwhile.
        writer.commit([configurationKey]).catch((error: unknown) => {
          log.warn("failed to remove superseded registrations", { error: messageOf(error) });
        });
        this.#scheduleReaper();
      },
    });
  }

  /**
   * Completes the start with the catalog's checks of this node (A10) and the proxies' central defaults, before the
   * first sync overwrites them.
   */
  resume(checks: readonly HealthCheck[], held: readonly HealthCheck[]): Promise<void> {
    this.#background("failed to resume the checks", () => {
      identifyDamaged(this.#restoreDeps(), checks);
      this.#writer.runners.resume(held);
    });
    return this.#defaults.fetchMissing();
  }

  #restoreDeps(): RestoreDeps {
    const { state, log } = this.#deps;
    const planner = new Planner(this.#deps, "disk");
    return { state, log, planner, writer: this.#writer };
  }

  /** Restarts the queries that use the agent's tokens. */
  tokensChanged(): void {
    this.#background("failed to apply the changed tokens", () => {
      this.#writer.runners.userTokenChanged();
      this.#defaults.tokenChanged();
      this.#deps.state.userTokenChanged();
    });
  }

  /** Resolves when the startup checks have a result. Returns `undefined` if there are none to wait for. */
  firstResults(): Promise<void> | undefined {
    return this.#writer.runners.started();
  }

  /** Pauses interval checks while the listeners are closed: one that calls this agent would fail. */
  pauseProbes(): Disposable {
    return this.#writer.runners.pauseProbes();
  }

  /** Stops the checks and rejects further commands. Resolves when all file writes have ended. */
  stop(): Promise<void> {
    this.#queue.close();
    this.drains.close();
    this.#reaper?.[Symbol.dispose]();
    return this.#writer.close();
  }

  /** Returns runner counts for the agent's statistics. */
  counts(): { readonly monitors: number; readonly ttls: number } {
    const { runners } = this.#writer;
    return { monitors: runners.count("script"), ttls: runners.count("ttl") };
  }

  /** Returns the service's checks that a proxy must expose. The array keeps its identity while they are unchanged. */
  exposedChecks(proxied: ProxiedService): readonly CheckType[] {
    return this.#writer.exposed.of(proxied);
  }

  unmergedProxy(id: string): NodeService | undefined {
    return this.#defaults.unmerged(id);
  }

  /**
   * Replaces the configured definitions and runs `applied` in the same tick. Does not wait for the catalog. Rejects
   * with `RpcError`, changing nothing, if a definition is invalid.
   */
  async reload(definitions: AgentDefinitions, applied: () => void): Promise<void> {
    const configured = parseConfigured(definitions);
    const keys = keysOfConfigured(configured);
    const { saved } = await this.#queue.submit({
      keys: orderingKeys(keys),
      input: undefined,
      apply: () => {
        this.#configuration.apply(configured);
        warnOfLargeRows(this.#deps);
        applied();
        return { saved: this.#writer.commit(keys) };
      },
    });
    await saved;
  }

  /** Registers a service with its checks and its sidecar: all of them, or none. */
  async registerService(definition: ServiceDefinition, options: ServiceOptions): Promise<void> {
    const given = parseServiceRequest(definition, options.token);
    checkRequestSize(this.#deps, given);
    const admission = new Admission(this.#deps.state);
    const prefetches: Prefetch[] = [];

    // A sidecar may have a token of its own.
    const input = Promise.all(
      given.map(async (one) => ({ ...one, authorizer: await this.#authorizerFor(one.token) })),
    ).then(async (resolved) => {
      const namespace = options.namespace ?? resolved[0]?.authorizer.tokenNamespace ?? "";
      const callers = resolved.map((one) => ({ ...one, service: withNamespace(one.service, namespace) }));
      if (namespace !== "") await options.requireQuota?.(growthOf(this.#deps.state, namespace, callers));

      for (const { service, token, authorizer } of callers) {
        const isAllowed = authorizer.in(service.Namespace ?? "").may("service:write", service.Service);
        const prefetch = isAllowed ? this.#defaults.prefetch(service, token) : undefined;
        if (prefetch !== undefined) prefetches.push(prefetch);
      }
      for (const { ready } of prefetches) await ready;
      return { callers, namespace };
    });

    try {
      await this.#change(keysOfServices(given), input, ({ callers, namespace }) => {
        for (const { service, authorizer } of callers) authorizeLocalService(this.#deps, authorizer, service);
        const planner = new Planner(this.#deps, "api");
        const plans = callers.map((one) => planner.service(one));
        // A check replaces the one with its ID, which may belong to another service or to the node.
        for (const [at, { authorizer }] of callers.entries()) {
          for (const { check } of plans[at]?.checks ?? []) {
            demandCheckRegistration(this.#deps, authorizer, check);
          }
        }

        const checks = plans.flatMap((plan) => plan.checks.map(({ check }) => check));
        checkGrowth(this.#deps, { namespace, services: plans.map(({ service }) => service), checks });
        for (const plan of plans) admission.addService(plan);
        this.#putServices(plans, options.replaceExistingChecks);
      });
      await admission.confirm(this);
    } finally {
      for (const prefetch of prefetches) prefetch[Symbol.dispose]();
    }
  }

  /** Changes tags, metadata or weights. The token only authorizes the call. Rejects with `NotRegisteredError`. */
  async updateService(
    serviceId: LocalName,
    update: ServiceUpdate,
    { token, namespace }: Pick<ServiceOptions, "token" | "namespace">,
  ): Promise<UpdatedService> {
    const input = Promise.resolve(this.#tenantOf(token, namespace)).then((tenant) =>
      this.#updater.prepare(qualifiedId(tenant.namespace, serviceId), tenant),
    );
    let updated = UpdatedService.zero;
    await this.#change(keysWithSidecar(serviceId), input, (prepared) => {
      this.#demandService(prepared.authorizer, prepared.id);
      updated = this.#updater.apply(update, prepared);
    });
    return { ...updated, SyncError: this.#updater.syncErrorOf((await input).id) };
  }

  async registerCheck(request: CheckRequest & Tenancy): Promise<void> {
    const given = parseCheckRequest(request);
    const { CheckID, ServiceID } = given.check;

    const admit = (tenant: Tenant): Tenant | Promise<Tenant> => {
      const { namespace } = tenant;
      if (namespace === "" || request.requireQuota === undefined) return tenant;
      const Checks = Number(this.#deps.state.check(qualifiedId(namespace, CheckID)) === undefined);
      return request.requireQuota({ namespace, Instances: 0, Checks }).then(() => tenant);
    };
    const input = whenResolved(
      this.#tenantOf(request.token, ServiceID === "" ? "" : request.namespace),
      admit,
    );

    const admission = new Admission(this.#deps.state);
    await this.#change(keysOfCheck(CheckID, ServiceID), input, ({ authorizer, namespace }) => {
      const wanted = { ...given, check: withNamespace(given.check, namespace) };
      const owner = localOwnerId(wanted.check);
      const service = this.#deps.state.service(owner);
      if (owner !== "" && isStranger(authorizer, namespace)) throw new UnknownServiceError(owner);
      // The planner rejects a check whose service does not exist.
      if (owner === "" || service !== undefined) {
        demandCheckRegistration(this.#deps, authorizer, {
          ...wanted.check,
          ServiceName: service?.Service ?? "",
        });
      }

      const plan = new Planner(this.#deps, "api").check(wanted);
      checkGrowth(this.#deps, { namespace, checks: [plan.check] });
      admission.addCheck(plan);
      this.#writer.putCheck(plan);
    });
    await admission.confirm(this);
  }

  /** Removes a service with its checks and its sidecar. Rejects with `NotRegisteredError`. */
  async deregisterService(serviceId: LocalName, token: string, named?: string): Promise<void> {
    await this.#change(
      keysWithSidecar(serviceId),
      this.#tenantOf(token, named),
      ({ authorizer, namespace }) => {
        const id = qualifiedId(namespace, serviceId);
        this.#demandService(authorizer, id);
        this.#writer.removeService(id, token);
      },
    );
  }

  /** Rejects with `NotRegisteredError`. */
  async deregisterCheck(checkId: LocalName, token: string, named?: string): Promise<void> {
    await this.#change([checkKey(checkId)], this.#tenantOf(token, named), ({ authorizer, namespace }) => {
      const id = this.#findCheck(namespace, checkId);
      authorizeLocalCheck(this.#deps, authorizer, this.#registeredCheck(authorizer, id));
      this.#writer.removeCheck(id, token);
    });
  }

  /** Dates all further registrations after `wallMs`, a time of another host's clock. */
  advanceTime(wallMs: number): void {
    this.#writer.advanceTime(wallMs);
  }

  /** Removes a service if it was registered by `untilMs`, without an ACL check. */
  removeService(id: string, untilMs = Infinity): Promise<void> {
    return this.#change(keysWithSidecar(id), undefined, () => {
      if (!this.#writer.isRegisteredAfter(serviceKey(id), untilMs)) this.#writer.removeService(id);
    });
  }

  /** Removes a check if it was registered by `untilMs`, without an ACL check. */
  removeCheck(id: string, untilMs = Infinity): Promise<void> {
    return this.#change([checkKey(id)], undefined, () => {
      if (!this.#writer.isRegisteredAfter(checkKey(id), untilMs)) this.#writer.removeCheck(id);
    });
  }

  async setNodeMaintenance(options: MaintenanceOptions): Promise<void> {
    const check = maintenanceCheck("", options.reason);
    await this.#change(
      [checkKey(localCheckId(check))],
      this.#tenantOf(options.token, ""),
      ({ authorizer }) => {
        requirePermission(authorizer, "node:write", this.#deps.settings.nodeName);
        this.#setMaintenance(check, options);
      },
    );
  }

  /** Rejects with `NotRegisteredError`. */
  async setServiceMaintenance(serviceId: string, options: MaintenanceOptions): Promise<void> {
    const admission = new Admission(this.#deps.state);
    const keys = keysOfCheck(maintenanceCheck(serviceId, "").CheckID, serviceId);
    await this.#change(
      keys,
      this.#tenantOf(options.token, options.namespace),
      ({ authorizer, namespace }) => {
        const id = qualifiedId(namespace, serviceId);
        const check = maintenanceCheck(id, options.reason);
        this.#demandService(authorizer, id);
        // Only an older server counts maintenance against a quota.
        if (options.enable) admission.addCheck({ check });
        this.#setMaintenance(check, options);
      },
    );
    await admission.confirm(this);
  }

  /**
   * Applies a TTL update (A7). Returns `undefined` if it is acknowledged synchronously, a fast path for hundreds of
   * thousands of renewals per second. Throws or rejects, with `NotRegisteredError` for an unknown check.
   */
  reportTtl(checkId: LocalName, report: TtlReport): Promise<void> | undefined {
    assertReportedStatus(report.status);
    const authorizer = this.#authorizerFor(report.token);
    if (this.#queue.isIdle && !(authorizer instanceof Promise)) {
      return this.#report(checkId, report, authorizer);
    }
    return this.#submitReport(checkId, report, authorizer);
  }

  async #submitReport(
    checkId: LocalName,
    report: TtlReport,
    input: Authorizer | Promise<Authorizer>,
  ): Promise<void> {
    const { acknowledged } = await this.#queue.submit({
      keys: [checkKey(checkId)],
      input,
      apply: (authorizer: Authorizer) => ({ acknowledged: this.#report(checkId, report, authorizer) }),
    });
    await acknowledged;
  }

  #report(
    id: LocalName,
    { status, output, namespace }: TtlReport,
    authorizer: Authorizer,
  ): Promise<void> | undefined {
    const checkId = this.#findCheck(namespace ?? authorizer.tokenNamespace, id);
    const before = this.#registeredCheck(authorizer, checkId);
    if (!authorizer.isUnlimited) authorizeLocalCheck(this.#deps, authorizer, before);
    this.#writer.reportTtl(checkId, status, output);
    const after = this.#deps.state.checks.get(checkId);
    if (after?.value !== before && after?.deferred === undefined) this.#awaitReport(checkId);
    return this.#reports.get(checkId);
  }

  /** Runs a command, and waits for disk and catalog (A3). */
  async #change<Input extends Pick<Tenant, "namespace"> | undefined>(
    keys: readonly string[],
    input: Input | Promise<Input>,
    change: (input: Input) => void,
  ): Promise<void> {
    const apply = (given: Input): { readonly acknowledged: Promise<unknown> } => {
      const files = given?.namespace ? keys.map((key) => keyIn(given.namespace, key)) : keys;
      try {
        change(given);
      } catch (error) {
        if (!(error instanceof NotRegisteredError)) throw error;
        // "Not registered" acknowledges an earlier removal, so that must be on disk first.
        return { acknowledged: this.#writer.commit(files).then(() => Promise.reject(error)) };
      }
      return { acknowledged: Promise.all([this.#writer.commit(files), this.#deps.caughtUp()]) };
    };
    const { acknowledged } = await this.#queue.submit({ keys: orderingKeys(keys), input, apply });
    await acknowledged;
  }

  /** Runs a command that has no caller, and logs its failure. After the stop it is dropped. */
  #background(failure: string, change: () => void): void {
    this.#change([], undefined, change).catch((error: unknown) => {
      if (!(error instanceof AgentStoppedError)) this.#deps.log.error(failure, { error: messageOf(error) });
    });
  }

  #putServices(plans: readonly ServicePlan[], replaceExistingChecks: boolean): void {
    for (const plan of plans) {
      this.#writer.putService(plan);
      for (const check of plan.checks) this.#writer.putCheck(check);
      if (!replaceExistingChecks) continue;
      // Maintenance mode belongs to the operator, not to the definition.
      const retained = [maintenanceCheck(plan.service.ID, ""), ...plan.checks.map(({ check }) => check)];
      const retainedIds = new Set(retained.map(({ CheckID }) => CheckID));
      for (const one of this.#deps.state.checksOf(localServiceId(plan.service), false)) {
        if (!retainedIds.has(one.CheckID)) this.#writer.removeCheck(localCheckId(one));
      }
    }
  }

  #setMaintenance(check: HealthCheck, { enable, token }: MaintenanceOptions): void {
    // Another service may have taken the id before this one was registered.
    const isEnabled = this.#deps.state.check(localCheckId(check))?.ServiceID === check.ServiceID;
    if (enable === isEnabled) return;
    if (!enable) this.#writer.removeCheck(localCheckId(check), token || this.#deps.tokens.user);
    else {
      this.#writer.putCheck(new Planner(this.#deps, "api").check({ check, type: undefined, token }));
    }
  }

  #awaitReport(checkId: QualifiedId): void {
    const synced = awaitCatalog(this.#deps, this.#writer.runners.ttl(checkId)?.ttlMs ?? 0);
    const arrived = Promise.all([this.#writer.ttlFiles.pending(checkId), synced]);
    const acknowledged: Promise<void> = arrived.then(() => {
      if (this.#reports.get(checkId) === acknowledged) this.#reports.delete(checkId);
    });
    this.#reports.set(checkId, acknowledged);
  }

  #scheduleReaper(): void {
    const { clock, settings, log } = this.#deps;
    this.#reaper = clock.after(settings.checks.reapIntervalMs, () => {
      this.#scheduleReaper();
      this.#background("failed to reap", () => {
        for (const id of this.#writer.overdueServices()) {
          log.info("deregistering a service whose health has been critical for too long", { service: id });
          this.#writer.removeService(id, undefined, "critical");
        }
      });
    });
  }

  #authorizerFor(given: string): Authorizer | Promise<Authorizer> {
    const { access, tokens } = this.#deps;
    const token = given || tokens.user;
    return access === undefined ? allowAll : (access.authorizerNow(token) ?? access.authorizer(token));
  }

  #tenantOf(token: string, named: string | undefined): Tenant | Promise<Tenant> {
    return whenResolved(this.#authorizerFor(token), (authorizer) => ({
      authorizer,
      namespace: named ?? authorizer.tokenNamespace,
    }));
  }

  /** Returns the local ID of a check in the namespace, or else of the node's check with that ID. */
  #findCheck(namespace: string, id: LocalName): string {
    const { state } = this.#deps;
    const own = qualifiedId(namespace, id);
    const shared = qualifiedId("", id);
    return own !== shared && state.check(own) === undefined && state.check(shared)?.ServiceID === ""
      ? shared
      : own;
  }

  #demandService(authorizer: Authorizer, id: string): void {
    const service = this.#deps.state.service(id);
    if (service === undefined || isStranger(authorizer, service.Namespace ?? "")) {
      throw new NotRegisteredError("service", id);
    }
    requirePermission(authorizer.in(service.Namespace ?? ""), "service:write", service.Service);
  }

  #registeredCheck(authorizer: Authorizer, id: string): HealthCheck {
    const check = this.#deps.state.check(id);
    if (check === undefined || (check.ServiceID !== "" && isStranger(authorizer, check.Namespace ?? ""))) {
      throw new NotRegisteredError("check", id);
    }
    return check;
  }
}

function keysWithSidecar(serviceId: string): readonly string[] {
  return [serviceKey(serviceId), serviceKey(sidecarId(serviceId))];
}

/** Like `then`, but synchronous for a value that is ready. */
function whenResolved<T, R>(value: T | Promise<T>, next: (ready: T) => R | Promise<R>): R | Promise<R> {
  return value instanceof Promise ? value.then(next) : next(value);
}
