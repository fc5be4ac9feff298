/** Sends snapshots in chunks, one for each request. See docs/internals/retention.md#snapshots-of-change-streams. */
import { streamProgressTimeoutMs } from "../../domain/watches/stream-limits.ts";
import type { Claim } from "../../lib/scheduling/slicer.ts";
import type { StreamChunk, StreamChunkRequest } from "../../wire/structs/stream.ts";
import type { Caller, ServerContext } from "../context.ts";
import { firstPosition, sharingKeyOf, versionOf, type FrozenState, type Position } from "./frozen-state.ts";
import type { FrozenStates } from "./frozen-states.ts";
import type { Subscription } from "./stream-events.ts";

/** Characters after which a chunk ends. A reply of this size needs no memory. */
const chunkUnits = 128 * 1024;
/** A further transfer ends the oldest one. */
const transfersMax = 65_536;

export interface ChunkCall {
  readonly server: ServerContext;
  readonly caller: Caller;
  /** Applies the caller's current permissions. Throws `PermissionDeniedError`. */
  authorize(): Subscription & { readonly epoch: string };
}

type Content = Pick<StreamChunk, "Events" | "Transfer" | "Epoch" | "Index">;

/** One subscriber's progress. */
interface Transfer {
  readonly state: FrozenState;
  readonly hold: Disposable;
  readonly secret: string | undefined;
  /** The epoch covers it too, but with a hash that a chosen name could match. */
  readonly namespace: string;
  readonly epoch: string;
  /** Number and start of the last chunk sent, which a retry asks for again. */
  number: number;
  last: Position;
  next: Position;
  deadline: Disposable;
}

/** A request for a first chunk. */
interface Start {
  readonly version: number;
  claim: Claim | undefined;
}

export class SnapshotTransfers {
  readonly #states: FrozenStates;
  readonly #transfers = new Map<string, Transfer>();

  constructor(states: FrozenStates) {
    this.#states = states;
  }

  /** Returns the first chunk. If more follow, it first waits for memory for their state. */
  async start(call: ChunkCall): Promise<Content> {
    const { caller } = call;
    const start: Start = { version: versionOf(caller.scope), claim: undefined };
    try {
      for (;;) {
        const wanted = { key: sharingKeyOf(caller.scope, call.authorize().topics), version: start.version };
        if (this.#states.isCostly(wanted)) await caller.job.reserve();
        await caller.refresh?.();
        const outcome = await this.#tryStart(call, start);
        if (!("admission" in outcome)) return outcome;
        if (!(await this.#states.waitForMemory(outcome.admission, wanted))) {
          start.claim?.[Symbol.dispose]();
          start.claim = undefined;
        }
        await caller.refresh?.();
      }
    } finally {
      start.claim?.[Symbol.dispose]();
    }
  }

  /** Drops the state if there is no memory for it, so that a waiting request holds no rows. */
  async #tryStart(call: ChunkCall, start: Start): Promise<Content | { readonly admission: Promise<void> }> {
    const { server, caller } = call;
    const { epoch, ...subscription } = call.authorize();
    const state = this.#states.get(caller.scope, subscription, start.version);
    const { events, next } = await caller.job.run(
      state.read(subscription.authorizer, firstPosition, chunkUnits),
    );
    caller.job.release();
    const content = { Events: events, Transfer: "", Epoch: epoch, Index: state.index };
    if (next === undefined) return content;

    const bytes = state.bytes + chunkUnits;
    if (start.claim !== undefined) start.claim.resize(bytes);
    else if (!this.#states.isHeld(state)) {
      start.claim = caller.job.claimFrozenState();
      const admission = start.claim.acquire(bytes, caller.signal);
      if (admission !== undefined) return { admission };
    }

    const hold = this.#states.hold(state, start.claim);
    start.claim = undefined;
    const id = server.uuid();
    const progress = { number: 0, last: firstPosition, next, deadline: this.#startDeadline(server, id) };
    const { namespace } = caller.scope;
    this.#transfers.set(id, { state, hold, secret: caller.secret, namespace, epoch, ...progress });
    if (this.#transfers.size > transfersMax) this.#end(this.#transfers.keys().next().value ?? id);
    return { ...content, Transfer: id };
  }

  /** Tests whether the request asks for a chunk that has not been sent yet. */
  isProgress({ Transfer: id, Chunk: number }: StreamChunkRequest): boolean {
    return this.#transfers.get(id)?.number === number - 1;
  }

  /** Returns a later chunk, or `undefined` if the caller must start over. */
  async continue(call: ChunkCall, request: StreamChunkRequest): Promise<Content | undefined> {
    const { server, caller } = call;
    const { Transfer: id, Chunk: number } = request;
    const { authorizer, epoch } = call.authorize();
    const transfer = this.#transfers.get(id);
    if (transfer?.namespace !== caller.scope.namespace || transfer.secret !== caller.secret) return undefined;
    if (this.isProgress(request)) {
      transfer.deadline[Symbol.dispose]();
      transfer.deadline = this.#startDeadline(server, id);
      transfer.number = number;
      transfer.last = transfer.next;
    }
    if (request.Cancel || transfer.epoch !== epoch || transfer.number !== number) return this.#end(id);
    const { state, last } = transfer;
    const { events, next } = await caller.job.run(state.read(authorizer, last, chunkUnits));
    const isWithdrawn = await caller.job.run(state.isWithdrawn(caller.scope, last, next));
    caller.job.release();
    if (isWithdrawn) return this.#end(id);
    if (next === undefined) this.#end(id);
    else if (transfer.number === number) transfer.next = next;
    return { Events: events, Transfer: next === undefined ? "" : id, Epoch: epoch, Index: state.index };
  }

  #startDeadline({ clock }: ServerContext, id: string): Disposable {
    return clock.after(streamProgressTimeoutMs, () => this.#end(id));
  }

  #end(id: string): undefined {
    const transfer = this.#transfers.get(id);
    this.#transfers.delete(id);
    transfer?.deadline[Symbol.dispose]();
    transfer?.hold[Symbol.dispose]();
  }
}
