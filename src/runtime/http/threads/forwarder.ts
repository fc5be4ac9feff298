/** The app of one connection on an HTTP thread: forwards each request to the main thread's `RemoteConnection`. */
import type { Download, HttpResponse } from "../../../http/types.ts";
import { must, unreachable } from "../../../lib/assert.ts";
import { BodyTooLargeError, messageOf } from "../../../lib/errors.ts";
import type { ConnectionRequest } from "../connection-request.ts";
import type { Chunk, FromConnection, ToConnection } from "./messages.ts";
import { systemClock } from "../../clock.ts";

/** Bodies up to this size travel with their request. */
const inlineBytesMax = 64 * 1024;

export class Forwarder {
  readonly #id: number;
  readonly #send: (message: FromConnection) => void;
  #request: ConnectionRequest | undefined;
  #respond: ((response: HttpResponse) => void) | undefined;
  #download: Download | undefined;
  /** Parts of the streamed body that have arrived and are not yet written. */
  readonly #arrived: (Chunk | undefined | Error)[] = [];
  #wake: (() => void) | undefined;
  readonly #reportEnd = (): void => this.#send(["ended", this.#id]);

  constructor(id: number, send: (message: FromConnection) => void) {
    this.#id = id;
    this.#send = send;
  }

  forward(request: ConnectionRequest): Promise<HttpResponse> {
    if (this.#request === undefined) {
      request.signal.addEventListener("abort", () => this.#send(["aborted", this.#id]));
    }
    this.#request = request;
    const bytes = request.content.peek(inlineBytesMax);
    const body = bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
    this.#send(["request", this.#id, request.text, request.repeat !== undefined, body]);
    request.onEnded = this.#reportEnd;
    if (request.hasEnded) this.#reportEnd();
    return new Promise((resolve) => (this.#respond = resolve));
  }

  receive(message: ToConnection): void {
    const request = must(this.#request, "a message must follow a request");
    switch (message[0]) {
      case "read":
        return void this.#read(request, message[2], message[3]);
      case "readPart":
        return void this.#readPart(request);

      case "download":
        // The main thread releases the source when this channel closes.
        this.#download = { sizeBytes: message[2], release: () => undefined };
        return;
      case "permit":
        must(request.repeat, "a permit must be wanted").permit = message[2];
        return;
      case "track":
        return void request.onSent(() => this.#send(["sent", this.#id]));
      case "response": {
        const [, , status, headers, body = this.#parts()] = message;
        this.#respond?.({
          status,
          headers: JSON.parse(headers) as HttpResponse["headers"],
          body,
          download: this.#download,
        });
        this.#download = undefined;
        // Its promise would keep the body in memory after the connection has sent or dropped it.
        this.#respond = undefined;
        return;
      }
      case "part":
        return this.#arrive(message[2]);
      case "broken":
        return this.#arrive(new Error("the source of the response failed"));
      default:
        unreachable(message);
    }
  }

  async #read(request: ConnectionRequest, bytesMax: number, wantsProgress: boolean): Promise<void> {
    const report = (bytes: number): void => this.#send(["progress", this.#id, bytes]);
    try {
      this.#send(["body", this.#id, await request.body(bytesMax, wantsProgress ? report : undefined)]);
    } catch (error) {
      this.#send(["unreadable", this.#id, error instanceof BodyTooLargeError ? undefined : messageOf(error)]);
    }
  }

  async #readPart(request: ConnectionRequest): Promise<void> {
    try {
      const part = await request.readPart();
      this.#send(["body", this.#id, part]);
      systemClock.heap?.recordGarbage(part.length);
    } catch (error) {
      this.#send(["unreadable", this.#id, messageOf(error)]);
    }
  }

  #arrive(part: Chunk | undefined | Error): void {
    this.#arrived.push(part);
    this.#wake?.();
  }

  /** Reports each part once it is written, so a slow client holds the handler back. */
  async *#parts(): AsyncGenerator<Chunk> {
    this.#send(["pull", this.#id, 0]);
    for (;;) {
      if (this.#arrived.length === 0) await new Promise<void>((resolve) => (this.#wake = resolve));
      const part = this.#arrived.shift();
      if (part === undefined) return;
      if (part instanceof Error) throw part;
      yield part;
      this.#send(["pull", this.#id, part.length]);
    }
  }
}
