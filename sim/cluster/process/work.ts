/** Makes a process's long work take simulated time, and counts what then has to wait. */
import { isSliced, type MaybeSliced, type SlicedWork } from "../../../src/lib/async/sliced-work.ts";
import type { Job, SlicerQueue } from "../../../src/lib/scheduling/slicer.ts";

export type WaitCounts = Record<"pausedWork" | "waitingReplies" | "waitingWrites", number>;

interface Meter {
  /** Called at each yield. */
  readonly step: () => void;
  readonly counts: WaitCounts;
}

/** Changes `job` in place, and each job that it starts. */
export function chargeWork(job: Job, meter: Meter): Job {
  const original = Object.getPrototypeOf(job) as Job;
  const counted = <T>(kind: keyof WaitCounts, result: T): T => {
    if (result instanceof Promise) meter.counts[kind] += 1;
    return result;
  };
  job.startJob = (address, principal) => chargeWork(original.startJob.call(job, address, principal), meter);
  job.run = <T>(work: MaybeSliced<T>, queue?: SlicerQueue) =>
    isSliced(work) ? counted("pausedWork", (original.run<T>).call(job, timed<T>(work, meter), queue)) : work;
  job.reserve = (bytes) => counted("waitingReplies", original.reserve.call(job, bytes));
  job.claimProposal = () => {
    const claim = original.claimProposal.call(job);
    return { ...claim, acquire: (bytes, signal) => counted("waitingWrites", claim.acquire(bytes, signal)) };
  };
  return job;
}

function* timed<T>(work: SlicedWork<T>, { step }: Meter): SlicedWork<T> {
  for (;;) {
    const next = work.next();
    if (next.done === true) return next.value;
    step();
    yield;
  }
}
