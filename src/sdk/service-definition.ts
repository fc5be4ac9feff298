/** Converts a `Service` to the requests that register it, keep it healthy and deregister it. */
import type { RoutePath } from "../client/http/route.ts";
import { renderGoDurationMs } from "../lib/go/duration.ts";
import { checkFields, type Fields } from "./known-fields.ts";
import type { Lease, UpdatedService } from "./routes.schema.ts";
import type { HealthStatus, Service, ServiceChanges } from "./service-types.ts";

export const defaultTtlMs = 15_000;
/** The agent's minimum. */
const defaultDeregisterAfterMs = 60_000;

const changeFields: Fields<ServiceChanges> = {
  tags: true,
  addTags: true,
  removeTags: true,
  meta: true,
  removeMeta: true,
  weight: true,
  warningWeight: true,
};

/** Returns the instance ID. A restarted process gets the same one, and so replaces its old registration. */
export function instanceIdOf(service: Service): string {
  const { name, address, definition } = service;
  if (typeof name !== "string" || name === "") throw new TypeError("register: the service needs a name");
  const suffix = defaultPortOf(service) ?? Math.random().toString(36).slice(2, 10);
  return (
    service.id ?? definition?.ID ?? [name, address, suffix].filter((part) => part !== undefined).join("-")
  );
}

/** Returns the ID of an instance's TTL check. The agent numbers the others, so the IDs cannot collide. */
function heartbeatIdOf(id: string): string {
  return `service:${id}:heartbeat`;
}

/** Body of a heartbeat. */
export interface Health {
  readonly Status: HealthStatus;
  readonly Output: string;
}

/** The routes of a registration with the local agent, or with a lease. */
export interface RegistrationApi {
  readonly registerPath: string;
  readonly heartbeatPath: string;
  readonly deregisterPath: string;
  /** Takes the same ID as `deregisterPath`. */
  readonly updatePath: string;
  parameters(service: Service, id: string, health: Health): Readonly<Record<string, unknown>>;
  /** Returns the IDs that the other paths take, given the response to the registration, if any. */
  idsOf(
    id: string,
    response: unknown,
  ): { readonly heartbeat: string; readonly deregister: string } | undefined;
}

const agentApi: RegistrationApi = {
  registerPath: "/v1/agent/service/register" satisfies RoutePath,
  heartbeatPath: "/v1/agent/check/update/{id}" satisfies RoutePath,
  updatePath: "/v1/agent/service-update/{id}" satisfies RoutePath,
  deregisterPath: "/v1/agent/service/deregister/{id}" satisfies RoutePath,
  parameters: (service, id, { Status }) => {
    const { TTL, DeregisterAfter: DeregisterCriticalServiceAfter } = durationsOf(service);
    const heartbeat = {
      CheckID: heartbeatIdOf(id),
      Name: "Heartbeat",
      Status,
      TTL,
      DeregisterCriticalServiceAfter,
    };
    return { body: definitionOf(service, id, [heartbeat]), "replace-existing-checks": "true" };
  },
  idsOf: (id) => ({ heartbeat: heartbeatIdOf(id), deregister: id }),
};

const leaseApi: RegistrationApi = {
  registerPath: "/v1/lease/register" satisfies RoutePath,
  heartbeatPath: "/v1/lease/renew/{id}" satisfies RoutePath,
  updatePath: "/v1/lease/update/{id}" satisfies RoutePath,
  deregisterPath: "/v1/lease/revoke/{id}" satisfies RoutePath,
  parameters: (service, id, health) => {
    const { node: Node, nodeMeta: NodeMeta } = typeof service.lease === "object" ? service.lease : {};
    return {
      body: { Node, NodeMeta, Service: definitionOf(service, id, []), ...durationsOf(service), ...health },
    };
  },
  idsOf: (_id, response) => {
    const id = (response as Lease | undefined)?.ID;
    return id === undefined ? undefined : { heartbeat: id, deregister: id };
  },
};

export function registrationApiOf({ lease = false }: Service): RegistrationApi {
  return lease === false ? agentApi : leaseApi;
}

export function updateBodyOf(changes: ServiceChanges): unknown {
  checkFields(changes, changeFields, "update: unknown field");
  return {
    Tags: changes.tags,
    AddTags: changes.addTags,
    RemoveTags: changes.removeTags,
    SetMeta: changes.meta,
    RemoveMeta: changes.removeMeta,
    Weights: { Passing: changes.weight, Warning: changes.warningWeight },
  };
}

/** Returns the service with the values in the response to an update. */
export function withUpdate(service: Service, response: unknown): Service {
  const { Tags, Meta, Weights } = response as UpdatedService;
  const definition = { ...service.definition, Tags, Meta, Weights };
  return { ...service, tags: undefined, meta: undefined, weight: undefined, definition };
}

function durationsOf({
  ttlMs = defaultTtlMs,
  deregisterAfterMs = defaultDeregisterAfterMs,
}: Service): Pick<Lease, "TTL" | "DeregisterAfter"> {
  return { TTL: renderGoDurationMs(ttlMs), DeregisterAfter: renderGoDurationMs(deregisterAfterMs) };
}

function definitionOf(service: Service, id: string, ownChecks: readonly unknown[]): unknown {
  const { ports = {}, weight, checks = [], definition = {} } = service;
  const port = defaultPortOf(service);
  const defaultName = Object.keys(ports).find((name) => ports[name] === port);
  const named = Object.entries(ports).map(([Name, Port]) => ({ Name, Port, Default: Name === defaultName }));
  const fields = {
    ID: id,
    Name: service.name,
    Address: service.address,
    Port: port,
    Ports: named.length === 0 ? undefined : named,
    Tags: service.tags,
    Meta: service.meta,
    Weights: weight === undefined ? undefined : { Passing: weight, Warning: 1 },
    Checks: [...checks, ...(definition.Checks ?? []), ...ownChecks],
  };
  return {
    ...definition,
    ...Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)),
  };
}

function defaultPortOf({ port, ports = {} }: Service): number | undefined {
  return port ?? Object.values(ports)[0];
}
