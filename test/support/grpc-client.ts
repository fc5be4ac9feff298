/** Minimal gRPC client for raw messages. */
import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from "node:http2";
import { encodeGrpcMessage, GrpcFrames } from "../../src/wire/grpc/framing.ts";

const responseBytesMax = 1024 * 1024;

/** A failed call's status, such as `status 5: unknown service`. */
export class GrpcStatusError extends Error {}

export class GrpcClient implements Disposable {
  readonly #session: ClientHttp2Session;

  readonly #metadata: Readonly<Record<string, string>>;

  constructor(port: number, metadata: Readonly<Record<string, string>> = {}) {
    this.#metadata = metadata;
    this.#session = connect(`http://127.0.0.1:${port}`);
    // Errors surface in the calls.
    this.#session.on("error", () => undefined);
  }

  [Symbol.dispose](): void {
    this.#session.destroy();
  }

  /** Yields the response messages. Leaving the loop cancels the call. Throws `GrpcStatusError`. */
  async *stream(path: string, request: Uint8Array): AsyncGenerator<Uint8Array> {
    const stream = this.#session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
      ...this.#metadata,
    });
    let status: string | undefined;
    const onHeaders = (headers: IncomingHttpHeaders): void => {
      const { "grpc-status": code, "grpc-message": text } = headers;
      if (typeof code !== "string") return;
      status = `status ${code}: ${decodeURIComponent(typeof text === "string" ? text : "")}`;
    };
    stream.on("response", onHeaders);
    stream.on("trailers", onHeaders);
    stream.end(encodeGrpcMessage(request));
    const frames = new GrpcFrames(responseBytesMax);
    try {
      for await (const chunk of stream) yield* frames.push(chunk as Uint8Array);
      if (status !== "status 0: ") throw new GrpcStatusError(status ?? "no status");
    } finally {
      stream.close();
    }
  }

  /** Returns the first response message. Rejects with `GrpcStatusError`. */
  async call(path: string, request: Uint8Array = new Uint8Array(0)): Promise<Uint8Array> {
    for await (const message of this.stream(path, request)) return message;
    throw new GrpcStatusError("no message");
  }
}
