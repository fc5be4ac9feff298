/** Runs `wrk` for all benchmarks. */
import { execFile } from "node:child_process";
import { randomInt } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { openTempDirectory } from "../src/runtime/data/scratch-folder.ts";
import type { Target } from "../tools/harness/measured-agent.ts";

export interface WrkRun {
  readonly url: string;
  readonly clients: number;
  readonly seconds: number;
  /** Lua script that sets `request`. */
  readonly script?: string | undefined;
  readonly header?: string | undefined;
  /** Reports unsuccessful responses on stderr, and does not reject. */
  readonly mayFail?: boolean;
}

export interface Pace {
  /** Requests per second as wrk counts them. */
  readonly rate: number;
  /** CPU time of all threads per request. Less sensitive to other load than the rate. */
  readonly cpuMicros: number;
  /** CPU time of the main thread per request. It bounds the rate on any number of cores. */
  readonly mainMicros: number;
}

export async function wrk(run: WrkRun): Promise<{ readonly count: number; readonly rate: number }> {
  const { url, clients, seconds, script, header, mayFail = false } = run;
  const args = ["-t1", `-c${clients}`, `-d${seconds}s`, "--timeout", "30s"];
  if (header !== undefined) args.push("-H", header);
  using folder = openTempDirectory("proconsul-wrk-");
  if (script !== undefined) {
    // Without a seed, every run draws the same numbers, and would find the previous run's responses in a cache.
    writeFileSync(join(folder.path, "load.lua"), `math.randomseed(${randomInt(2 ** 31)})\n${script}`);
    args.push("-s", join(folder.path, "load.lua"));
  }
  const { stdout } = await promisify(execFile)("wrk", [...args, url]);
  const read = (pattern: RegExp): number => Number(pattern.exec(stdout)?.[1] ?? 0);
  const failed = read(/Non-2xx or 3xx responses: (\d+)/u);
  if (failed > 0 && !mayFail) throw new Error(`requests failed:\n${stdout}`);
  if (failed > 0) console.error(`  ${failed} requests to ${url} failed`);
  return { count: read(/(\d+) requests in/u), rate: read(/Requests\/sec:\s+([\d.]+)/u) };
}

/** Also measures the agent's CPU time. */
export async function runWrk(target: Target, run: WrkRun): Promise<Pace> {
  const before = { all: target.cpuSeconds(), main: target.mainThreadSeconds() };
  const { count, rate } = await wrk({ mayFail: true, ...run });
  return {
    rate,
    cpuMicros: ((target.cpuSeconds() - before.all) * 1e6) / count,
    mainMicros: ((target.mainThreadSeconds() - before.main) * 1e6) / count,
  };
}
