/** Timestamps of log lines: local time with its offset from UTC, in the two layouts of Consul's logger. */
import type { BaseClock } from "./clock.ts";

export interface LogTime {
  readonly wallMs: number;
  /** Minutes east of UTC; absent means UTC. */
  readonly utcOffsetMinutes?: number;
}

/** Reads the clock and its time zone. */
export function logTimeNow(clock: BaseClock): Required<LogTime> {
  const wallMs = clock.wallMs();
  return { wallMs, utcOffsetMinutes: clock.utcOffsetMinutes?.(wallMs) ?? 0 };
}

/** Renders `2026-01-31T20:00:00.000+0800`; UTC ends in `Z`. */
export function textLogTime(time: LogTime): string {
  return `${localTime(time)}${zoneOffset(time, "")}`;
}

/** Renders `2026-01-31T20:00:00.000000+08:00`; UTC ends in `Z`. */
export function jsonLogTime(time: LogTime): string {
  return `${localTime(time)}000${zoneOffset(time, ":")}`;
}

/** Renders the local date and time as `2026-01-31T20:00:00.000`. */
export function localTime({ wallMs, utcOffsetMinutes = 0 }: LogTime): string {
  // oxlint-disable-next-line no-restricted-globals -- formats the number, not the present.
  return new Date(wallMs + utcOffsetMinutes * 60_000).toISOString().slice(0, -1);
}

function zoneOffset({ utcOffsetMinutes = 0 }: LogTime, separator: string): string {
  if (utcOffsetMinutes === 0) return "Z";
  const minutes = Math.abs(utcOffsetMinutes);
  const parts = [Math.floor(minutes / 60), minutes % 60].map((part) => String(part).padStart(2, "0"));
  return (utcOffsetMinutes < 0 ? "-" : "+") + parts.join(separator);
}
