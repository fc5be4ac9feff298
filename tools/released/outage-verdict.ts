/** Compares an outage's figures in a release and in the working tree. Pure. */
import { operatorMs, type Figures, type Probe, type Sample } from "../../sim/agents/outages/table.ts";

/** A probe's figure is the number of agents that fail it. */
type Figure = Exclude<keyof Figures, "failingAgents"> | Probe;

export interface AcceptedOutage {
  readonly reason: string;
  /** Maps each row's name to the worst medians that the reason explains. */
  readonly rows: Readonly<Record<string, Partial<Record<Figure, number>>>>;
}

/** Both sides have the same seeds. */
export interface Comparison {
  readonly name: string;
  readonly before: readonly Sample[];
  readonly after: readonly Sample[];
}

interface Column {
  readonly figure: Figure;
  readonly title: string;
  /** Without it, every change for the worse counts. */
  readonly slack?: number;
  readonly isHigherBetter?: boolean;
}

/** A median is clearly worse if it exceeds the other by this share plus the figure's slack. */
const tolerance = 0.2;
const columns: readonly Column[] = [
  { figure: "writesMs", title: "writes", slack: 2_000 },
  { figure: "watchesMs", title: "watches", slack: 2_000 },
  { figure: "registrationsMs", title: "registrations", slack: 3_000 },
  { figure: "failedRequests", title: "failed requests", slack: 3 },
  { figure: "lostLocks", title: "lost locks", slack: 0 },
  { figure: "failureTolerance", title: "failure tolerance", isHigherBetter: true },
  { figure: "reads", title: "no reads" },
  { figure: "staleReads", title: "no stale reads" },
  { figure: "writes", title: "no writes" },
  { figure: "dns", title: "no DNS" },
];

/** A row advances to the next number of seeds while it looks worse, so that chance rarely fails it. */
const seedCounts = [3, 9, 21];
/** A row looks worse from this share of its margin, because few seeds may also understate a regression. */
const suspectShare = 0.6;

function valueOf({ failingAgents, ...numbers }: Figures, figure: Figure): number {
  const value = { ...numbers, ...failingAgents }[figure];
  return typeof value === "number" ? value : value.length;
}

/** Returns the amount by which `value` is worse than `base`. */
function loss({ isHigherBetter }: Column, base: number, value: number): number {
  return isHigherBetter === true ? base - value : value - base;
}

/** Returns `NaN` if every run failed. */
function median(samples: readonly Sample[], figure: Figure): number {
  const values = samples.flatMap((sample) => (typeof sample === "string" ? [] : valueOf(sample, figure)));
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN;
}

function worseColumns({ before, after }: Comparison, marginShare = 1): readonly Column[] {
  return columns.filter((column) => {
    const { figure, slack } = column;
    const [was, is] = [median(before, figure), median(after, figure)];
    const margin = slack === undefined ? 0 : was * tolerance + slack;
    return loss(column, was, is) > marginShare * margin || (is === operatorMs && was < operatorMs);
  });
}

function reasonFor(
  { name, after }: Comparison,
  column: Column,
  accepted: readonly AcceptedOutage[],
): string | undefined {
  return accepted.find(({ rows }) => {
    const limit = rows[name]?.[column.figure];
    return limit !== undefined && loss(column, limit, median(after, column.figure)) <= 0;
  })?.reason;
}

function unexplainedColumns(
  row: Comparison,
  accepted: readonly AcceptedOutage[],
  marginShare = 1,
): readonly Column[] {
  return worseColumns(row, marginShare).filter((column) => reasonFor(row, column, accepted) === undefined);
}

export function needsSeed(row: Comparison, accepted: readonly AcceptedOutage[]): boolean {
  const count = row.after.length;
  if (count >= Math.max(...seedCounts)) return false;
  return !seedCounts.includes(count) || unexplainedColumns(row, accepted, suspectShare).length > 0;
}

/** Returns one line for each failed run of the working tree, and for each worse figure without a reason. */
export function outageProblems(row: Comparison, accepted: readonly AcceptedOutage[]): readonly string[] {
  const problems = [
    ...failuresOf(row.after),
    ...unexplainedColumns(row, accepted).map((column) => `worse ${column.title}: ${renderCell(row, column)}`),
  ];

  const failures = failuresOf(row.before);
  if (failures.length === row.before.length) problems.push(`no run of the release ended: ${failures[0]}`);
  return problems.map((problem) => `${row.name}: ${problem}`);
}

function failuresOf(samples: readonly Sample[]): readonly string[] {
  return samples.filter((sample) => typeof sample === "string");
}

export const outageHeader = renderLine(
  "outage",
  "seeds",
  columns.map(({ title }) => title),
);

export function renderOutage(row: Comparison, accepted: readonly AcceptedOutage[]): string {
  const notes = new Set([
    ...worseColumns(row).map((column) => reasonFor(row, column, accepted) ?? "WORSE"),
    ...failuresOf(row.before).map((failure) => `The release fails with ${failure}`),
  ]);
  const cells = columns.map((column) => renderCell(row, column));
  return renderLine(row.name, String(row.after.length), [...cells, ...notes]);
}

function renderLine(name: string, seeds: string, cells: readonly string[]): string {
  const padded = cells.map((cell, at) => cell.padEnd(widthOf(columns[at])));
  return [name.padEnd(46), seeds.padEnd(5), ...padded].join("  ").trimEnd();
}

function widthOf(column: Column | undefined): number {
  if (column === undefined) return 0;
  return column.figure.endsWith("Ms") ? 17 : column.title.length;
}

function renderCell({ before, after }: Comparison, { figure }: Column): string {
  const texts = [before, after].map((samples) => renderValue(median(samples, figure), figure));
  return [...new Set(texts)].join(" -> ");
}

function renderValue(value: number, figure: Figure): string {
  if (!figure.endsWith("Ms")) return String(value);
  return value === operatorMs ? "operator" : `${(value / 1_000).toFixed(1)}s`;
}
