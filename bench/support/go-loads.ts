/** Runs the loads of `interop/beside-etcd` against several targets in turn. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { roundOptions, takeTurns, warmUp, type Figure, type Sample } from "./rounds.ts";

const run = promisify(execFile);
export const goLoadOptions = {
  only: { type: "string", default: "" },
  seconds: { type: "string", default: "3" },
  ...roundOptions,
} as const;
const warmUpStepSeconds = 1;
/** Operations of the warm-up that one step of a slow load counts for, by a part of its name. */
const weights = Object.entries({ "a change to": 1_000, "lock handovers": 20 });
const rateTable = "Per second";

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
  /** The processes whose CPU time is reported, by role. */
  readonly pids?: Readonly<Record<string, readonly number[]>>;
  /** Overrides the pattern of the loads. */
  readonly only?: string;
  /** Further loads by name, which return their rate. */
  readonly loads?: Readonly<Record<string, (seconds: number) => Promise<number>>>;
}

/** `cpuMicros` are those of the Go client, and then of each of `pids`. */
function figuresOf(
  name: string,
  [value = 0, ...cpuMicros]: readonly number[],
  pids: GoTarget["pids"] = {},
): readonly Figure[] {
  if (name === "spread")
    return [
      { table: "Fairness", name: "most / fewest acquisitions of a contender", value, lessIsBetter: true },
    ];
  const rate = { table: rateTable, name, value };
  if (cpuMicros.length === 0) return [rate];
  return [
    rate,
    ...Object.entries({ "Go client": [0], ...pids }).map(([role, { length }]) => ({
      table: `CPU µs of the ${role} per operation`,
      name,
      value: cpuMicros.splice(0, length).reduce((sum, one) => sum + one, 0),
      lessIsBetter: true,
    })),
  ];
}

async function runLoads(
  client: string,
  { args, pids = {}, only = "", loads = {} }: GoTarget,
  seconds: number,
): Promise<readonly Figure[]> {
  const variables = { ...process.env, MEASURED_PIDS: Object.values(pids).flat().join(" ") };
  const { stdout } = await run(client, [...args, String(seconds), only], { env: variables });
  const figures = [...stdout.matchAll(/^(.+?)\t(.+)$/gmu)].flatMap(([, name = "", values = ""]) =>
    figuresOf(name, values.split("\t").map(Number), pids),
  );
  for (const [name, load] of Object.entries(loads))
    if (new RegExp(only, "u").test(name)) figures.push(...figuresOf(name, [await load(seconds)]));
  return figures;
}

async function warmUpLoads(client: string, target: GoTarget, count: number): Promise<void> {
  const step = async (chosen: GoTarget): Promise<readonly Figure[]> =>
    (await runLoads(client, chosen, warmUpStepSeconds)).filter(({ table }) => table === rateTable);
  // The first step also finds the names of the loads.
  for (const { name, value } of count === 0 ? [] : await step(target)) {
    const weight = weights.find(([part]) => name.includes(part))?.[1] ?? 1;
    await warmUp(count / weight - value * warmUpStepSeconds, async () => {
      const [rate] = await step({ ...target, only: `^${name}$` });
      return (rate?.value ?? 0) * warmUpStepSeconds;
    });
  }
}

export async function measureGoLoads(
  client: string,
  targets: readonly GoTarget[],
  options: Readonly<Record<"only" | "seconds" | "rounds" | "warm-up", string>>,
): Promise<readonly Sample[]> {
  const chosen = targets.map((target) => ({ only: options.only, ...target }));
  for (const target of chosen) await warmUpLoads(client, target, Number(options["warm-up"]));
  return takeTurns(chosen, options, (target) => runLoads(client, target, Number(options.seconds)));
}
