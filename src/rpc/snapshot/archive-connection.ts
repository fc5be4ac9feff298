/** Either end of a snapshot RPC. Each direction carries one msgpack header, and then an archive until EOF. */
import { ChunkPipe } from "../../lib/bytes/chunk-pipe.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Connection, ConnectionHandler } from "../../lib/net.ts";
import { RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { PairReader } from "../../wire/rpc/framing.ts";

const headerBytesMax = 64 * 1024;
/** Small, because an agent may have many transfers, and the kernel buffers too. */
const heldBytesMax = 64 * 1024;

export class ArchiveConnection implements ConnectionHandler {
  /** The bytes that follow the peer's header. */
  readonly incoming: ChunkPipe;
  readonly #connection: Connection;
  readonly #onProgress: (() => void) | undefined;
  readonly #header = Promise.withResolvers<Uint8Array>();
  readonly #closing = new AbortController();
  /** Absent once the header is complete. */
  #reader: PairReader | undefined = new PairReader(headerBytesMax, 1);
  #wake: (() => void) | undefined;

  /** Calls `onProgress` when the peer has sent or taken bytes. */
  constructor(connection: Connection, onProgress?: () => void) {
    this.#connection = connection;
    this.#onProgress = onProgress;
    this.incoming = new ChunkPipe(
      Infinity,
      { pause: () => connection.pause(), resume: () => connection.resume() },
      heldBytesMax,
    );
    connection.handle(this);
  }

  /** Rejects with `DecodeError`, `RpcConnectionError` or the error given to `abort`. The owner must await it. */
  get header(): Promise<Uint8Array> {
    return this.#header.promise;
  }

  /** Aborts when the connection closes, but not on a half-close. */
  get signal(): AbortSignal {
    return this.#closing.signal;
  }

  /** Waits until the socket has room again. Returns false if the connection has closed. */
  async write(bytes: Uint8Array): Promise<boolean> {
    if (this.signal.aborted) return false;

    if (!this.#connection.write(bytes)) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    return !this.signal.aborted;
  }

  end(): void {
    this.#connection.end();
  }

  /** Closes the connection after the peer's response. */
  close(): void {
    this.#connection.destroy();
    this.closed(undefined);
  }

  /** Fails all reads, and resets the connection: the peer would take an EOF for the end of a request or an archive. */
  abort(error: Error): void {
    if (this.#connection.reset === undefined) this.#connection.destroy();
    else this.#connection.reset();
    this.#stop(error);
  }

  data(bytes: Uint8Array): void {
    this.#onProgress?.();
    const reader = this.#reader;
    if (reader === undefined) return this.incoming.write(bytes);

    try {
      reader.push(bytes);
      const header = reader.take();
      if (header === undefined) return;

      this.#reader = undefined;
      this.#header.resolve(header);
      this.incoming.write(reader.takeRest());
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.abort(error);
    }
  }

  ended(): void {
    this.#header.reject(new DecodeError("EOF"));
    this.incoming.end();
  }

  closed(error: Error | undefined): void {
    this.#stop(lostConnection(error?.message ?? "EOF"));
  }

  drained(): void {
    this.#onProgress?.();
    this.#wake?.();
  }

  #stop(error: Error): void {
    this.#header.reject(error);
    if (this.incoming.missing > 0) this.incoming.fail(error);
    this.#closing.abort();
    this.#wake?.();
  }
}

export function lostConnection(text: string): RpcConnectionError {
  return new RpcConnectionError(text, { mayHaveArrived: true });
}
