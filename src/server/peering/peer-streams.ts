/** The open peering streams of this server, at most one per peering. */
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { RunningStream, type OpenedCall, type StreamDeps } from "./running-stream.ts";

export class PeeringStreams {
  readonly #deps: StreamDeps;
  readonly #open = new Map<string, RunningStream>();
  /** The peering ID of each stream that is open or still stores its imports. */
  readonly #importing = new Map<RunningStream, string>();
  #isLeading = false;

  constructor(deps: StreamDeps) {
    this.#deps = deps;
  }

  /** Only the leader may have streams, since only it can store imports. */
  get isLeading(): boolean {
    return this.#isLeading;
  }

  lead(): void {
    this.#isLeading = true;
  }

  /** Fails all streams with `reason`, so that peers look for the new leader. */
  resign(reason: Error): void {
    this.#isLeading = false;
    for (const stream of this.#open.values()) stream.fail(reason);
  }

  /** IDs of the peerings with an open stream. */
  get ids(): readonly string[] {
    return [...this.#open.keys()];
  }

  get(id: string): RunningStream | undefined {
    return this.#open.get(id);
  }

  /** Runs a stream until it ends; rejects unless it closed gracefully. Replaces an existing stream of the peering. */
  async run(call: OpenedCall): Promise<void> {
    const { ID } = call.peering;
    if (!this.#isLeading) throw new GrpcError("failedPrecondition", "this server is not the leader");
    this.#open.get(ID)?.fail(new GrpcError("aborted", "another stream of this peering was opened"));
    const stream = new RunningStream(this.#deps, call);
    this.#open.set(ID, stream);
    this.#importing.set(stream, ID);
    try {
      await stream.run();
    } finally {
      if (this.#open.get(ID) === stream) this.#open.delete(ID);
      void stream.stored().then(() => this.#importing.delete(stream));
    }
  }

  /** Notifies the peer that the peering was deleted locally. */
  delete(id: string): void {
    this.#open.get(id)?.delete();
  }

  /** Settles once all resources received for the peering are stored, also those of streams that have ended. */
  async settled(id: string): Promise<void> {
    for (const [stream, ID] of this.#importing) if (ID === id) await stream.stored();
  }
}
