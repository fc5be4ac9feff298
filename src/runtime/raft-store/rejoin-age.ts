/**
 * Measures how long a server was offline, for `server_rejoin_age_max`.
 *
 * The file name and first field match Consul's: `server_metadata.json`, `{"last_seen_unix":1700000000}`. The wall clock
 * alone is unreliable: a host that boots in 1970 and is then corrected would seem offline for decades. So the file also
 * records the uptime, which takes precedence until the next boot, and it is rewritten when the wall clock jumps.
 */
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { renderGoDurationMs } from "../../lib/go/duration.ts";
import type { Log } from "../../lib/log.ts";

const fileName = "server_metadata.json";
/** Consul also writes the file hourly. */
const writeIntervalMs = 3_600_000;
/** Interval for detecting wall clock jumps. */
const clockCheckIntervalMs = 1_000;

/** The server was offline for too long. */
export class RejoinAgeError extends ProconsulError {
  readonly code = "rejoin-age";
}

/** A monotonic timestamp: seconds since the boot with this ID. */
export interface BootTime {
  readonly id: string;
  readonly seconds: number;
}

interface ServerMetadata {
  readonly last_seen_unix: number;
  /** When the server last returned from an outage beyond the limit, together with its cluster. */
  readonly returned_unix?: number | undefined;
  /** Valid only if its timestamp equals the outer one, so that a manual edit takes effect. */
  readonly boot?: BootTime & { readonly last_seen_unix: number };
}

/** Returns an error if the data directory was last used too long ago. `boot` is the uptime, if available. */
export function overdueError(
  dataDir: string,
  limits: { readonly nowMs: number; readonly maxMs: number },
  boot: BootTime | undefined = bootTime(),
): RejoinAgeError | undefined {
  const metadata = readMetadata(join(dataDir, fileName));
  if (metadata === undefined) return undefined;
  const seenMs = metadata.last_seen_unix * 1000;
  const isSameBoot = metadata.boot !== undefined && metadata.boot.id === boot?.id;
  const awayMs = isSameBoot ? (boot.seconds - metadata.boot.seconds) * 1000 : limits.nowMs - seenMs;
  if (awayMs <= limits.maxMs) return undefined;
  const limit = renderGoDurationMs(limits.maxMs);
  const [seen, now] = [seenMs, limits.nowMs].map(dateOf);
  return new RejoinAgeError(
    `refusing to rejoin cluster because server has been offline for more than the configured server_rejoin_age_max (${limit}): ` +
      `it was last seen at ${seen}, and the current time is ${now}. The other servers have a leader. If the clock is wrong, correct it and restart; ` +
      `otherwise move raft and ${fileName} out of ${dataDir}, and restart`,
  );
}

/** Returns the wall time of the server's last return from an outage beyond the limit, if there was one. */
export function readReturnMs(dataDir: string): number | undefined {
  const seconds = readMetadata(join(dataDir, fileName))?.returned_unix;
  return seconds === undefined ? undefined : seconds * 1000;
}

function readMetadata(path: string): ServerMetadata | undefined {
  try {
    const read = JSON.parse(readFileSync(path, "utf8")) as Partial<ServerMetadata> | null;
    if (typeof read?.last_seen_unix !== "number") return undefined;
    const { last_seen_unix, boot } = read;
    const isBootCurrent = typeof boot?.seconds === "number" && boot.last_seen_unix === last_seen_unix;
    const returned_unix = typeof read.returned_unix === "number" ? read.returned_unix : undefined;
    return { last_seen_unix, returned_unix, ...(isBootCurrent && { boot }) };
  } catch {
    return undefined; // First start, or an unusable file: allow the rejoin.
  }
}

function dateOf(ms: number): string {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? `${ms / 1000} s since 1970` : date.toISOString();
}

/** Records the last-seen time now, hourly, after a wall clock jump, and on disposal. Stores `returnMs` with it. */
export function recordLastSeen(
  dataDir: string,
  deps: { readonly clock: Clock; readonly log: Log; readonly boot?: () => BootTime | undefined },
  returnMs?: number,
): Disposable {
  const { clock, log, boot = bootTime } = deps;
  const path = join(dataDir, fileName);
  const aside = `${path}.tmp`;
  let timer: Disposable;
  let recordedMs = 0;

  const text = (): string => {
    recordedMs = clock.wallMs();
    const last_seen_unix = Math.floor(recordedMs / 1000);
    const up = boot();
    const metadata: ServerMetadata = {
      last_seen_unix,
      returned_unix: returnMs === undefined ? undefined : Math.floor(returnMs / 1000),
      ...(up === undefined ? {} : { boot: { ...up, last_seen_unix } }),
    };
    return JSON.stringify(metadata);
  };

  const reportError = (error: unknown): void =>
    log.error("error writing server metadata", { error: String(error) });
  /** Synchronous. Used only at startup and shutdown, when no requests are served. */
  const recordNow = (): void => {
    try {
      writeFileSync(aside, text(), { mode: 0o600 });
      renameSync(aside, path);
    } catch (error) {
      reportError(error);
    }
  };

  /** Periodic writes are asynchronous, so that a hung disk does not block. */
  let writing: Promise<void> | undefined;
  const check = (): void => {
    const sinceMs = clock.wallMs() - recordedMs;
    if ((sinceMs >= writeIntervalMs || sinceMs < 0) && writing === undefined) {
      const written = writeFile(aside, text(), { mode: 0o600 }).then(() => rename(aside, path));
      writing = written.catch(reportError).then(() => void (writing = undefined));
    }
    timer = clock.after(clockCheckIntervalMs, check);
  };

  recordNow();
  timer = clock.after(clockCheckIntervalMs, check);
  return {
    [Symbol.dispose]: () => {
      timer[Symbol.dispose]();
      recordNow();
    },
  };
}

/** Reads Linux's boot ID and uptime, which includes time spent suspended. */
function bootTime(): BootTime | undefined {
  try {
    const id = readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
    const seconds = Number.parseFloat(readFileSync("/proc/uptime", "utf8"));
    return id === "" || Number.isNaN(seconds) ? undefined : { id, seconds: Math.floor(seconds) };
  } catch {
    return undefined; // Not Linux, or a container that hides /proc: fall back to the wall clock.
  }
}
