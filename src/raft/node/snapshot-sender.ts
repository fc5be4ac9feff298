/**
 * Sends one snapshot on a dedicated connection: the request, then exactly the announced bytes. Then reads the response.
 *
 * The next chunk is read only once the connection has accepted the previous one, so at most two are in memory.
 */
import type { Clock } from "../../lib/clock.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Connection } from "../../lib/net.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import { ByteQueue } from "./transport/byte-queue.ts";
import { decodeReply, encodeRequest } from "./transport/message-codec.ts";
import type { SnapshotTransfer, TransportResult } from "./transport/transport.ts";
import { ValueScanner } from "../../wire/msgpack/value-scanner.ts";

/** The deadline grows by one I/O timeout per this many bytes. */
const bytesPerTimeout = 256 * 1024;
const responseBytesMax = 64 * 1024;
const valuesPerResponse = 2;

/** Returns the time allowed for a snapshot of this size, computed as in hashicorp/raft. */
export function snapshotDeadlineMs(o: { readonly sizeBytes: number; readonly ioTimeoutMs: number }): number {
  return o.ioTimeoutMs * Math.max(1, Math.floor(o.sizeBytes / bytesPerTimeout));
}

export interface SenderDeps {
  readonly connection: Connection;
  readonly clock: Clock;
  readonly preamble: Uint8Array;
  readonly deadlineMs: number;
}

/** Resolves with the peer's response, or `failed` on a connection error or timeout. Rejects if `chunks` throws. */
export async function sendSnapshot(deps: SenderDeps, transfer: SnapshotTransfer): Promise<TransportResult> {
  const { connection, clock, preamble, deadlineMs } = deps;
  const exchange = new Exchange(connection);
  const timer = clock.after(deadlineMs, () => exchange.settle({ kind: "failed" }));
  try {
    if (preamble.length > 0) connection.write(preamble);
    await exchange.write(encodeRequest(transfer.message));
    await streamChunks(exchange, transfer);
    return await exchange.result;
  } finally {
    timer[Symbol.dispose]();
    connection.destroy();
  }
}

async function streamChunks(exchange: Exchange, transfer: SnapshotTransfer): Promise<void> {
  let left = transfer.message.sizeBytes;
  for await (const chunk of transfer.chunks) {
    if (exchange.isSettled) return;
    left -= chunk.length;
    if (left < 0) break;
    // Copy, because the source may reuse the chunk while the connection still holds it.
    await exchange.write(chunk.slice());
  }
  if (left !== 0) throw new StorageError("failed", "the snapshot's size differs from the announced size");
}

class Exchange {
  readonly result: Promise<TransportResult>;
  readonly #connection: Connection;
  readonly #received = new ByteQueue();
  readonly #scanner = new ValueScanner();
  #resolve: (result: TransportResult) => void = () => undefined;
  #isSettled = false;
  #drained: (() => void) | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.result = new Promise((resolve) => {
      this.#resolve = resolve;
    });
    this.#scanner.start(0, valuesPerResponse);
    connection.handle({
      data: (bytes) => this.#take(bytes),
      ended: () => this.settle({ kind: "failed" }),
      closed: () => this.settle({ kind: "failed" }),
      drained: () => this.#wake(),
    });
  }

  get isSettled(): boolean {
    return this.#isSettled;
  }

  /** Resolves when more may be written. */
  async write(bytes: Uint8Array): Promise<void> {
    if (this.#isSettled || this.#connection.write(bytes)) return;
    await new Promise<void>((resolve) => {
      this.#drained = resolve;
    });
  }

  settle(result: TransportResult): void {
    if (this.#isSettled) return;
    this.#isSettled = true;
    this.#resolve(result);
    this.#wake();
  }

  #wake(): void {
    const wake = this.#drained;
    this.#drained = undefined;
    wake?.();
  }

  #take(bytes: Uint8Array): void {
    if (this.#isSettled) return;
    this.#received.push(bytes);
    try {
      const end = this.#scanner.scan(this.#received.bytes);
      if (end !== undefined) {
        const reply = decodeReply("installSnapshot", this.#received.take(end));
        this.settle(reply.kind === "response" ? reply : { kind: "failed", remoteError: reply.error });
      } else if (this.#received.length > responseBytesMax) this.settle({ kind: "failed" });
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.settle({ kind: "failed" });
    }
  }
}
