/** The leader's check of the sequence numbers of agents' catalog updates (A11 in docs/internals/registry.md). */
import * as codes from "../../domain/errors/codes.ts";
import { RpcError, type UpdateSequence } from "../../wire/rpc/method.ts";

/** Bounds on memory, since the caller chooses the sender ID. Together they allow about 15 MB. */
const sendersMax = 100_000;
const senderLengthMax = 36;

/** The highest sequence number of each sender. Local to the server, never replicated. */
export class UpdateOrder {
  /** In the order of use, so the first is the one to evict. */
  readonly #latest = new Map<string, UpdateSequence>();
  readonly #sendersMax: number;

  constructor(capacity = sendersMax) {
    this.#sendersMax = capacity;
  }

  /** Records an authorized update just before its proposal. Throws `RpcError` if a later one was proposed. */
  admit(sequence: UpdateSequence): void {
    const { Sender: sender, Run: run, Number: number } = sequence;
    if (sender.length > senderLengthMax) throw new RpcError("Invalid sender ID in the sequence number");
    const latest = this.#latest.get(sender);
    if (latest !== undefined && (run - latest.Run || number - latest.Number) < 0) {
      throw new RpcError(codes.supersededUpdate.text);
    }
    this.#latest.delete(sender);
    this.#latest.set(sender, sequence);
    for (const oldest of this.#latest.keys()) {
      if (this.#latest.size <= this.#sendersMax) break;
      this.#latest.delete(oldest);
    }
  }
}
