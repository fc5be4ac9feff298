/** Generates conflicting calls on a few services and checks, each with the values that it writes. */
import type { AgentReload } from "../../../src/agent/settings.ts";
import type { Rng } from "../../../src/lib/rng.ts";
import type { NodeService } from "../../../src/wire/definitions/service.ts";
import type { HealthCheck } from "../../../src/wire/structs/catalog.ts";
import { absent, type Values } from "./history.ts";
import { pick } from "../scenario.ts";
import type { Plan } from "./plan.ts";

/** The only service that is deregistered when its check stays critical. */
export const reapedId = "job";
/** Each is always registered with a check. */
export const serviceIds = ["web", "db", reapedId];
/** A service that both the configuration and the HTTP API define. */
export const sharedId = "shared";
const configuredIds = ["cfg-1", "cfg-2"];
/** A check that moves between the services and the node. */
const roamingId = "roaming";
export const ttlId = "ttl";
export const ttlStatus = "status of ttl";

export interface Effects {
  readonly writes: Values;
  /** Written only under conditions that the history does not track. */
  readonly mayWrite?: Values;
  /** Possible only until the call is acknowledged. */
  readonly meanwhile?: Values;
}

export interface HttpCall extends Effects {
  /** Below `/v1/agent/`. */
  readonly path: string;
  readonly body?: object;
  /** A 404 also acknowledges `writes`, since the target is already absent. */
  readonly isRemoval?: boolean;
  /** Written only with a 200. */
  readonly ifFound?: Values;
}

export interface Reload extends Effects {
  readonly config: AgentReload;
}

/** Few versions, so that a value recurs while a lagging server still shows it. */
const versions = ["1", "2", "3"];
const reports = [
  ["pass", "passing"],
  ["warn", "warning"],
  ["fail", "critical"],
] as const;

export function drawCall(rng: Rng, plan: Plan): HttpCall {
  const id = pick(rng, serviceIds.slice(0, plan.serviceCount));
  const version = pick(rng, versions);
  const isRemoval = rng.chance(1, 3);
  const topic = pick(rng, plan.topics);
  switch (topic) {
    case "services": {
      // With this option the catalog's tags win at startup, so it is used only where the catalog is never behind.
      const tagOverride = plan.restartPercent === 0 && plan.serverErrorPercent === 0;
      if (!isRemoval) return registration(rng, { id, version, tagOverride });
      return { path: `service/deregister/${id}`, isRemoval, ...removalOf(id) };
    }
    case "shared": {
      const writes = { [`service ${sharedId}`]: isRemoval ? absent : version };
      if (isRemoval) return { path: `service/deregister/${sharedId}`, isRemoval, writes };
      return { path: "service/register", body: { Name: sharedId, Tags: [version] }, writes };
    }
    case "checks":
      return isRemoval ? checkRemoval(`extra:${id}`) : checkRegistration(`extra:${id}`, id, version);
    case "roaming": {
      if (isRemoval) return checkRemoval(roamingId);
      // A crash may persist the check before its service, and the check is then dropped on restart.
      const meanwhile = { [`check ${roamingId}`]: absent };
      return { ...checkRegistration(roamingId, pick(rng, [id, id, ""]), version), meanwhile };
    }
    case "ttl": {
      if (rng.chance(1, 5)) return isRemoval ? checkRemoval(ttlId) : checkRegistration(ttlId, "", version);
      const [word, status] = pick(rng, reports);
      return { path: `check/${word}/${ttlId}`, writes: { [ttlStatus]: status } };
    }
    case "maintenance":
      return maintenance(pick(rng, [id, ""]), !isRemoval);
    default:
      return topic satisfies never;
  }
}

/** Returns the effects of deregistering a service. */
export function removalOf(id: string): Required<Pick<HttpCall, "writes" | "mayWrite" | "ifFound">> {
  return {
    writes: { [`service ${id}`]: absent, [`check service:${id}`]: absent, ...withoutOtherChecks(id) },
    // A crash may leave a sidecar without its service.
    ifFound: { [`service ${id}-sidecar-proxy`]: absent },
    mayWrite: { [`check ${roamingId}`]: absent },
  };
}

