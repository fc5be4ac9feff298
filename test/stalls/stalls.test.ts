/**
 * Finds stalls: work that holds the event loop for longer, the more rows there are.
 *
 * Each scenario runs at two sizes, and its longest turn is counted in steps, not in time. A failure shows the stacks of
 * that turn. Slice the work (`src/lib/async/sliced-work.ts`) to pass.
 */
import { expect, test } from "bun:test";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { findOperation } from "../../src/wire/api/find-operation.ts";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import type { Measurement } from "./measure.ts";
import type { Group } from "./scenario.ts";
import { groups, sizeFactor } from "./scenarios.ts";
import { bounded, withoutLargeRows } from "./unmeasured.ts";

const routeName = ({ method, path }: { method: string; path: string }): string =>
  `${method} ${path.replace(/^\/v1\//u, "")}`;

function problemOf({ name, smallSteps, large }: Measurement, group: Group): string | undefined {
  const batchSteps = group.scenarios.find((one) => one.name === name)?.batchSteps ?? group.batchSteps ?? 0;
  const perRow = large.steps / (sizeFactor * group.size);
  const text = `${name}: ${smallSteps} steps, then ${large.steps} (${perRow.toFixed(1)} per row)`;
  // The slack covers a slice that ends one batch later.
  const isGrowing = large.steps > Math.max(1.5 * smallSteps + 250, batchSteps);
  return isGrowing ? [text, ...large.stacks].join("\n  ") : undefined;
}

/** One process measures all groups, since loading and compiling the server costs as much as a small group. */
async function measureGroups(): Promise<readonly Measurement[]> {
  const { stdout } = await promisify(execFile)(process.execPath, [join(import.meta.dirname, "measure.ts")]);
  return stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Measurement);
}

let measurements: Promise<readonly Measurement[]> | undefined;

test.each(Object.entries(groups))(
  "the longest turn does not grow with the rows: %s",
  async (name, group) => {
    const measured = (await (measurements ??= measureGroups())).filter((one) => one.group === name);
    expect(measured.filter(({ smallSteps }) => smallSteps > 0)).toHaveLength(group.scenarios.length);
    expect(measured.flatMap((one) => problemOf(one, group) ?? []).join("\n")).toBe("");
  },
  600_000,
);

test.each([
  ["many rows", undefined, bounded],
  ["few large rows", true, withoutLargeRows],
] as const)("each route has either a scenario with %s or a reason", (_, countsBytes, reasons) => {
  const scenarios = Object.values(groups).flatMap((one) =>
    one.countsBytes === countsBytes ? one.scenarios : [],
  );
  const measured = new Set(
    scenarios.flatMap(({ name }) => {
      const [, method = "", path = ""] = /^([A-Z]+) ([^?,]+)/u.exec(name) ?? [];
      const found = findOperation(method, path.startsWith("/") ? path : `/v1/${path}`);
      return found === undefined ? [] : [routeName({ method, path: found.path })];
    }),
  );
  const patterns = Object.values(reasons).flat();
  const matches = (pattern: string, route: string): boolean =>
    new RegExp(`^${pattern.replace(/[{}.]/gu, "\\$&").replaceAll("*", ".*")}$`, "u").test(route);
  const routes = areas.flatMap(entriesOf).map(routeName);
  expect(
    routes.filter((route) => measured.has(route) === patterns.some((one) => matches(one, route))),
  ).toEqual([]);
  expect(patterns.filter((one) => !routes.some((route) => matches(one, route)))).toEqual([]);
});
