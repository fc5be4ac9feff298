import { unreachable } from "../../lib/assert.ts";
import { renderByteSize } from "./byte-size.ts";

type CountedUnit = "bytes" | "keys" | "instances" | "items" | "sites";

/** Unit of progress; "time" if nothing can be counted, "none" if the line cannot be redrawn either. */
export type ProgressUnit = CountedUnit | "time" | "none";

/** Snapshot of an operation's progress. */
export interface ProgressState {
  /** Step label, such as "Importing". */
  readonly doing: string;
  readonly unit: ProgressUnit;
  readonly done: number;
  /** `undefined` if unknown. In milliseconds for "time". */
  readonly total: number | undefined;
  /** Recent rate; 0 if stalled. */
  readonly perSecond: number;
  /** Time since the step began. */
  readonly elapsedMs: number;
}

const secondsPerMinute = 60;
const secondsPerHour = 3_600;

/** "Importing: 1,280 of 5,000 keys, 25%, 640/s, 6s left": one line of at most `columns` characters. */
export function renderProgress(state: ProgressState, columns: number): string {
  const known = facts(state).join(", ");
  const line = known === "" ? `${state.doing}...` : `${state.doing}: ${known}`;
  return [...line].slice(0, columns).join("");
}

function facts({ unit, done, total, perSecond, elapsedMs }: ProgressState): readonly string[] {
  const elapsed = renderSeconds(elapsedMs / 1_000);
  if (unit === "none") return [];
  if (unit === "time" && total !== undefined) return [`${elapsed} of ${renderSeconds(total / 1_000)}`];
  if (unit === "time" || done === 0) return [elapsed];
  const rate = perSecond === 0 ? "stalled" : `${count(perSecond, unit)}/s`;
  if (total === undefined) return [named(count(done, unit), unit), rate];
  // Rounds down so that incomplete work never shows 100%.
  const percent = `${Math.floor((100 * Math.min(done, total)) / Math.max(total, 1))}%`;
  const left = perSecond === 0 || done >= total ? [] : [`${renderSeconds((total - done) / perSecond)} left`];
  return [`${count(done, unit)} of ${named(count(total, unit), unit)}`, percent, rate, ...left];
}

function count(amount: number, unit: CountedUnit): string {
  switch (unit) {
    case "bytes":
      return renderByteSize(Math.round(amount));
    case "keys":
    case "instances":
    case "items":
    case "sites":
      return (amount < 1 ? Math.ceil(amount * 10) / 10 : Math.round(amount)).toLocaleString("en-US");
    default:
      return unreachable(unit);
  }
}

function named(amount: string, unit: CountedUnit): string {
  return unit === "bytes" ? amount : `${amount} ${unit}`;
}

/** "59s", "2m05s", "1h02m". */
function renderSeconds(exact: number): string {
  const seconds = Math.ceil(exact);
  const two = (value: number): string => String(Math.floor(value)).padStart(2, "0");
  if (seconds < secondsPerMinute) return `${seconds}s`;
  if (seconds < secondsPerHour) {
    return `${Math.floor(seconds / secondsPerMinute)}m${two(seconds % secondsPerMinute)}s`;
  }
  return `${Math.floor(seconds / secondsPerHour)}h${two((seconds % secondsPerHour) / secondsPerMinute)}m`;
}