export function drawReload(rng: Rng): Reload {
  const version = `configured-${pick(rng, versions)}`;
  const names = [...configuredIds, sharedId].filter(() => rng.chance(1, 2));
  const services = names.map((Name) => ({
    Name,
    Tags: [version],
    Weights: { Passing: 1, Warning: 1 },
    Checks: [],
  }));
  return {
    config: { services, checks: [], nodeMeta: { version } },
    writes: {
      ...Object.fromEntries(configuredIds.map((id) => [`service ${id}`, absent])),
      ...Object.fromEntries(names.map((id) => [`service ${id}`, version])),
      node: version,
    },
    // The shared service stays if it was registered over HTTP.
    mayWrite: names.includes(sharedId) ? {} : { [`service ${sharedId}`]: absent },
  };
}

/** Returns the values of all entities in an agent or a catalog. */
export function valuesOf(
  services: Iterable<NodeService>,
  checks: Iterable<HealthCheck>,
  nodeMeta: Readonly<Record<string, string>> | null | undefined,
): Values {
  const values: Record<string, string> = { node: nodeMeta?.["version"] ?? absent };
  for (const { ID, Tags } of services) values[`service ${ID}`] = Tags?.[0] ?? "";
  for (const { CheckID, Type, Notes, ServiceID, Status } of checks) {
    values[`check ${CheckID}`] = Type === "maintenance" ? "on" : `${Notes} of ${ServiceID}`;
    if (CheckID === ttlId) values[ttlStatus] = Status;
  }
  return values;
}

function registration(
  rng: Rng,
  {
    id,
    version,
    tagOverride,
  }: { readonly id: string; readonly version: string; readonly tagOverride: boolean },
): HttpCall {
  const hasSidecar = rng.chance(1, 4);
  const replaces = rng.chance(1, 4);
  const sidecar = { Checks: [{ TTL: "24h" }] };
  return {
    path: `service/register${replaces ? "?replace-existing-checks" : ""}`,
    body: {
      Name: id,
      Tags: [version],
      Port: 80,
      EnableTagOverride: tagOverride,
      Check: {
        TTL: "24h",
        Notes: version,
        ...(id === reapedId ? { DeregisterCriticalServiceAfter: "300ms" } : {}),
      },
      ...(hasSidecar ? { Connect: { SidecarService: sidecar } } : {}),
    },
    writes: {
      [`service ${id}`]: version,
      [`check service:${id}`]: `${version} of ${id}`,
      ...(hasSidecar ? { [`service ${id}-sidecar-proxy`]: version } : {}),
      // Maintenance mode stays.
      ...(replaces ? { [`check extra:${id}`]: absent } : {}),
    },
    mayWrite: replaces ? { [`check ${roamingId}`]: absent } : {},
  };
}

function withoutOtherChecks(id: string): Values {
  return { [`check extra:${id}`]: absent, [`check _service_maintenance:${id}`]: absent };
}

function checkRegistration(id: string, serviceId: string, version: string): HttpCall {
  return {
    path: "check/register",
    body: { Name: id, ServiceID: serviceId, Notes: version, TTL: "24h" },
    writes: { [`check ${id}`]: `${version} of ${serviceId}` },
  };
}

function checkRemoval(id: string): HttpCall {
  // A re-registered check starts as critical.
  const status = id === ttlId ? { [ttlStatus]: "critical" } : {};
  return { path: `check/deregister/${id}`, isRemoval: true, writes: { [`check ${id}`]: absent, ...status } };
}

function maintenance(serviceId: string, enable: boolean): HttpCall {
  const [path, check] =
    serviceId === ""
      ? ["maintenance", "_node_maintenance"]
      : [`service/maintenance/${serviceId}`, `_service_maintenance:${serviceId}`];
  return { path: `${path}?enable=${enable}`, writes: { [`check ${check}`]: enable ? "on" : absent } };
}
