/** Runs `wrk` against an agent, and measures the agent's CPU time meanwhile. */
import { execFile } from "node:child_process";
import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Target } from "../tools/harness/measured-agent.ts";

export interface WrkRun {
  readonly url: string;
  readonly clients: number;
  readonly seconds: number;
  /** Lua script that sets `request`. */
  readonly script?: string | undefined;
  readonly header?: string;
}

export interface Pace {
  /** Requests per second as wrk counts them. */
  readonly rate: number;
  /** CPU time of all threads per request. Less sensitive to other load than the rate. */
  readonly cpuMicros: number;
  /** CPU time of the main thread per request. It bounds the rate on any number of cores. */
  readonly mainMicros: number;
}

/** Reports unsuccessful responses, which invalidate the result. */
export async function runWrk(
  target: Target,
  { url, clients, seconds, script, header }: WrkRun,
): Promise<Pace> {
  const args = ["-t1", `-c${clients}`, `-d${seconds}s`, "--timeout", "30s"];
  if (header !== undefined) args.push("-H", header);
  const folder = mkdtempSync(join(tmpdir(), "proconsul-wrk-"));
  try {
    if (script !== undefined) {
      // Without a seed, every run draws the same numbers, and would find the previous run's responses in a cache.
      writeFileSync(join(folder, "load.lua"), `math.randomseed(${randomInt(2 ** 31)})\n${script}`);
      args.push("-s", join(folder, "load.lua"));
    }
    const before = { all: target.cpuSeconds(), main: target.mainThreadSeconds() };
    const { stdout } = await promisify(execFile)("wrk", [...args, url]);
    const failed = /Non-2xx or 3xx responses: (\d+)/.exec(stdout)?.[1];
    if (failed !== undefined) console.log(`  ${target.name}: ${failed} answers were no success`);
    const requests = Number(/(\d+) requests in/.exec(stdout)?.[1] ?? 0);
    return {
      rate: Number(/Requests\/sec:\s+([\d.]+)/.exec(stdout)?.[1] ?? 0),
      cpuMicros: ((target.cpuSeconds() - before.all) * 1e6) / requests,
      mainMicros: ((target.mainThreadSeconds() - before.main) * 1e6) / requests,
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
