/**
 * Benchmarks the client library's CPU time per call, beside npm's `consul`, on one server:
 *
 *     bun bench/library/main.ts [--consul FOLDER] [--runtime PROGRAM] [--only PATTERN]
 *                               [--calls N] [--rounds N] [--warm-up N]
 *
 * FOLDER is where `npm install consul` ran. Each library runs in a process of its own, by default on Node.
 */
import { spawn } from "node:child_process";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { buildSdk } from "../../tools/build/sdk.ts";
import { startTarget } from "../../tools/harness/measured-agent.ts";
import { program } from "../../tools/harness/program.ts";
import { renderTables, roundOptions, takeTurns, type Sample } from "../support/rounds.ts";
import type { Load } from "./caller.ts";

const { values: options } = parseArgs({
  options: {
    consul: { type: "string" },
    runtime: { type: "string", default: "node" },
    only: { type: "string", default: "" },
    calls: { type: "string", default: "2000" },
    ...roundOptions,
  },
});

interface Caller extends Disposable {
  readonly name: string;
  /** Resolves to the CPU microseconds per call. */
  run(load: Load): Promise<number>;
}

function startCaller(name: string, args: readonly string[]): Caller {
  const child = spawn(options.runtime, args, { stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    name,
    run: async (load) => {
      child.stdin.write(`${JSON.stringify(load)}\n`);
      const line = await lines.next();
      if (line.done === true) throw new Error(`${name} has exited`);
      return Number(line.value);
    },
    [Symbol.dispose]: () => child.stdin.end(),
  };
}

await using stack = new AsyncDisposableStack();
const target = stack.adopt(await startTarget("Proconsul", program), (one) => one.stop());
const folder = join(target.dataDir, "../callers");
await buildSdk(join(folder, "sdk"), ["client"]);
const script = join(folder, "caller.mjs");
const entrypoints = [join(import.meta.dirname, "caller.ts")];
await Bun.build({ entrypoints, outdir: folder, naming: "caller.mjs", target: "node" });

const callers = [
  stack.use(startCaller("Proconsul", [script, "ours", join(folder, "sdk/all.cjs"), target.url])),
];
if (options.consul !== undefined) {
  const load = createRequire(resolve(options.consul, "package.json"));
  const { version } = load("./node_modules/consul/package.json") as { readonly version: string };
  callers.push(
    stack.use(startCaller(`consul ${version}`, [script, "npm", load.resolve("consul"), target.url])),
  );
}

const samples: Sample[] = [];
for (const verb of ["put", "get"] as const) {
  const warmUp = { verb, concurrency: 32, count: Number(options["warm-up"]) };
  for (const caller of callers) await caller.run(warmUp);

  for (const concurrency of [1, 32]) {
    const name = `kv.${verb}, ${concurrency} at once`;
    if (!new RegExp(options.only, "u").test(name)) continue;
    const measure = async (caller: Caller) => {
      const value = await caller.run({ verb, concurrency, count: Number(options.calls) });
      return [{ table: "CPU µs of the client per call", name, value, lessIsBetter: true }];
    };
    samples.push(...(await takeTurns(callers, options, measure)));
  }
}
const names = callers.map(({ name }) => name);
console.log(renderTables(names, samples));
