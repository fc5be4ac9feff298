/** Runs the loads of `interop/beside-etcd` against several targets in turn. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { getOrCreate } from "../../src/lib/collections/get-or-create.ts";
import { median, printRow, ratios, renderFigure } from "./table.ts";

const run = promisify(execFile);
const text = { type: "string" } as const;
export const goLoadOptions = { only: text, seconds: text, rounds: text };

interface Result {
  readonly rate: number;
  /** CPU time per operation of the Go client, and then of each process in the variable `MEASURED_PIDS`. */
  readonly cpuMicros: readonly number[];
}

/** Each load's results, by target and round. */
type Results = Map<string, Result[][]>;

/** Returns the path of the program. */
export async function buildGoLoads(folder: string): Promise<string> {
  const client = join(folder, "client");
  await run("go", ["build", "-o", client, "."], {
    cwd: join(import.meta.dirname, "../../interop/beside-etcd"),
  });
  return client;
}

export interface GoTarget {
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Overrides the pattern of the loads. */
  readonly only?: string;
  /** Further loads by name, which return their rate. */
  readonly loads?: Readonly<Record<string, (seconds: number) => Promise<number>>>;
}

export async function measureGoLoads(
  client: string,
  targets: readonly GoTarget[],
  { only = "", seconds = "3", rounds = "3" }: Partial<Record<keyof typeof goLoadOptions, string>>,
): Promise<Results> {
  const results: Results = new Map();
  for (let round = 0; round < Number(rounds); round += 1) {
    for (const [at, { args, env, only: pattern = only, loads = {} }] of targets.entries()) {
      const record = (name: string, [rate = 0, ...cpuMicros]: readonly number[]): void =>
        void getOrCreate(results, name, () => targets.map(() => []))[at]?.push({ rate, cpuMicros });
      const { stdout } = await run(client, [...args, seconds, pattern], { env: { ...process.env, ...env } });
      for (const [, name = "", figures = ""] of stdout.matchAll(/^(.+?)\t(.+)$/gmu))
        record(name, figures.split("\t").map(Number));
      for (const [name, load] of Object.entries(loads))
        if (new RegExp(pattern, "u").test(name)) record(name, [await load(Number(seconds))]);
    }
  }
  return results;
}

export function printMedians(results: Results): void {
  for (const [name, byTarget] of results) {
    const medians = byTarget.map((all) => median(all.map(({ rate }) => rate)));
    const cells = [...medians.map(renderFigure), ...ratios(medians, "more")];
    printRow([name, ...cells.map((cell) => (cell.startsWith("NaN") ? "" : cell))]);
  }
}
