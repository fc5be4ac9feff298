/** Connection pool for votes and TimeoutNow. Each connection carries one request at a time. */
import * as codes from "../../../domain/errors/codes.ts";
import { ResponseTimeoutError, RequestLane, toTransportResult } from "./request-lane.ts";
import type { LaneResult, LaneDeps, LaneRequest } from "./request-lane.ts";
import type { TransportResult } from "./transport.ts";

/** Same pool size as in Consul. */
const idleMax = 3;
/** Further concurrent requests fail. The core normally has at most a vote and a TimeoutNow in flight. */
const busyMax = 16;

export interface ControlPoolDeps extends LaneDeps {
  /** Reports whether the peer is known to close the connection on a pre-vote. */
  readonly lacksPreVote: () => boolean;
}

export class ControlPool {
  readonly #deps: ControlPoolDeps;
  readonly #idle: RequestLane[] = [];
  readonly #busy = new Set<RequestLane>();
  #isClosed = false;

  constructor(deps: ControlPoolDeps) {
    const lost = (lane: RequestLane, error: Error): void => {
      const at = this.#idle.indexOf(lane);
      if (at >= 0) this.#idle.splice(at, 1);
      else if (error instanceof ResponseTimeoutError) deps.lost(lane, error);
    };
    this.#deps = { ...deps, lost };
  }

  /** Sends without waiting for a flush. Never rejects. */
  async send(request: LaneRequest): Promise<TransportResult> {
    if (this.#busy.size >= busyMax) return { kind: "failed" };
    const pooled = this.#idle.pop();
    if (pooled !== undefined) {
      const result = await this.#sendOn(pooled, request);
      // The pooled connection may be stale after a peer restart. Raft RPCs are idempotent, so retry on a new one.
      if (result.kind !== "gone" || this.#isClosed) return toTransportResult(result);
    }
    const result = await this.#sendOn(new RequestLane(this.#deps), request);
    // A peer without pre-vote must not block this server's election. Any other closes for reasons such as a refused
    // certificate, which say nothing about its vote.
    if (result.kind === "gone" && request.kind === "requestPreVote" && this.#deps.lacksPreVote()) {
      return { kind: "failed", remoteError: codes.unexpectedCommand.text };
    }
    return toTransportResult(result);
  }

  /** Closes connections idle since `beforeMs`. Returns true if none remain. */
  sweep(beforeMs: number): boolean {
    for (const lane of this.#idle.splice(0)) {
      if (lane.lastUsedMs < beforeMs) lane.close();
      else this.#idle.push(lane);
    }
    return this.#idle.length + this.#busy.size === 0;
  }

  close(): void {
    this.#isClosed = true;
    for (const lane of [...this.#busy, ...this.#idle.splice(0)]) lane.close();
  }

  async #sendOn(lane: RequestLane, request: LaneRequest): Promise<LaneResult> {
    this.#busy.add(lane);
    const result = lane.send(request);
    lane.flush();
    const settled = await result;
    this.#busy.delete(lane);
    if (lane.isConnected && !this.#isClosed && this.#idle.length < idleMax) this.#idle.push(lane);
    else lane.close();
    return settled;
  }
}
