/** Runs one request's long work in its caller's turns, and holds the memory for its reply. */
import { isSliced, type MaybeSliced, type SlicedWork } from "../async/sliced-work.ts";
import type { Admissions } from "./admissions.ts";
import { AbandonedError } from "./callers.ts";
import type { MemoryBudget } from "./memory-budget.ts";
import type { ScratchBudget } from "./scratch-budget.ts";
import type { Admission, Claim, Job, ReadCaller, SharedBytes, SlicerQueue } from "./slicer.ts";
import type { TimeSlices } from "./time-slices.ts";
import type { LoadMonitor } from "../load/load-monitor.ts";
import type { RequestTrace } from "../load/request-trace.ts";

/** A reply up to this size needs no memory. It is also the window of an RPC stream, which arrives unasked. */
export const smallReplyBytesMax: number = 256 * 1024;
/** A read counts as large once it has computed for this long, since its size is known only at the end. */
const smallReadMsMax = 8;
/** All replies that are still arriving count as one claim toward the whole budget. */
const arrivals: SharedBytes = { bytes: Infinity };

/** The resources of one process. */
export interface Resources {
  readonly slices: TimeSlices;
  /** For replies and uploads. */
  readonly transfers: MemoryBudget;
  readonly proposals: MemoryBudget;
  /** The memory of `admissions`. */
  readonly requests: MemoryBudget;
  readonly admissions: Admissions;
  readonly scratch: ScratchBudget;
  readonly load: LoadMonitor;
}

export class ScheduledJob implements Job {
  readonly address: string;
  readonly load: LoadMonitor;
  principal: string;
  trace: RequestTrace | undefined;
  sender: Job["sender"];
  source: SharedBytes | undefined;
  /** Time of the turns since the last release. */
  spentMs = 0;
  readonly #resources: Resources;
  #isPrioritized = false;
  #reader: ReadCaller | undefined;
  #needsMemory = true;
  #claim: Claim | undefined;
  #admission: Promise<void> | undefined;
  #sourceClaim: Claim | undefined;
  #arrival: Claim | undefined;
  #body: Admission | undefined;
  #queuedCount = 0;
  #remoteCount = 0;

  constructor(resources: Resources, address: string, principal: string) {
    this.#resources = resources;
    this.address = address;
    this.load = resources.load;
    this.principal = principal;
  }

  startJob(address: string, principal = ""): Job {
    return new ScheduledJob(this.#resources, address, principal);
  }

  get scratch(): ScratchBudget {
    return this.#resources.scratch;
  }

  prioritize(): void {
    this.#isPrioritized = true;
    this.#needsMemory = false;
  }

  startRead(caller: ReadCaller): void {
    this.#reader = caller;
  }

  run<T>(work: MaybeSliced<T>, queue: SlicerQueue = "computations"): T | Promise<T> {
    if (!isSliced(work)) return work;
    return this.trace ? this.trace.step(() => this.#start<T>(work, queue)) : this.#start<T>(work, queue);
  }

  #start<T>(work: SlicedWork<T>, queue: SlicerQueue): T | Promise<T> {
    const { slices } = this.#resources;
    let step = work.next();
    if (step.done !== true && slices.hasTime) step = slices.runTurn(work, this);
    return step.done === true ? step.value : this.#finish(work, queue);
  }

  async #finish<T>(work: SlicedWork<T>, queue: SlicerQueue): Promise<T> {
    const runTurn = (): IteratorResult<undefined, T> => this.#resources.slices.runTurn(work, this);
    for (;;) {
      if (this.spentMs > smallReadMsMax && this.reserve() !== undefined) await this.#admission;
      await this.checkpoint(queue);
      // Other consumers may continue the work, so it is not closed.
      if (this.#reader?.signal?.aborted === true && this.#reader.mayStillRead !== true) {
        throw new AbandonedError();
      }
      const step = this.trace?.step(runTurn) ?? runTurn();
      if (step.done === true) return step.value;
    }
  }

