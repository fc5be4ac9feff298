/** CPU, heap and task profiles and execution traces of this process. */
import { getHeapSpaceStatistics } from "node:v8";
import { gzipSync } from "node:zlib";
import { pause } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { encodeTrace } from "../../wire/pprof/execution-trace.ts";
import { encodeProfile, type Profile, type ProfileSample } from "../../wire/pprof/profile.ts";
import { cpuProfile, runsOf } from "./sampled-time.ts";
import { Sampler } from "./sampling.ts";
import { ProcessMeter } from "./system-facts.ts";

/** A CPU profile is already running. The message matches Go's. */
export class ProfilingBusyError extends ProconsulError {
  readonly code = "profiling-busy";
  constructor() {
    super("Could not enable CPU profiling: cpu profiling already in use");
  }
}

/** Produces profiles in gzipped pprof format. */
export interface Profiler {
  /** Samples the CPU for the duration, or until `signal` aborts. Rejects with `ProfilingBusyError`. */
  cpu(durationMs: number, signal: AbortSignal): Promise<Uint8Array>;
  /** Records the main thread's activity in Go's execution trace format. */
  trace(durationMs: number, signal: AbortSignal): Promise<Uint8Array>;
  /** Summarizes the current heap. */
  heap(): Promise<Uint8Array>;
  /** Counts pending timers and open descriptors. */
  tasks(): Promise<Uint8Array>;
}

const millisecondNs = 1_000_000n;
/** 100 Hz, as in Go. */
const profileIntervalUs = 10_000;
/** A trace needs a finer time resolution. */
const traceIntervalUs = 1_000;

export function createProfiler(clock: Clock): Profiler {
  const sampler = new Sampler();
  let isBusy = false;
  return {
    cpu: async (durationMs, signal) => {
      if (isBusy) throw new ProfilingBusyError();
      isBusy = true;
      try {
        const startNs = BigInt(Math.floor(clock.wallMs())) * millisecondNs;
        const measured = await sampler.measure(profileIntervalUs, () => pause(clock, durationMs, signal));
        return pack({ ...cpuProfile(measured), timeNs: startNs });
      } finally {
        isBusy = false;
      }
    },
    trace: async (durationMs, signal) =>
      encodeTrace(runsOf(await sampler.measure(traceIntervalUs, () => pause(clock, durationMs, signal)))),
    heap: async () =>
      pack({ ...(await heapProfile()), timeNs: BigInt(Math.floor(clock.wallMs())) * millisecondNs }),
    tasks: async () => pack({ ...taskProfile(), timeNs: BigInt(Math.floor(clock.wallMs())) * millisecondNs }),
  };
}

function pack(profile: Profile): Uint8Array {
  return gzipSync(encodeProfile(profile));
}

function row(name: string, values: readonly number[]): ProfileSample {
  return { stack: [{ name, file: "", line: 0 }], values };
}

/** Reports object counts by type on Bun, and bytes by heap space on Node. */
async function heapProfile(): Promise<Omit<Profile, "timeNs">> {
  const samples = "Bun" in globalThis ? await bunHeap() : nodeHeap();
  return {
    valueTypes: [
      ["inuse_objects", "count"],
      ["inuse_space", "bytes"],
    ],
    samples,
    durationNs: 0n,
  };
}

async function bunHeap(): Promise<readonly ProfileSample[]> {
  const { heapStats } = await import("bun:jsc");
  const { objectTypeCounts, heapSize, extraMemorySize } = heapStats();
  return [
    ...Object.entries(objectTypeCounts).map(([type, count]) => row(type, [count, 0])),
    row("(bytes of all objects)", [0, heapSize]),
    row("(bytes that objects hold beside the heap)", [0, extraMemorySize]),
  ];
}

function nodeHeap(): readonly ProfileSample[] {
  return getHeapSpaceStatistics().map((space) => row(space.space_name, [0, space.space_used_size]));
}

/** Counts open resources by kind, in place of Go's goroutine profile. */
function taskProfile(): Omit<Profile, "timeNs"> {
  const counts = Object.entries(new ProcessMeter().openTasks());
  return {
    valueTypes: [["goroutine", "count"]],
    samples: [row("(main thread)", [1]), ...counts.map(([kind, count]) => row(kind, [count]))],
    durationNs: 0n,
  };
}
