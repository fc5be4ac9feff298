/** Groups and ranks callers. */
import { otherCallers, weightOf } from "../../lib/load/caller-table.ts";
import { CallerLoad, type LoadReport } from "./structs.ts";

export const dimensions: readonly string[] = ["token", "node", "operation"];

export interface LoadView {
  readonly by: readonly string[];
  readonly top: number;
}

export function callerWeight({ ThreadMs, Requests, Bytes, Watches }: CallerLoad): number {
  return weightOf({ threadMs: ThreadMs, requests: Requests, bytes: Bytes }, Watches);
}

/** Returns the heaviest groups, followed by one row for all others. */
export function rankCallers(rows: readonly CallerLoad[], { by, top }: LoadView): readonly CallerLoad[] {
  const ungrouped = {
    ...(by.includes("token") ? {} : { AccessorID: "", Description: "" }),
    ...(by.includes("node") ? {} : { Node: "", Address: "", ViaNode: "", ViaAddress: "" }),
    ...(by.includes("operation") ? {} : { Operation: "" }),
  };
  const groups = new Map<string, CallerLoad>();
  for (const given of rows) {
    if (given.Address === otherCallers) continue;
    const row = { ...given, ...ungrouped };
    const key = `${row.AccessorID} ${row.Address} ${row.Operation} ${row.ViaAddress} ${row.ViaNode}`;
    groups.set(key, sum(row, groups.get(key) ?? CallerLoad.zero));
  }
  const ranked = [...groups.values()].toSorted((a, b) => callerWeight(b) - callerWeight(a));
  const rest = [...ranked.splice(top), ...rows.filter(({ Address }) => Address === otherCallers)];
  const other = CallerLoad.make({ Address: otherCallers, Operation: otherCallers });
  return rest.length === 0 ? ranked : [...ranked, rest.reduce((all, row) => sum(all, row), other)];
}

export function mergeReports(reports: readonly LoadReport[], view: LoadView): LoadReport {
  return {
    Agents: reports.flatMap(({ Agents }) => Agents ?? []).toSorted((a, b) => (a.Name < b.Name ? -1 : 1)),
    Callers: rankCallers(
      reports.flatMap(({ Callers }) => Callers ?? []),
      view,
    ),
    Slow: reports
      .flatMap(({ Slow }) => Slow ?? [])
      .toSorted((a, b) => b.TimeMs - a.TimeMs)
      .slice(0, view.top),
  };
}

function sum(a: CallerLoad, b: CallerLoad): CallerLoad {
  return {
    ...a,
    Requests: a.Requests + b.Requests,
    Errors: a.Errors + b.Errors,
    Bytes: a.Bytes + b.Bytes,
    ThreadMs: Math.round((a.ThreadMs + b.ThreadMs) * 1_000) / 1_000,
    Watches: a.Watches + b.Watches,
  };
}