  checkpoint(queue: SlicerQueue = "computations"): Promise<void> {
    const turn = this.#resources.slices.enqueue(this.#isPrioritized ? undefined : this.#caller, queue);
    this.trace?.during("thread", turn);
    if (this.#claim === undefined) return turn;
    this.#queuedCount += 1;
    void turn.then(() => (this.#queuedCount -= 1));
    return turn;
  }

  get holdsMemory(): boolean {
    return this.#claim !== undefined && this.#admission === undefined;
  }

  reserve(bytes = Infinity): Promise<void> | undefined {
    if (this.#claim !== undefined) return this.#admission;
    if (this.#reader === undefined || !this.#needsMemory || bytes <= smallReplyBytesMax) return undefined;
    const claim = (this.#claim = this.#openReply());
    // After a release, the work that waited goes on and asks again.
    this.#admission = claim.acquire(bytes, this.#reader.signal)?.then(
      () => (this.#claim === claim ? (this.#admission = undefined) : undefined),
      (error: Error) => (this.#claim === claim ? Promise.reject(error) : undefined),
    );
    return this.#admission;
  }

  hold(bytes: number): void {
    if (!this.#needsMemory) return;
    if (this.source) (this.#sourceClaim ??= this.#openReply(this.source)).resize(this.source.bytes);
    (this.#claim ??= this.#openReply()).resize(bytes);
    this.#arrival?.[Symbol.dispose]();
  }

  receive(bytes: number): Promise<void> | undefined {
    if (this.#claim !== undefined || this.#reader === undefined || !this.#needsMemory) return this.#admission;
    this.#arrival ??= this.#resources.transfers.open(`${this.#caller} arrivals`, () => true, arrivals);
    return this.#arrival.resize(bytes) ? undefined : this.reserve();
  }

  /** A write never waits, so all that it holds counts within its caller's share. */
  #openReply(shared?: SharedBytes): Claim {
    const isBusy = (): boolean => this.#queuedCount > 0;
    return this.#traced(this.#resources.transfers.open(this.#caller, isBusy, this.#reader && shared));
  }

  release(): void {
    this.spentMs = 0;
    this.#body?.pause();
    this.#claim?.[Symbol.dispose]();
    this.#sourceClaim?.[Symbol.dispose]();
    this.#arrival?.[Symbol.dispose]();
    this.#claim = this.#sourceClaim = this.#arrival = this.#admission = this.source = undefined;
  }

  /** With concurrent calls, the first reply would hold memory while the second waits for it elsewhere. */
  callRemote(): Disposable {
    if ((this.#remoteCount += 1) > 1) this.#needsMemory = false;
    this.release();
    return { [Symbol.dispose]: () => void (this.#remoteCount -= 1) };
  }

  claimUpload(): Claim {
    return this.#resources.transfers.open("uploads", () => false);
  }

  claimFrozenState(): Claim {
    return this.#traced(this.#resources.transfers.open(`${this.#caller} frozen states`, () => false));
  }

  claimProposal(): Claim {
    return this.#traced(this.#resources.proposals.open(this.#caller, () => true));
  }

  admit(bytes: number, sender: ReadCaller, subject = ""): Admission {
    const takeTurn = (): Promise<void> => this.checkpoint("requests");
    this.#body = this.#resources.admissions.enter(`${this.#caller} ${subject}`, {
      bytes,
      sender,
      trace: this.trace,
      takeTurn,
    });
    return this.#body;
  }

  overtake(subject: string): void {
    const { admissions } = this.#resources;
    if (!admissions.isEmpty) admissions.overtake(`${this.#caller} ${subject}`);
  }

  [Symbol.dispose](): void {
    this.#needsMemory = false;
    this.release();
  }

  #traced(claim: Claim): Claim {
    const acquire: Claim["acquire"] = (bytes, signal) => {
      const admission = claim.acquire(bytes, signal);
      this.trace?.during("room", admission);
      return admission;
    };
    return { ...claim, acquire };
  }

  get #caller(): string {
    return `${this.principal} ${this.address}`;
  }
}
