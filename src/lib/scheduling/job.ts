/** Runs one request's long work in its caller's turns, and holds the room for its reply. */
import { isSliced, startWork, type MaybeSliced, type SlicedWork } from "../async/sliced-work.ts";
import { AbandonedError } from "./callers.ts";
import type { Room } from "./room.ts";
import type { Claim, Job, ReadCaller, SlicerQueue } from "./slicer.ts";
import type { TimeSlices } from "./time-slices.ts";
import type { LoadMonitor } from "../load/load-monitor.ts";
import type { RequestTrace } from "../load/request-trace.ts";

/** A reply up to this size needs no room. It is also the window of an RPC stream, which arrives unasked. */
export const smallReplyBytesMax: number = 256 * 1024;
/** A read counts as large once it has computed for this long, since its size is known only at the end. */
const smallReadMsMax = 8;

/** The resources of one process. */
export interface Resources {
  readonly slices: TimeSlices;
  /** For replies and uploads. */
  readonly transfers: Room;
  readonly proposals: Room;
  readonly load: LoadMonitor;
}

export class ScheduledJob implements Job {
  readonly address: string;
  principal: string;
  trace: RequestTrace | undefined;
  sender: Job["sender"];
  /** Time of the turns so far. */
  spentMs = 0;
  readonly #resources: Resources;
  #isPrioritized = false;
  #reader: ReadCaller | undefined;
  #needsRoom = true;
  #claim: Claim | undefined;
  #admission: Promise<void> | undefined;
  /** The value of `spentMs` at the last release. */
  #releasedAtMs = 0;
  #queuedCount = 0;
  #remoteCount = 0;

  constructor(resources: Resources, address: string, principal: string) {
    this.#resources = resources;
    this.address = address;
    this.principal = principal;
  }

  startJob(address: string, principal = ""): Job {
    return new ScheduledJob(this.#resources, address, principal);
  }

  get load(): LoadMonitor {
    return this.#resources.load;
  }

  prioritize(): void {
    this.#isPrioritized = true;
    this.#needsRoom = false;
  }

  startRead(caller: ReadCaller): void {
    this.#reader = caller;
  }

  run<T>(work: MaybeSliced<T>, queue: SlicerQueue = "computations"): T | Promise<T> {
    const { trace } = this;
    if (trace === undefined || !isSliced(work)) return this.#start(work, queue);
    return trace.step(() => this.#start<T>(work, queue));
  }

  #start<T>(work: MaybeSliced<T>, queue: SlicerQueue): T | Promise<T> {
    const started = startWork(work);
    if (!isSliced(started)) return started;
    const { slices } = this.#resources;
    const step = slices.hasTime ? slices.runTurn(started, this) : undefined;
    return step?.done === true ? step.value : this.#finish(started, queue);
  }

  async #finish<T>(work: SlicedWork<T>, queue: SlicerQueue): Promise<T> {
    const runTurn = (): IteratorResult<undefined, T> => this.#resources.slices.runTurn(work, this);
    for (;;) {
      const admission = this.spentMs - this.#releasedAtMs > smallReadMsMax ? this.reserve() : undefined;
      if (admission !== undefined) await admission;
      await this.checkpoint(queue);
      // Other consumers may continue the work, so it is not closed.
      if (this.#reader?.signal?.aborted === true && this.#reader.mayStillRead !== true)
        throw new AbandonedError();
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

  get hasRoom(): boolean {
    return this.#claim !== undefined && this.#admission === undefined;
  }

  reserve(bytes?: number): Promise<void> | undefined {
    if (this.#claim !== undefined) {
      if (this.hasRoom && bytes !== undefined) this.#claim.resize(bytes);
      return this.#admission;
    }
    if (this.#reader === undefined || !this.#needsRoom || (bytes ?? Infinity) <= smallReplyBytesMax)
      return undefined;
    const { transfers } = this.#resources;
    const claim = (this.#claim = transfers.open(this.#caller, () => this.#queuedCount > 0));
    this.#admission = claim.acquire(bytes ?? Infinity, this.#reader.signal)?.then(
      () => {
        if (this.#claim === claim) this.#admission = undefined;
      },
      (error: unknown) => {
        // After a release, the work that waited goes on and asks again.
        if (this.#claim === claim) throw error;
      },
    );
    this.trace?.during("room", this.#admission);
    return this.#admission;
  }

  release(): void {
    this.#releasedAtMs = this.spentMs;
    this.#claim?.[Symbol.dispose]();
    this.#claim = undefined;
    this.#admission = undefined;
  }

  /** With concurrent calls, the first reply would hold room while the second waits for it elsewhere. */
  callRemote(): Disposable {
    if ((this.#remoteCount += 1) > 1) this.#needsRoom = false;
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

  [Symbol.dispose](): void {
    this.#needsRoom = false;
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
