/** Applies the definitions of the configuration files, at the start and on a reload (A6). */
import { localServiceId, localCheckId } from "../../domain/local-ids.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { withErrorPrefix, ProconsulError } from "../../lib/errors.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { stringifyExact } from "../../lib/text/stringify-exact.ts";
import { CheckType } from "../../wire/definitions/check.ts";
import { checksOfDefinition, toNodeService } from "../../wire/definitions/node-service.ts";
import { NodeService, ServiceDefinition } from "../../wire/definitions/service.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import type { AgentDefinitions, AgentSettings } from "../settings.ts";
import { checkKey, configurationKey, serviceKey } from "./keys.ts";
import type { LocalState, Row } from "./local-state.ts";
import {
  keysOfServices,
  Planner,
  standaloneCheck,
  type CheckPlan,
  type ServicePlan,
  type WantedCheck,
  type WantedService,
} from "./planner.ts";
import { sidecarOf, withoutSidecar } from "./sidecar.ts";
import type { Writer } from "./writer.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";

export interface ConfigurationDeps {
  readonly state: LocalState;
  readonly settings: AgentSettings;
  readonly writer: Writer;
}

/** The configured definitions. `label` names one in messages. */
export interface Configured {
  readonly services: readonly (WantedService & { readonly label: string })[];
  readonly checks: readonly (WantedCheck & { readonly label: string })[];
}

/** Throws `RpcError` for an invalid sidecar. */
export function parseConfigured(definitions: AgentDefinitions): Configured {
  const services = definitions.services.flatMap((configured) => {
    const definition = ServiceDefinition.fromJson(plainJson(configured), "");
    const { Token: token, Name } = definition;
    const label = `service "${Name}"`;
    const parent = toNodeService(definition);
    const main = { service: withoutSidecar(parent), checks: checksOfDefinition(definition), token, label };
    const sidecar = labelled(label, () => sidecarOf(parent, token));
    return sidecar === undefined ? [main] : [main, { ...sidecar, label }];
  });
  const checks = definitions.checks.map((configured) => {
    const type = CheckType.fromJson(plainJson(configured), "");
    const check = standaloneCheck(
      type,
      qualifiedId(foldNamespace(configured.Namespace), configured.ServiceID ?? ""),
    );
    return { check, type, token: configured.Token ?? "", label: `check '${type.Name}'` };
  });
  return { services, checks };
}

/** Returns the keys of a reload in the command queue. */
export function keysOfConfigured({ services, checks }: Configured): readonly string[] {
  return [
    configurationKey,
    ...keysOfServices(services),
    ...checks.map(({ check }) => checkKey(localCheckId(check))),
  ];
}

export class Configuration {
  readonly #deps: ConfigurationDeps;
  /** Serialized form of each applied definition by key, to detect changes on reload. */
  #applied = new Map<string, string>();

  constructor(deps: ConfigurationDeps) {
    this.#deps = deps;
  }

  /**
   * Replaces the configured rows. An unchanged row is left alone: its check keeps running and nothing is synced, so
   * sessions bound to it survive. Throws `RpcError`, changing nothing, if a definition is invalid.
   *
   * `persisted`: the services that are restored next, unless a definition replaces them.
   */
  apply(configured: Configured, persisted: readonly NodeService[] = []): void {
    const { state, writer } = this.#deps;
    const leaving = this.#leaving(configured);
    const { services, checks } = this.#plan(configured, leaving, persisted);
    const applied = new Map<string, string>();
    const isNew = (key: string, text: string, row: Row<unknown> | undefined): boolean => {
      applied.set(key, text);
      return !isConfigured(row) || this.#applied.get(key) !== text;
    };
    for (const id of leaving) writer.removeService(id);
    for (const [id, row] of state.checks) if (isConfigured(row) && !checks.has(id)) writer.removeCheck(id);
    for (const [id, plan] of services) {
      if (isNew(serviceKey(id), serviceText(plan), state.services.get(id))) writer.putService(plan);
    }
    for (const [id, plan] of checks) {
      if (isNew(checkKey(id), checkText(plan), state.checks.get(id))) writer.putCheck(plan);
    }
    this.#applied = applied;
  }

  /** Makes the next reload apply a service's definition, even if that is unchanged. */
  invalidate(serviceId: string): void {
    this.#applied.delete(serviceKey(serviceId));
  }

  /** Returns the services that are no longer configured. One that was replaced over HTTP stays. */
  #leaving({ services }: Configured): ReadonlySet<string> {
    const { state, writer } = this.#deps;
    const wanted = new Set(services.map(({ service }) => localServiceId(service)));
    const gone = [...state.services].filter(([id, row]) => isConfigured(row) && !wanted.has(id));
    return new Set(gone.flatMap(([id]) => writer.withSidecar(id)));
  }

  /** Of two definitions with the same ID, the later wins. */
  #plan(
    configured: Configured,
    leaving: ReadonlySet<string>,
    persisted: readonly NodeService[],
  ): {
    readonly services: ReadonlyMap<string, ServicePlan>;
    readonly checks: ReadonlyMap<string, CheckPlan>;
  } {
    const all = [...persisted, ...configured.services.map(({ service }) => service)];
    const winners = new Map(all.map((service) => [localServiceId(service), service]));
    const coming = [...winners.values()].filter(({ Port }) => Port > 0);
    const planner = new Planner(this.#deps, "config", { leaving, coming });

    const services = configured.services.map((one) => labelled(one.label, () => planner.service(one)));
    const standaloneChecks = configured.checks.map((one) => labelled(one.label, () => planner.check(one)));
    const checks = new Map<string, CheckPlan>();
    for (const plan of [...services.flatMap((one) => one.checks), ...standaloneChecks]) {
      this.#deps.writer.warnIfTakenOver(checks.get(localCheckId(plan.check))?.check, plan.check);
      checks.set(localCheckId(plan.check), plan);
    }
    return {
      services: new Map(services.map((plan) => [localServiceId(plan.service), plan])),
      checks,
    };
  }
}

function serviceText({ service, token }: ServicePlan): string {
  return `${NodeService.json(service)} ${service.LocallyRegisteredAsSidecar} ${token}`;
}

function checkText({ check, type, token }: CheckPlan): string {
  return `${HealthCheck.json(check)} ${CheckType.json(type ?? CheckType.zero)} ${token}`;
}

function isConfigured(row: Row<unknown> | undefined): boolean {
  return row !== undefined && row.fromConfig && !row.deleted;
}

/** A definition as parsed JSON: unset fields are absent. */
function plainJson(value: object): JsonObject {
  return parseJsonText(stringifyExact(value)) as JsonObject;
}

/** Prefixes error messages with the definition's name. */
function labelled<T>(label: string, plan: () => T): T {
  return withErrorPrefix(`Failed to register ${label}`, { from: ProconsulError, to: RpcError }, plan);
}
