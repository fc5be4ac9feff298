/**
 * HTTP/1.1 transport on kept sockets. It never repeats a request.
 *
 * Node's `fetch` costs more than the rest of a call, and Bun's sends a PUT again if a reused connection breaks.
 */
import { NetworkError } from "../../../lib/errors/network-error.ts";
import { networkError } from "../fetch-transport.ts";
import { readAll } from "../http-client.ts";
import type { HttpReply, HttpRequest, HttpTransport } from "../transport.ts";
import type { ConnectionPool, Dialer } from "./connection-pool.ts";
import { ConnectionError, type Connection } from "./connection.ts";
import { encodeRequest } from "./request-bytes.ts";
import type { ResponseBody } from "./response-body.ts";

export interface Sockets extends Dialer {
  readonly origin: string;
  readonly acceptsGzip: boolean;
  /** Resolves after the event loop has delivered the pending events of all sockets. */
  poll(): Promise<void>;
  decompress(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
  decompressAtOnce(body: Uint8Array): Uint8Array;
}

/** A stream costs more than inflating such a body, which can grow to 4 MiB at most. */
const atOnceBytesMax = 4 * 1024;

export class DirectTransport implements HttpTransport {
  readonly #pool: ConnectionPool;
  readonly #sockets: Sockets;
  readonly #peer: { readonly host: string; readonly acceptsGzip: boolean };
  #isClosed = false;

  constructor(pool: ConnectionPool, sockets: Sockets) {
    this.#pool = pool;
    this.#sockets = sockets;
    this.#peer = { host: new URL(sockets.origin).host, acceptsGzip: sockets.acceptsGzip };
  }

  async send(request: HttpRequest): Promise<HttpReply> {
    const { body } = request;
    const buffered = body === undefined || body instanceof Uint8Array ? body : await readAll(body);
    const bytes = encodeRequest(request, buffered, this.#peer);
    // The server may have closed a connection while this process was busy or stopped.
    if (this.#pool.hasIdle) await this.#sockets.poll();
    const connection = this.#acquire(request.signal);
    const reply = await connection.send(request, bytes, (keepAlive) =>
      this.#isClosed ? connection.close() : this.#pool.release(connection, this.#sockets, keepAlive),
    );
    const isCompressed = /^(?:(?:x-)?gzip|deflate)$/iu.test(reply.header("content-encoding") ?? "");
    return isCompressed ? { ...reply, body: this.#decompress(reply.body) } : reply;
  }

  /** Closes idle connections. Pending and later requests close theirs when they finish. */
  close(): void {
    this.#isClosed = true;
    this.#pool.closeIdle(this.#sockets);
  }

  #acquire(signal: AbortSignal | undefined): Connection {
    if (signal?.aborted === true) throw networkError(signal.reason);
    try {
      return this.#pool.acquire(this.#sockets);
    } catch (cause) {
      throw new ConnectionError(cause, { isSent: false });
    }
  }

  async *#decompress(body: ResponseBody): AsyncGenerator<Uint8Array> {
    try {
      const first = await body.next();
      // An empty body is no gzip stream, but `fetch` accepts it.
      if (first.done === true) return;

      if (body.isDone && first.value.length <= atOnceBytesMax) {
        yield new Uint8Array(this.#sockets.decompressAtOnce(first.value));
        return;
      }

      for await (const chunk of this.#sockets.decompress(prepend(first.value, body))) {
        yield new Uint8Array(chunk);
      }
    } catch (cause) {
      throw cause instanceof NetworkError ? cause : networkError(cause);
    } finally {
      await body.return();
    }
  }
}

async function* prepend(first: Uint8Array, rest: ResponseBody): AsyncGenerator<Uint8Array> {
  yield first;
  yield* rest;
}
