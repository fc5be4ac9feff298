/** The text of `top`. */
import {
  isRemainder,
  mainPhases,
  subjectOf,
  type CallerLoad,
  type Grouping,
  type LoadReport,
  type SlowRequest,
} from "../../../client/load/load.ts";
import { callerName } from "../../../domain/caller-name.ts";
import { renderByteSize } from "../../output/byte-size.ts";

export interface TableOptions {
  readonly isSlow: boolean;
  readonly by: readonly Grouping[];
  /** For a screen: shortens tokens and times, omits `ownOperation`, and begins with `leadingTitles`. */
  readonly isBrief: boolean;
}

const titles: Readonly<Record<Grouping, string>> = { operation: "Operation", node: "Node", token: "Token" };

/** A narrow terminal cuts the last columns, so these come first on a screen. */
const leadingTitles = ["Thread", "Duration", "Phases", "Token", "Node", "Operation"];
const briefDescriptionMax = 20;
/** The requests of `top` itself, which would lead the list of a quiet cluster. */
const ownOperation = /^(?:Operator\.Load|GET \/v1\/(?:agent|operator)\/load)$/u;

/** Returns the header and the rows, or nothing if there is no row. */
export function tableOf(
  { Callers, Slow }: LoadReport,
  options: TableOptions,
): readonly (readonly string[])[] {
  const { isSlow, by, isBrief } = options;
  const header = isSlow
    ? ["Time (UTC)", "Agent", "Duration", "Phases", "Operation", "Node", "Token", "Subject", "Trace ID"]
    : ["Thread", "Requests", "Errors", "Bytes", "Watches", ...by.map((name) => titles[name])];
  const rows = isSlow
    ? Slow.map((row) => slowCells(row, isBrief))
    : Callers.filter(({ Operation }) => !isBrief || !ownOperation.test(Operation)).map((row) =>
        callerCells(row, options),
      );
  const leading = isBrief ? leadingTitles.filter((title) => header.includes(title)) : [];
  const columns = [...new Set([...leading, ...header])].map((title) => header.indexOf(title));
  return rows.length === 0 ? [] : [header, ...rows].map((row) => columns.map((at) => row[at] || "-"));
}

function callerCells(row: CallerLoad, { by, isBrief }: TableOptions): readonly string[] {
  const names = namesOf(row, isBrief);
  return [
    renderMs(row.ThreadMs),
    String(row.Requests),
    String(row.Errors),
    renderByteSize(row.Bytes),
    String(row.Watches),
    ...by.map((name) => (isRemainder(row) ? row.Address : names[name])),
  ];
}

function slowCells(row: SlowRequest, isBrief: boolean): readonly string[] {
  const { operation, node, token } = namesOf(row, isBrief);
  return [
    new Date(row.TimeMs)
      .toISOString()
      .slice(isBrief ? 5 : 0, 19)
      .replace("T", " "),
    row.Agent,
    renderMs(row.DurationMs),
    mainPhases(row)
      .map(([name, ms]) => `${name}=${renderMs(ms)}`)
      .join(" "),
    row.Failed ? `${operation} (failed)` : operation,
    node,
    token,
    subjectOf(row),
    row.TraceID,
  ];
}

function namesOf(row: CallerLoad | SlowRequest, isBrief: boolean): Readonly<Record<Grouping, string>> {
  const accessor = isBrief ? row.AccessorID.slice(0, 8) : row.AccessorID;
  return {
    operation: row.Operation,
    node: callerName(row),
    token: `${accessor} ${isBrief ? row.Description.slice(0, briefDescriptionMax) : row.Description}`.trim(),
  };
}

function renderMs(ms: number): string {
  return ms < 999.5 ? `${Math.round(ms)}ms` : `${(ms / 1_000).toFixed(1)}s`;
}

export function busyLine({ Agents }: LoadReport): string {
  const shares = Agents.map(
    (agent) => `${agent.Name} ${agent.Error === "" ? `${Math.round(agent.Busy * 100)}%` : "?"}`,
  );
  return `Main thread busy: ${shares.join(", ")}`;
}

/** Names the agents whose requests are missing from the table. */
export function warningsOf({ Agents }: LoadReport, isSlow: boolean): readonly string[] {
  return Agents.flatMap((agent) => {
    if (agent.Error !== "") return [`Warning: ${agent.Name} did not answer: ${agent.Error}`];
    return isSlow && agent.SlowThresholdMs === 0
      ? [`Warning: ${agent.Name} records no slow requests: its telemetry.slow_request_threshold is 0s`]
      : [];
  });
}
