/** Restores API registrations after a restart. A configured definition with the same ID wins. */
import { localServiceId, localCheckId, localOwnerId } from "../../domain/local-ids.ts";
import type { Log } from "../../lib/log.ts";
import type { Persisted, PersistedCheck, PersistedService } from "./file-formats.ts";
import type { LocalState } from "./local-state.ts";
import type { Planner } from "./planner.ts";
import type { Writer } from "./writer.ts";

export interface RestoreDeps {
  readonly state: LocalState;
  readonly planner: Planner;
  readonly writer: Writer;
  readonly log: Log;
}

/** Runs after the configuration is applied. Logs and skips definitions that this agent cannot run. */
export function restore(deps: RestoreDeps, { services, checks, states }: Persisted): void {
  for (const service of services) restoreService(deps, service);
  for (const check of checks) restoreCheck(deps, check);
  for (const state of states) deps.writer.resumeTtl(state);
}

function restoreService({ state, planner, writer, log }: RestoreDeps, saved: PersistedService): void {
  const { Service, Token: token, Source, LocallyRegisteredAsSidecar } = saved;
  if (Service === null) return log.warn("ignoring a service file without a service");
  if (Source === "local" || state.service(localServiceId(Service)) !== undefined)
    return writer.removeServiceFile(localServiceId(Service));
  try {
    writer.putService(
      planner.service({ service: { ...Service, LocallyRegisteredAsSidecar }, checks: [], token }),
    );
  } catch (error) {
    // It never was in the catalog either. The file stays until the service is registered again.
    log.warn("failed to restore service", { service: localServiceId(Service), error: String(error) });
  }
}

function restoreCheck({ state, planner, writer, log }: RestoreDeps, saved: PersistedCheck): void {
  const { Check, ChkType, Token: token, Source } = saved;
  if (Check === null) return log.warn("ignoring a check file without a check");
  const [checkId, owner] = [localCheckId(Check), localOwnerId(Check)];
  const isOrphan = owner !== "" && state.service(owner) === undefined;
  if (isOrphan)
    log.warn("dropping a check whose service is not registered", { check: checkId, service: owner });
  if (Source === "local" || isOrphan || state.check(checkId) !== undefined) {
    return writer.removeCheckFile(checkId, owner);
  }
  try {
    writer.putCheck(
      planner.check({ check: { ...Check, Status: "critical" }, type: ChkType ?? undefined, token }),
    );
  } catch (error) {
    log.warn("failed to restore check", { check: checkId, error: String(error) });
    writer.removeCheckFile(checkId, owner);
  }
}
