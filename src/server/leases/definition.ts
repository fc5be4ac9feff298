/** Validates a lease registration, and converts it to catalog rows. Throws `RpcError`. */
import * as codes from "../../domain/errors/codes.ts";
import { renderDuration, secondNs } from "../../lib/duration.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { metaProblem, serviceMetaProblem } from "../../domain/metadata-rules.ts";
import { consulService } from "../../domain/well-known-names.ts";
import { foldName } from "../../state/store/fold-name.ts";
import { checkKind } from "../../wire/definitions/check-kinds.ts";
import { checkProblem, checkStatuses } from "../../wire/definitions/check-rules.ts";
import { HealthCheckDefinition, type CheckType } from "../../wire/definitions/check.ts";
import { inputProblem } from "../../wire/definitions/input-rules.ts";
import { checksOfDefinition, toNodeService } from "../../wire/definitions/node-service.ts";
import { isAnyAddress, serviceProblem, weightsProblem } from "../../wire/definitions/service-rules.ts";
import { applyUpdate, updateProblem, type ServiceUpdate } from "../../wire/definitions/service-update.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { externalNodeMeta, leaseCheckId, leaseCheckType, leasedNodeMeta } from "../../wire/external/marks.ts";
import { probeOf } from "../../wire/external/probe.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import type { LeaseHealth, LeaseRegistration } from "../../wire/leases/structs.ts";

const durationMinNs = secondNs;
const durationMaxNs = 24 * 3600 * secondNs;
const deregisterDefaultNs = 60 * secondNs;
const checksMax = 16;
const outputLengthMax = 4096;

/** The catalog rows of one registration. */
export interface LeaseRows {
  readonly node: Node;
  readonly service: NodeService;
  /** The check that stores the lease. */
  readonly lease: HealthCheck;
  /** Checks for external monitors. An empty status keeps the stored one. */
  readonly probes: readonly HealthCheck[];
}

export function parseLease(given: LeaseRegistration, datacenter: string): LeaseRows {
  const node = parseNode(given, datacenter);
  const service = parseService(given);
  // Clients and the router normalize such a path, so the lease could not be renewed.
  if ([node.Node, ...service.ID.split("/")].some((segment) => /^\.{0,2}$/u.test(segment))) {
    refuse('Node and Service.ID form a URL path, so no segment may be empty, "." or ".."');
  }

  const owner = {
    Node: node.Node,
    ServiceID: service.ID,
    ServiceName: service.Service,
    ...(service.Namespace !== undefined && { Namespace: service.Namespace }),
  };
  const lease = HealthCheck.make({
    ...owner,
    ...parseHealth(given),
    CheckID: leaseCheckId(service.ID),
    Name: "Lease",
    Type: leaseCheckType,
    Definition: HealthCheckDefinition.make({
      TTL: inRange("TTL", given.TTL),
      DeregisterCriticalServiceAfter: inRange(
        "DeregisterAfter",
        given.DeregisterAfter || deregisterDefaultNs,
      ),
    }),
  });

  const types = checksOfDefinition(given.Service);
  if (types.length > checksMax) refuse(`a service can have at most ${checksMax} checks`);
  const probes = types.map((type, at) =>
    HealthCheck.make({
      ...owner,
      ...parseCheck(type),
      CheckID: `${lease.CheckID}:${type.CheckID || at + 1}`,
      Name: type.Name || `Service '${service.Service}' check`,
    }),
  );
  if (new Set(probes.map(({ CheckID }) => foldName(CheckID))).size < probes.length) {
    refuse("two checks have the same ID");
  }

  return { node, service, lease, probes };
}

/** Returns the rows for a second process of a service on one node; `undefined` if the registration sets its own ID. */
export function parseSiblingLease(
  given: LeaseRegistration,
  { node, service }: LeaseRows,
): LeaseRows | undefined {
  if (given.Service.ID !== "") return undefined;
  return parseLease(
    { ...given, Service: { ...given.Service, ID: `${service.ID}-${service.Port}` } },
    node.Datacenter,
  );
}

