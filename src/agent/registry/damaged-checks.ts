/**
 * Keeps a check whose file is damaged, as critical, so that its service does not look healthy without it (A10).
 *
 * The file name is a hash of the check's ID, so it confirms a candidate: from the remaining text, the default IDs or
 * the catalog. Until one fits, any service may be affected, and a check of the node stands in.
 */
import { localCheckId, localOwnerId, localServiceId } from "../../domain/local-ids.ts";
import { withNamespace } from "../../domain/namespaces.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import type { PersistedFile } from "../files.ts";
import { maintenanceCheck } from "./maintenance.ts";
import type { RestoreDeps } from "./restore.ts";

/**
 * Bounds the search for default IDs of the form `service:ID:N`: N goes at most this far beyond the number of the
 * service's intact checks.
 */
const extraCandidatesMax = 4;

/** Runs after all intact definitions are loaded. */
export function restoreDamaged(deps: RestoreDeps, files: readonly PersistedFile[]): void {
  const { state, writer } = deps;
  if (files.length === 0) return;
  for (const file of files) {
    if (file.name !== undefined) writer.unidentified.set(`damaged-check-file:${file.name.text}`, file);
  }
  identifyDamaged(deps, [
    ...state.allChecks(),
    ...files.flatMap((file) => salvage(deps, file)),
    ...defaultChecks(deps, files.length),
  ]);
  for (const [CheckID, file] of writer.unidentified) {
    putCritical(deps, HealthCheck.make({ CheckID, Name: "Damaged check file" }), file);
  }
}

/** Restores each of `candidates` that has a damaged file. */
export function identifyDamaged(deps: RestoreDeps, candidates: readonly HealthCheck[]): void {
  const { state, writer } = deps;
  for (const file of writer.unidentified.values()) {
    const check = candidates.find((one) => file.name?.matches(localCheckId(one)));
    if (check === undefined) continue;
    const [id, owner] = [localCheckId(check), localOwnerId(check)];
    writer.identify(id, owner);
    const isOrphan = owner !== "" && state.service(owner) === undefined;
    if (isOrphan || state.check(id) !== undefined) writer.removeCheckFile(id, owner);
    else putCritical(deps, check, file);
  }
}

function putCritical({ planner, writer }: RestoreDeps, known: HealthCheck, { path }: PersistedFile): void {
  const Output = `The agent cannot run this check: its file ${path} is damaged. Register it again, or deregister it.`;
  const check = {
    ...known,
    Name: known.Name || known.CheckID,
    Status: "critical",
    Output,
    CreateIndex: 0,
    ModifyIndex: 0,
  };
  writer.putCheck({ ...planner.check({ check, type: undefined, token: "" }), isDamaged: true });
}

/** Reads the IDs from what is left of the text. Nothing confirms the service's ID, so it must be a known one. */
function salvage({ state }: RestoreDeps, { text }: PersistedFile): readonly HealthCheck[] {
  const CheckID = /"CheckID":"([^"]+)"/u.exec(text)?.[1];
  const ServiceID = /"ServiceID":"([^"]*)"/u.exec(text)?.[1];
  if (CheckID === undefined || ServiceID === undefined) return [];
  const check = HealthCheck.make({ CheckID, ServiceID });
  if (ServiceID === "") return [check];
  return state
    .allServices()
    .flatMap(({ ID, Namespace = "" }) => (ID === ServiceID ? withNamespace(check, Namespace) : []));
}

/** Lists the checks whose IDs the agent chooses. */
function defaultChecks({ state }: RestoreDeps, damagedCount: number): readonly HealthCheck[] {
  const ofServices = state.allServices().flatMap((service) => {
    const { ID: ServiceID, Namespace = "" } = service;
    const length =
      state.checksOf(localServiceId(service), false).length + Math.min(damagedCount, extraCandidatesMax);
    const ids = [
      `service:${ServiceID}`,
      ...Array.from({ length }, (_, at) => `service:${ServiceID}:${at + 1}`),
    ];
    const checks = ids.map((CheckID) => withNamespace(HealthCheck.make({ CheckID, ServiceID }), Namespace));
    return [...checks, maintenanceCheck(localServiceId(service), "")];
  });
  return [...ofServices, maintenanceCheck("", "")];
}
