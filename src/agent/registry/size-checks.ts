/** Applies the size limits to an agent's rows. Its API refuses growth beyond them; its files only cause a warning. */
import { localOwnerId, localServiceId } from "../../domain/local-ids.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";
import { sizeLimits, sizeProblem } from "../../domain/size-limits.ts";
import type { Log } from "../../lib/log.ts";
import { InstanceGrowth, noStoredRows, repeatedSize } from "../../wire/definitions/instance-growth.ts";
import { NodeGrowth } from "../../wire/definitions/node-growth.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { AgentSettings } from "../settings.ts";
import type { LocalState } from "./local-state.ts";
import type { WantedService } from "./planner.ts";

interface SizeDeps {
  readonly state: LocalState;
  readonly settings: Pick<AgentSettings, "nodeName">;
}

/**
 * Throws `RpcError` for a request that would be too costly to plan. Its namespace is not known yet, so a stored
 * instance of any namespace may excuse it, until `checkGrowth` decides.
 */
export function checkRequestSize({ state, settings }: SizeDeps, wanted: readonly WantedService[]): void {
  for (const { service, checks } of wanted) {
    const size = repeatedSize(settings.nodeName, service) * checks.length;
    const problem = sizeProblem(sizeLimits.repeatedInChecks, size);
    if (problem === undefined) continue;

    const isAsLarge = (stored: NodeService): boolean =>
      stored.ID === service.ID &&
      repeatedSize(settings.nodeName, stored) * state.checksOf(localServiceId(stored), false).length >= size;
    if (!state.allServices().some(isAsLarge)) throw new RpcError(problem);
  }
}

/** The rows that a request writes. All are in one namespace. */
interface WrittenRows {
  readonly namespace: string;
  readonly services?: readonly NodeService[];
  readonly checks?: readonly HealthCheck[];
}

/** Throws `RpcError` if the rows grow beyond a limit. */
export function checkGrowth({ state, settings }: SizeDeps, { namespace, ...rows }: WrittenRows): void {
  const growth = new InstanceGrowth(settings.nodeName, {
    service: (id) => state.service(qualifiedId(namespace, id)),
    check: (id) => state.check(qualifiedId(namespace, id)),
    // Includes deleted rows, which the catalog may still have.
    countChecks: (id) => state.countCheckRows(localOwnerId({ Namespace: namespace, ServiceID: id })),
  });
  const problem = firstProblem(growth, rows) ?? nodeProblem(state, { namespace, ...rows });
  if (problem !== undefined) throw new RpcError(problem);
}

/** Leaves out the node's fields, which the servers count too. */
function nodeProblem(
  state: LocalState,
  { namespace, services = [], checks = [] }: WrittenRows,
): string | undefined {
  const growth = new NodeGrowth({
    fields: () => undefined,
    checks: () => state.checksOf("", false),
    check: (id) => state.check(qualifiedId("", id)),
    hasInstance: (id) => state.service(qualifiedId(namespace, id)) !== undefined,
    countInstances: () => state.services.size,
  });
  let problem: string | undefined;
  for (const { ID } of services) problem ??= growth.addInstance(ID);
  for (const check of checks) problem ??= growth.addCheck(check);
  return problem;
}

/** Logs each service, and the node's own checks, if the servers would refuse to add them. */
export function warnOfLargeRows({ state, settings, log }: SizeDeps & { readonly log: Log }): void {
  for (const service of [undefined, ...state.allServices()]) {
    const id = service === undefined ? "" : localServiceId(service);
    const rows = { services: service === undefined ? [] : [service], checks: state.checksOf(id, false) };
    const error = firstProblem(new InstanceGrowth(settings.nodeName, noStoredRows), rows);
    if (error === undefined) continue;
    log.warn("the servers refuse this registration unless they already store it", {
      ...(service !== undefined && { service: id.slice(0, sizeLimits.serviceId.max) }),
      error,
    });
  }
}

function firstProblem(
  growth: InstanceGrowth,
  { services = [], checks = [] }: Omit<WrittenRows, "namespace">,
): string | undefined {
  let problem: string | undefined;
  for (const service of services) problem ??= growth.addService(service);
  for (const check of checks) problem ??= growth.addCheck(check);
  return problem;
}
