/** Runs the loads of `interop/beside-etcd` against several targets in turn. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { printRow, ratios, renderFigure } from "./table.ts";

const run = promisify(execFile);
const text = { type: "string" } as const;
export const goLoadOptions = { only: text, seconds: text, rounds: text };

/** Each load's rates, by target and round. */
type Rates = Map<string, number[][]>;

/** Returns the path of the program. */
export async function buildGoLoads(folder: string): Promise<string> {
  const client = join(folder, "client");
  await run("go", ["build", "-o", client, "."], {
    cwd: join(import.meta.dirname, "../../interop/beside-etcd"),
  });
  return client;
}

export async function measureGoLoads(
  client: string,
  targets: readonly { readonly args: readonly string[]; readonly env?: Readonly<Record<string, string>> }[],
  { only = "", seconds = "3", rounds = "3" }: Partial<Record<keyof typeof goLoadOptions, string>>,
): Promise<Rates> {
  const rates: Rates = new Map();
  for (let round = 0; round < Number(rounds); round += 1) {
    for (const [at, { args, env }] of targets.entries()) {
      const { stdout } = await run(client, [...args, seconds, only], { env: { ...process.env, ...env } });
      for (const line of stdout.trim().split("\n")) {
        const [name = "", rate] = line.split("\t");
        const byTarget = rates.get(name) ?? targets.map(() => []);
        byTarget[at]?.push(Number(rate));
        rates.set(name, byTarget);
      }
    }
  }
  return rates;
}

export function printMedians(rates: Rates): void {
  for (const [name, byTarget] of rates) {
    const medians = byTarget.map((all) => all.toSorted((a, b) => a - b)[all.length >> 1] ?? 0);
    printRow([name, ...medians.map(renderFigure), ...ratios(medians, "more")]);
  }
}
