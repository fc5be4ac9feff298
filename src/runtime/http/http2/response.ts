/** Encodes responses, and writes them to HTTP/2 streams. */
import type { ServerHttp2Stream } from "node:http2";
import type { HttpResponse } from "../../../http/types.ts";
import type { RepeatCache } from "../../../lib/retention/repeat-cache.ts";
import { toResponseFields } from "../../../wire/http/http2-fields.ts";
import { hasBody } from "../../../wire/http/response-head.ts";
import type { ConnectionOptions } from "../connection.ts";

/** The runtime copies what it cannot send at once, so it gets one piece at a time. */
const pieceBytes = 128 * 1024;
const noBody = new Uint8Array();

export interface Http2Options extends Omit<ConnectionOptions, "repeats"> {
  readonly repeats: RepeatCache<BufferedResponse> | undefined;
}

export interface BufferedResponse {
  readonly fields: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

export function toBufferedResponse(
  { status, headers }: HttpResponse,
  content: string | Uint8Array,
): BufferedResponse {
  const fields = toResponseFields(status, headers);
  if (!hasBody(status)) return { fields, body: noBody };
  const body = typeof content === "string" ? Buffer.from(content) : content;
  fields["content-length"] = String(body.length);
  return { fields, body };
}

/** Ignores all calls once the stream is closed. */
export class ResponseWriter {
  readonly #stream: ServerHttp2Stream;
  /** `stalled`: the client has read nothing since the last call of `checkStalled`. */
  #state: "idle" | "writing" | "stalled" = "idle";
  #wake: (() => void) | undefined;

  constructor(stream: ServerHttp2Stream) {
    this.#stream = stream;
  }

  get isOpen(): boolean {
    return !this.#stream.destroyed && !this.#stream.closed && this.#stream.session !== undefined;
  }

  send({ fields, body }: BufferedResponse): void {
    if (!this.writeHead(fields, body.length > 0)) return;
    if (body.length <= pieceBytes) this.end(body);
    else void this.write(body).then(() => this.end());
  }

  /** Returns true if the body must follow. The runtime ends the response to a HEAD request by itself. */
  writeHead(fields: BufferedResponse["fields"], hasContent: boolean): boolean {
    if (!this.isOpen) return false;
    this.#stream.respond(fields, { endStream: !hasContent });
    if (this.#stream.writableEnded) this.#state = "writing";
    return !this.#stream.writableEnded;
  }

  /** Resolves when the socket has taken the bytes, or the stream has closed. */
  async write(bytes: Uint8Array): Promise<void> {
    for (let at = 0; at < bytes.length && this.isOpen; at += pieceBytes) {
      this.#state = "writing";
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        this.#stream.write(bytes.subarray(at, at + pieceBytes), () => resolve());
      });
    }
    this.#state = "idle";
  }

  end(bytes?: Uint8Array): void {
    this.#state = "writing";
    if (this.isOpen) this.#stream.end(bytes);
  }

  /** Returns true if one write has been pending since the previous call. */
  checkStalled(): boolean {
    if (this.#state === "stalled") return true;
    if (this.#state === "writing") this.#state = "stalled";
    return false;
  }

  closed(): void {
    this.#wake?.();
  }
}
