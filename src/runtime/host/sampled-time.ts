/** Converts main thread samples into CPU profiles and trace runs. */
import type { TraceRun, TraceSample } from "../../wire/pprof/execution-trace.ts";
import type { Profile, ProfileFrame } from "../../wire/pprof/profile.ts";
import type { SampleSegment } from "./sampling.ts";

/** V8's name for idle samples. JavaScriptCore takes none while idle. */
const idleName = "(idle)";
const microsecondNs = 1_000;

interface Sample {
  readonly atUs: number;
  readonly stack: readonly ProfileFrame[];
}

/** Aggregates CPU time by stack. Counts samples, because the time between two may include sleep. */
export function cpuProfile(segments: readonly SampleSegment[]): Omit<Profile, "timeNs"> {
  const samples = segments.flatMap((segment) => {
    const counts = new Map<readonly ProfileFrame[], number>();
    for (const { stack } of samplesOf(segment)) counts.set(stack, (counts.get(stack) ?? 0) + 1);
    return [...counts].map(([stack, count]) => ({
      stack,
      values: [count, count * segment.intervalUs * microsecondNs],
    }));
  });
  const lengthUs = segments.reduce((sum, { profile }) => sum + profile.endTime - profile.startTime, 0);
  const periodUs = Math.max(...segments.map(({ intervalUs }) => intervalUs));
  return {
    valueTypes: [
      ["samples", "count"],
      ["cpu", "nanoseconds"],
    ],
    samples,
    durationNs: BigInt(Math.round(lengthUs)) * BigInt(microsecondNs),
    period: { type: ["cpu", "nanoseconds"], value: BigInt(periodUs * microsecondNs) },
  };
}

/**
 * Groups samples into runs of activity. Only a gap of several samples ends a run, since a busy machine may miss some.
 */
export function runsOf(segments: readonly SampleSegment[]): readonly TraceRun[] {
  const beganUs = segments[0]?.profile.startTime ?? 0;
  const runs: { fromUs: number; toUs: number; samples: TraceSample[] }[] = [];
  for (const segment of segments) {
    const { intervalUs } = segment;
    for (const { atUs: timeUs, stack } of samplesOf(segment)) {
      const atUs = timeUs - beganUs;
      const last = runs.at(-1);
      if (last === undefined || atUs - last.toUs > 2 * intervalUs) {
        runs.push({ fromUs: atUs, toUs: atUs + intervalUs, samples: [{ atUs, stack }] });
      } else {
        last.samples.push({ atUs, stack });
        last.toUs = atUs + intervalUs;
      }
    }
  }
  return runs;
}

/** Returns the non-idle samples. Samples of one node share their stack array. */
function samplesOf({ profile }: SampleSegment): readonly Sample[] {
  const { nodes, samples = [], timeDeltas = [], startTime } = profile;
  const parents = new Map<number, number>();
  const frames = new Map<number, ProfileFrame>();
  for (const { id, children = [], callFrame } of nodes) {
    for (const child of children) parents.set(child, id);
    frames.set(id, {
      name: callFrame.functionName === "" ? "(anonymous)" : callFrame.functionName,
      file: callFrame.url.replace(/^file:\/\//u, ""),
      line: callFrame.lineNumber + 1,
    });
  }

  const stacks = new Map<number, readonly ProfileFrame[]>();
  const stackOf = (leaf: number): readonly ProfileFrame[] => {
    const known = stacks.get(leaf);
    if (known !== undefined) return known;
    const stack: ProfileFrame[] = [];
    for (let at: number | undefined = leaf; at !== undefined; at = parents.get(at)) {
      const frame = frames.get(at);
      if (frame !== undefined) stack.push(frame);
    }
    stacks.set(leaf, stack);
    return stack;
  };

  let atUs = startTime;
  const worked: Sample[] = [];
  for (const [index, node] of samples.entries()) {
    atUs += timeDeltas[index] ?? 0;
    if (frames.get(node)?.name !== idleName) worked.push({ atUs, stack: stackOf(node) });
  }
  return worked;
}
