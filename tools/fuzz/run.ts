/** Runs fuzz targets and records input counts, crashes and memory use. */
import { drainMicrotasks } from "bun:jsc";
import { createHash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRng } from "../../src/lib/rng.ts";
import { makeInput } from "./mutate.ts";
import type { FuzzTarget, FuzzTargetPlan } from "./target.ts";

/** Hang threshold: an input must exceed it in two consecutive runs. */
const slowMs = 1_000;
const crashesMax = 5;
const memoryEvery = 256;

export interface Crash {
  readonly target: string;
  readonly number: number;
  /** The error with its stack, or the duration of a hang. */
  readonly what: string;
  /** Path of the saved input. */
  readonly path: string;
}

export interface FuzzReport {
  readonly name: string;
  readonly inputCount: number;
  readonly inputBytes: number;
  readonly crashes: readonly Crash[];
  readonly seconds: number;
  readonly slowestMs: number;
  /** Peak RSS of the process during this target. */
  readonly rssMax: number;
}

export interface FuzzLimits {
  readonly seed: number;
  /** The run stops at whichever limit is reached first. */
  readonly seconds: number;
  readonly inputsMax: number;
}

/** Directory for crashing inputs. */
export const crashFolder = join(tmpdir(), "proconsul-fuzz");

/** Fuzzes one target. Its errors are reported as crashes, not thrown. */
export async function fuzz(plan: FuzzTargetPlan, limits: FuzzLimits): Promise<FuzzReport> {
  const rng = seededRng(limits.seed).fork(plan.name);
  let target = plan.open();
  const crashes: Crash[] = [];
  const startedMs = performance.now();
  const elapsedS = (): number => (performance.now() - startedMs) / 1_000;
  let inputCount = 0;
  let inputBytes = 0;
  let slowestMs = 0;
  let rssMax = process.memoryUsage.rss();
  while (inputCount < limits.inputsMax && elapsedS() < limits.seconds && crashes.length < crashesMax) {
    const input = makeInput(rng, { form: plan.form, seeds: target.seeds, words: plan.words ?? [] });
    const retained = input.slice();
    inputCount += 1;
    inputBytes += input.length;
    const { what, tookMs } = attempt(target, input);
    slowestMs = Math.max(slowestMs, tookMs);
    if (inputCount % memoryEvery === 0) {
      rssMax = Math.max(rssMax, process.memoryUsage.rss());
      // Bun frees some memory only between event loop iterations.
      await new Promise((resolve) => void setImmediate(resolve));
    }
    // Retries a slow input, since a busy host can delay any single run.
    const isSlow = tookMs > slowMs && attempt(plan.open(), retained.slice()).tookMs > slowMs;
    if (what === undefined && !isSlow) continue;
    crashes.push(
      save(plan.name, {
        number: inputCount,
        input: retained,
        what: what ?? `it took ${Math.round(tookMs)} ms`,
      }),
    );
    target = plan.open();
  }
  return { name: plan.name, inputCount, inputBytes, crashes, seconds: elapsedS(), slowestMs, rssMax };
}

/** Runs a saved input on a fresh target. Returns the failure, if any. */
export function replay(plan: FuzzTargetPlan, input: Uint8Array): string | undefined {
  const { what, tookMs } = attempt(plan.open(), input);
  return what ?? (tookMs > slowMs ? `it took ${Math.round(tookMs)} ms` : undefined);
}

function attempt(
  target: FuzzTarget,
  input: Uint8Array,
): { readonly what: string | undefined; readonly tookMs: number } {
  const elapsedMs = stopwatch();
  try {
    target.run(input);
    drainMicrotasks();
    return { what: undefined, tookMs: elapsedMs() };
  } catch (error) {
    const what = error instanceof Error ? (error.stack ?? error.message) : String(error);
    const text = error instanceof Error && !what.includes(error.message) ? `${error.message}\n${what}` : what;
    return { what: text, tookMs: elapsedMs() };
  }
}

/** Measures the lesser of wall and CPU time, since a busy host may deschedule the process. */
function stopwatch(): () => number {
  const startMs = performance.now();
  const before = process.cpuUsage();
  return () => {
    const { user, system } = process.cpuUsage(before);
    return Math.min(performance.now() - startMs, (user + system) / 1_000);
  };
}

function save(
  target: string,
  found: { readonly number: number; readonly input: Uint8Array; readonly what: string },
): Crash {
  mkdirSync(crashFolder, { recursive: true });
  const name = `${target}-${createHash("sha1").update(found.input).digest("hex").slice(0, 12)}`;
  const path = join(crashFolder, name);
  writeFileSync(path, found.input);
  return { target, number: found.number, what: found.what, path };
}
