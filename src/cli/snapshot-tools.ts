/** Dependencies of the snapshot commands that the composition root provides. */
import type { ConfigReader } from "../config/sources.ts";
import type { BackupStore, Destination } from "../ports/backup-store.ts";
import type { Environment } from "../lib/environment.ts";
import type { Log, LogLevel } from "../lib/log.ts";

export interface LogSettings {
  readonly level: LogLevel;
  /** Enables syslog. */
  readonly syslogFacility: string | undefined;
}

export interface SnapshotTools {
  /** Restores a snapshot's state into an empty state store, as a server does. Throws `DecodeError`. */
  load(state: Uint8Array): { save(): Uint8Array };
  /** Sends no request yet. `signal` cancels transfers. Throws a `ProconsulError` for invalid settings. */
  openStore(
    destination: Destination,
    deps: { readonly env: Environment; readonly log: Log; readonly signal: AbortSignal },
  ): BackupStore;
  /** Rejects with a `ProconsulError` for an unknown facility. */
  openLog(settings: LogSettings, write: (line: string) => void): Promise<Log>;
  readonly configReader: ConfigReader;
}
