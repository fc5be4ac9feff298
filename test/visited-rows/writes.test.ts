/**
 * No write visits more rows beside ten times as much unrelated data, apart from the exceptions in `writes.ts`. The
 * count includes the leader's routines that the write wakes.
 */
import { beforeAll, expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { findOperation } from "../../src/wire/api/find-operation.ts";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import { grownTables, VisitCounter, type Visits } from "./counter.ts";
import { Leader } from "./leader.ts";
import { parseRead } from "./measure.ts";
import { lines, narrowReads } from "./reads.ts";
import { mine, unrelated, writeClusterRows, writeRows, writerOf } from "./rows.ts";
import { exceptions, routines, unmeasured, writes } from "./writes.ts";

interface Growth {
  readonly line: string;
  readonly table: string;
  readonly text: string;
}

const namespaces = ["", "team"];
const growth: Growth[] = [];

beforeAll(async () => {
  using counter = new VisitCounter();
  const leader = new Leader();
  const { world } = leader;
  const write = writerOf(world);
  const measureBeside = async (names: readonly string[]): Promise<(readonly Visits[])[]> => {
    for (const Name of names) {
      await writeClusterRows(world, Name);
      if (Name !== mine) await write("PUT namespace", { Name });
      for (const namespace of Name === mine ? namespaces : [...namespaces, Name]) {
        await writeRows(writerOf(world, namespace), Name, Name);
      }
    }
    const counts = [];
    for (const namespace of namespaces) counts.push(await leader.measure(counter, namespace));
    return counts;
  };

  await world.start({ withRoutines: false });
  const Service = { Service: "consul", Meta: { grpc_tls_port: "1" } };
  await write("PUT catalog/register", { Node: "server", Address: "192.0.2.9", Service });
  await write("PUT namespace", { Name: "team" });
  const first = await measureBeside([mine, ...unrelated.slice(0, 2)]);
  const last = await measureBeside(unrelated.slice(2));

  for (const [side, namespace] of namespaces.entries()) {
    for (const [at, line] of writes.entries()) {
      for (const { table, text } of grownTables(first[side]?.[at] ?? {}, last[side]?.[at] ?? {}, slack)) {
        growth.push({ line, table, text: `${line} after ${writes[at - 1]} in "${namespace}": ${text}` });
      }
    }
  }
}, 120_000);

/** A write looks up several ranges, each of which may end at another's row. */
const slack = 3;

function excuses(exception: (typeof exceptions)[number], { line, table }: Growth): boolean {
  return exception.writes.test(line) && exception.tables.split(" ").includes(table);
}

test("no write visits unrelated rows, nor does a routine that it wakes", () => {
  const unexcused = growth.filter((one) => !exceptions.some((exception) => excuses(exception, one)));
  expect(unexcused.map(({ text }) => text)).toEqual([]);
});

test("each exception would fail that test", () => {
  const unneeded = exceptions.filter((exception) => !growth.some((one) => excuses(exception, one)));
  expect(unneeded.map(({ reason }) => reason)).toEqual([]);
});

test("each route other than GET has an entry in writes.ts, or is a read", () => {
  const covered = [...writes, ...narrowReads, ...Object.values(unmeasured).flatMap(lines)]
    .map((line) => parseRead(line.replace("!", "")))
    .map(({ method, path }) => `${method} ${findOperation(method, path.replace(/\?.*/u, ""))?.path}`);
  const routes = areas.flatMap(entriesOf).map(({ method, path }) => `${method} ${path}`);
  expect(routes.filter((route) => !route.startsWith("GET ") && !covered.includes(route))).toEqual([]);
});

test("each leader's routine has an entry in writes.ts", () => {
  const folder = join(import.meta.dirname, "../../src/server");
  const found = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts") && !/\.test\.|testing/u.test(path))
    .filter((path) =>
      /leaderController\(|new LeaderRoutine\(/u.test(readFileSync(join(folder, path), "utf8")),
    )
    .map((path) => path.replaceAll("\\", "/").replace(/\.ts$/u, ""));
  expect(found.sort()).toEqual(Object.values(routines).flatMap(lines).sort());
});
