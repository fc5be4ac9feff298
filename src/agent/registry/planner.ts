/**
 * Validates definitions and turns them into rows. Has no side effects, so a command plans all its rows before it writes
 * any (A2).
 *
 * Source: Consul 1.16's agent (AddService, AddCheck). Errors are `RpcError`s, whose message clients see.
 */
import { localServiceId, localOwnerId } from "../../domain/local-ids.ts";
import { namespaceNameProblem, namespaceText } from "../../domain/namespaces.ts";
import { must } from "../../lib/assert.ts";
import { renderDuration } from "../../lib/duration.ts";
import { checkKind, isScript } from "../../wire/definitions/check-kinds.ts";
import { checkProblem } from "../../wire/definitions/check-rules.ts";
import type { CheckType } from "../../wire/definitions/check.ts";
import { isAnyAddress, localServiceProblem } from "../../wire/definitions/service-rules.ts";
import { upstreamPortConflict } from "../../wire/definitions/port-rules.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import { withTaggedAddresses } from "../service-rules.ts";
import type { AgentSettings } from "../settings.ts";
import { InvalidDefinitionError, UnknownServiceError } from "./errors.ts";
import { checkKey, serviceKey } from "./keys.ts";
import type { LocalState } from "./local-state.ts";
import { sidecarChecks, sidecarPort } from "./sidecar.ts";
import { withoutOmittedEmpties } from "../../wire/schema/omitted-empties.ts";
import { type QualifiedId, qualifiedId, splitQualifiedId } from "../../domain/qualified-name.ts";

/** Origin of a registration: a call of the HTTP API, a configuration file, or the data directory. */
export type Source = "api" | "config" | "disk";

/** A requested service. Its sidecar is a separate `WantedService`. */
export interface WantedService {
  readonly service: NodeService;
  readonly checks: readonly CheckType[];
  readonly token: string;
}

/** A standalone check definition. */
export interface WantedCheck {
  readonly check: HealthCheck;
  /** `undefined` for maintenance checks, which have no runner. */
  readonly type: CheckType | undefined;
  readonly token: string;
}

export interface ServicePlan {
  readonly service: NodeService;
  readonly token: string;
  readonly source: Source;
  readonly checks: readonly CheckPlan[];
}

export interface CheckPlan extends WantedCheck {
  readonly source: Source;
}

export interface PlannerDeps {
  readonly state: Pick<LocalState, "service" | "allServices">;
  readonly settings: AgentSettings;
}

/** Changes that a command makes besides the service that is being planned. */
interface OtherChanges {
  /** IDs of the services that it removes. */
  readonly leaving?: ReadonlySet<string>;
  /** Services that it adds with a fixed port, which no sidecar may be assigned. */
  readonly coming?: readonly NodeService[];
}

/** Plans the rows of one command. Each plan sees the services that were planned before it. */
export class Planner {
  readonly #deps: PlannerDeps;
  readonly #source: Source;
  readonly #leaving: ReadonlySet<string>;
  readonly #coming: readonly NodeService[];
  readonly #planned = new Map<string, NodeService>();

  constructor(deps: PlannerDeps, source: Source, { leaving = new Set(), coming = [] }: OtherChanges = {}) {
    this.#deps = deps;
    this.#source = source;
    this.#leaving = leaving;
    this.#coming = coming;
  }