/** Returns a lease's service after an update. */
export function parseUpdate(service: NodeService, update: ServiceUpdate): NodeService {
  refuseIf(updateProblem(service, update), "");
  return applyUpdate(service, update);
}

/** Defaults to passing, and truncates the output. */
export function parseHealth({ Status, Output }: LeaseHealth): LeaseHealth {
  requireStatus(Status);
  return { Status: Status || "passing", Output: Output.slice(0, outputLengthMax).toWellFormed() };
}

function parseNode({ Node: name, Address, NodeMeta }: LeaseRegistration, Datacenter: string): Node {
  if (Address === "" || isAnyAddress(Address)) refuse("Address must be the address of the service");
  if (/[/\p{Cc}]/u.test(name)) refuse("Node must not contain a slash or a control character");
  const Meta = { ...externalNodeMeta, ...NodeMeta, ...leasedNodeMeta };
  refuseIf(metaProblem(Meta), "NodeMeta: ");
  return Node.make({
    Node: name || `lease-${Address.replaceAll(/[^a-z0-9]/giu, "-")}`,
    Address,
    Datacenter,
    Meta,
  });
}

function parseService({ Service: definition, Address }: LeaseRegistration): NodeService {
  if (definition.Name === "") refuse("Service.Name is missing");
  if (foldName(definition.Name) === consulService) refuse(`the service name "${consulService}" is reserved`);
  if (isAnyAddress(definition.Address)) refuse("Service.Address must be the address of the service");
  if ((definition.Connect?.SidecarService ?? null) !== null) {
    refuse("Connect.SidecarService requires an agent; register the proxy with a lease of its own");
  }
  refuseIf(inputProblem(definition), "Service.");
  const service = toNodeService({ ...definition, Address: definition.Address || Address });
  if (/\p{Cc}/u.test(service.ID)) refuse("Service.ID must not contain a control character");
  refuseIf(
    weightsProblem(service.Weights) ?? serviceMetaProblem(service) ?? serviceProblem(service),
    "Service: ",
  );
  return service;
}

function parseCheck(type: CheckType): Partial<HealthCheck> {
  const names = HealthCheckDefinition.fieldNames.filter((name) => name in type) as (keyof CheckType)[];
  const Definition = HealthCheckDefinition.make(Object.fromEntries(names.map((name) => [name, type[name]])));
  if (type.TTL > 0) refuse("a TTL check requires an agent; report the health in the lease's renewals");
  const probe = probeOf(Definition);
  if (typeof probe === "string") refuse(probe);
  refuseIf(checkProblem(type), "");
  requireStatus(type.Status);
  if (type.SuccessBeforePassing > 0 || type.FailuresBeforeWarning > 0 || type.FailuresBeforeCritical > 0) {
    refuse("the catalog stores no thresholds; set them in the agents' external_checks");
  }
  if (type.Damping !== null) refuse("Damping requires an agent; external checks are not damped");
  const Timeout = type.Timeout === 0 ? "" : renderDuration(type.Timeout);
  const Interval = renderDuration(type.Interval);
  return { Definition, Type: checkKind(type), Status: type.Status, Notes: type.Notes, Interval, Timeout };
}

function requireStatus(status: string): void {
  if (status !== "" && !checkStatuses.includes(status)) {
    refuse(`Status must be passing, warning or critical, not ${quoteGo(status)}`);
  }
}

function inRange(name: string, ns: number): number {
  if (ns < durationMinNs || ns > durationMaxNs) refuse(`${name} must be between "1s" and "24h"`);
  return ns;
}

function refuseIf(problem: string | undefined, prefix: string): void {
  if (problem !== undefined) refuse(prefix + problem);
}

function refuse(problem: string): never {
  throw new RpcError(`${codes.invalidLease.text}: ${problem}`);
}
