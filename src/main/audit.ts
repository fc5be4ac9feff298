/** Opens the configured audit log. */
import type { Config } from "../config/config.ts";
import type { Log } from "../lib/log.ts";
import type { Metrics } from "../lib/metrics.ts";
import type { AuditLogDeps, OpenAuditLog } from "../runtime/audit/audit-log.ts";
import { systemClock } from "../runtime/clock.ts";

export interface AuditDeps extends Pick<AuditLogDeps, "identify" | "writerOf"> {
  readonly log: Log;
  readonly metrics: Metrics;
}

/** Returns `undefined` if it is disabled or has no sinks. Rejects with `AuditFileError`. */
export async function openAudit({ audit }: Config, deps: AuditDeps): Promise<OpenAuditLog | undefined> {
  if (audit === undefined) return undefined;
  const log = deps.log.named("audit");
  if (audit.length === 0) {
    log.warn("audit.enabled is set, but there is no audit.sink: no requests are audited");
    return undefined;
  }
  // Import lazily: most agents have no audit log.
  const { openAuditLog } = await import("../runtime/audit/audit-log.ts");
  const opened = openAuditLog(audit, { ...deps, log, clock: systemClock });
  for (const { name, path } of audit) log.info("audit logging is enabled", { sink: name, path });
  return opened;
}