  service(wanted: WantedService): ServicePlan {
    const { token } = wanted;
    const source = this.#source;
    // The catalog tells empty from absent, and the service's file does not. A restart would otherwise change the row.
    const service = withoutOmittedEmpties(NodeService, this.#completed(wanted.service));

    // The catalog would reject it on every sync.
    const address = isAnyAddress(service.Address) ? "Invalid service address" : undefined;
    const problem =
      address ??
      namespaceNameProblem(namespaceText(service.Namespace)) ??
      localServiceProblem(service) ??
      taggedAddressProblem(service);
    if (problem !== undefined) throw new RpcError(problem);
    // A persisted proxy with this mistake still loads.
    const conflict = source === "disk" ? undefined : upstreamPortConflict(service);
    if (conflict !== undefined) throw new InvalidDefinitionError(conflict);

    // The default checks of a persisted sidecar have files of their own.
    const types = source === "disk" ? wanted.checks : checksOrDefaults(service, wanted.checks);
    const ids = checkIdsOf(service.ID, types);
    const checks = types.map((type, at) => {
      this.#assertRunnable(type);
      return {
        check: serviceCheck(service, type, must(ids[at], "each check has an id")),
        type,
        token,
        source,
      };
    });

    this.#planned.set(localServiceId(service), service);
    return { service, token, source, checks };
  }

  /** Throws `UnknownServiceError` if the check's service does not exist or is being removed. */
  check(wanted: WantedCheck): CheckPlan {
    const { check, type } = wanted;
    if (check.CheckID === "") throw new RpcError("CheckID missing");
    if (type !== undefined) this.#assertRunnable(type);
    const plan = { ...wanted, source: this.#source };
    const id = localOwnerId(check);
    if (id === "") return plan;
    const owner = this.#planned.get(id) ?? (this.#leaving.has(id) ? undefined : this.#deps.state.service(id));
    if (owner === undefined) throw new UnknownServiceError(id);
    return { ...plan, check: { ...check, ServiceName: owner.Service, ServiceTags: owner.Tags } };
  }

  #completed(given: NodeService): NodeService {
    const Port = given.LocallyRegisteredAsSidecar && given.Port < 1 ? this.#freePort(given) : given.Port;
    return withTaggedAddresses({ ...given, Port, Weights: given.Weights ?? { Passing: 1, Warning: 1 } });
  }

  #freePort(sidecar: NodeService): number {
    const { state, settings } = this.#deps;
    const staying = state
      .allServices()
      .filter((one) => !this.#leaving.has(localServiceId(one)) && !this.#planned.has(localServiceId(one)));
    return sidecarPort(
      sidecar,
      [...staying, ...this.#planned.values(), ...this.#coming],
      settings.sidecarPorts,
    );
  }

  #assertRunnable(type: CheckType): void {
    const problem = checkProblem(type);
    if (problem !== undefined) throw new RpcError(`Check is not valid: ${problem}`);
    if (!isScript(type)) return;
    const { enableLocalScripts, enableRemoteScripts } = this.#deps.settings.checks;
    const fromConfig = this.#source === "config";
    if (fromConfig && !enableLocalScripts) {
      const keys = "'enable_script_checks' or 'enable_local_script_checks'";
      throw new RpcError(`Scripts are disabled on this agent; to enable, configure ${keys} to true`);
    }
    if (!fromConfig && !enableRemoteScripts) {
      const where = "on this agent from remote calls";
      throw new RpcError(
        `Scripts are disabled ${where}; to enable, configure 'enable_script_checks' to true`,
      );
    }
  }
}

/** Returns the catalog entry of a standalone check. Unlike a service's checks, it shows zero durations as "0s". */
export function standaloneCheck(type: CheckType, owner: QualifiedId): HealthCheck {
  const { Namespace: namespace, Name: serviceId } = splitQualifiedId(owner);
  return HealthCheck.make({
    ...describeCheck(type),
    ServiceID: serviceId,
    // A check of the node belongs to no namespace.
    ...(namespace !== "" && serviceId !== "" && { Namespace: namespace }),
    Interval: renderDuration(type.Interval),
    Timeout: renderDuration(type.Timeout),
  });
}

/** Returns the queue keys of services and of the checks that they define; the first service's comes first. */
export function keysOfServices(wanted: readonly WantedService[]): readonly string[] {
  return wanted.flatMap(({ service, checks }) => [
    serviceKey(localServiceId(service)),
    ...checkIdsOf(service.ID, checksOrDefaults(service, checks)).map((id) =>
      checkKey(qualifiedId(service.Namespace, id)),
    ),
  ]);
}

function checksOrDefaults(service: NodeService, checks: readonly CheckType[]): readonly CheckType[] {
  return service.LocallyRegisteredAsSidecar && checks.length === 0 ? sidecarChecks(service) : checks;
}

function checkIdsOf(serviceId: string, types: readonly CheckType[]): readonly string[] {
  return types.map(({ CheckID }, at) => {
    if (CheckID !== "") return CheckID;
    return types.length > 1 ? `service:${serviceId}:${at + 1}` : `service:${serviceId}`;
  });
}

function serviceCheck(service: NodeService, type: CheckType, checkId: string): HealthCheck {
  return HealthCheck.make({
    ...describeCheck(type),
    CheckID: checkId,
    Name: type.Name === "" ? `Service '${service.Service}' check` : type.Name,
    ServiceID: service.ID,
    ServiceName: service.Service,
    ServiceTags: service.Tags,
    ...(service.Namespace !== undefined && { Namespace: service.Namespace }),
  });
}

/** Returns the fields of a check's catalog entry that derive from its definition. */
function describeCheck(type: CheckType): Partial<HealthCheck> {
  return {
    CheckID: type.CheckID === "" ? type.Name : type.CheckID,
    Name: type.Name,
    Status: type.Status === "" ? "critical" : type.Status,
    Notes: type.Notes,
    Type: checkKind(type),
    Interval: type.Interval === 0 ? "" : renderDuration(type.Interval),
    Timeout: type.Timeout === 0 ? "" : renderDuration(type.Timeout),
  };
}

const ipv4 = /^(\d{1,3})(\.\d{1,3}){3}$/;
function taggedAddressProblem(service: NodeService): string | undefined {
  for (const [name, { Address }] of Object.entries(service.TaggedAddresses ?? {})) {
    const wantsV4 = name === "lan_ipv4" || name === "wan_ipv4";
    const wantsV6 = name === "lan_ipv6" || name === "wan_ipv6";
    if (wantsV4 && !ipv4.test(Address)) {
      return `Service tagged address "${name}" must be a valid ipv4 address`;
    }
    if (wantsV6 && !Address.includes(":")) {
      return `Service tagged address "${name}" must be a valid ipv6 address`;
    }
  }
  return undefined;
}
