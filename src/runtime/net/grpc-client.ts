/** Streaming gRPC client for peer clusters. Each call has its own connection. */
import type { ClientHttp2Session, ClientHttp2Stream } from "node:http2";
import type { Net } from "../../lib/net.ts";
import type { GrpcStreamDialer, GrpcClientStream } from "../../rpc/grpc-stream.ts";
import { encodeGrpcMessage, grpcStatus } from "../../wire/grpc/framing.ts";
import { grpcOutcome, type GrpcOutcome } from "../../wire/grpc/outcome.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { dialSession } from "./grpc-dial.ts";
import { messagesOf, writeAll } from "./grpc-messages.ts";
import { keepAlive } from "./grpc-keepalive.ts";

/** Matches the server's limit. */
const messageBytesMax = 50 * 1024 * 1024;
/** Consul servers close connections that ping more often than every 15 seconds. */
const keepalive = { intervalMs: 30_000, timeoutMs: 10_000 };

/** TLS requires `net` to provide real sockets. */
export function openGrpcStreamClient(net: Pick<Net, "connect">): GrpcStreamDialer {
  return {
    open: async ({ address, tls: given }, path, timeoutMs) => {
      const tls = given && { ca: given.authorities, serverName: given.serverName };
      const { session, hangUp } = await dialSession(net, { address, tls }, timeoutMs);
      keepAlive(session, keepalive);
      return new ClientStream(session, path, hangUp);
    },
  };
}

class ClientStream implements GrpcClientStream {
  readonly #session: ClientHttp2Session;
  readonly #stream: ClientHttp2Stream;
  readonly #hangUp: () => void;
  /** A trailers-only response carries its status in the headers. */
  #outcome: GrpcOutcome | undefined;
  #error: Error | undefined;

  constructor(session: ClientHttp2Session, path: string, hangUp: () => void) {
    this.#session = session;
    this.#hangUp = hangUp;
    this.#stream = session.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
    });
    const onHeaders = (headers: Readonly<Record<string, unknown>>): void => {
      this.#outcome = grpcOutcome(headers) ?? this.#outcome;
    };
    const failed = (error: Error): void => void (this.#error ??= error);
    session.on("error", failed);
    this.#stream.on("response", onHeaders);
    this.#stream.on("trailers", onHeaders);
    this.#stream.on("error", failed);
  }

  async *messages(): AsyncGenerator<Uint8Array> {
    yield* messagesOf(this.#stream, messageBytesMax);
    if (this.#outcome === undefined) await closed(this.#stream);
    if (this.#outcome === undefined) {
      throw new RpcConnectionError("the connection ended", { mayHaveArrived: true, cause: this.#error });
    }
    const { status, text } = this.#outcome;
    if (status !== grpcStatus.ok) throw new GrpcError(status, text);
  }

  async send(message: Uint8Array): Promise<void> {
    if (this.#stream.destroyed || this.#stream.writableEnded) return;
    await writeAll(this.#stream, encodeGrpcMessage(message));
  }

  finish(): void {
    this.#stream.end();
  }

  close(): void {
    this.#session.destroy();
    // The session does not close the connection.
    this.#hangUp();
  }
}

/** Trailers may come after the last byte. */
function closed(stream: ClientHttp2Stream): Promise<void> {
  return new Promise((resolve) => {
    if (stream.destroyed) resolve();
    else stream.once("close", () => resolve());
  });
}
