/** Streaming gRPC client for peer clusters. Each call has its own connection. */
import type { ClientHttp2Stream } from "node:http2";
import type { Net } from "../../lib/net.ts";
import type { GrpcStreamDialer, GrpcClientStream } from "../../rpc/grpc/grpc-stream.ts";
import { encodeGrpcMessage, grpcStatus } from "../../wire/grpc/framing.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { dialSession, type DialedSession } from "./grpc-dial.ts";
import { messagesOf, writerOf } from "./grpc-messages.ts";
import { keepAlive } from "./grpc-keepalive.ts";
import { GrpcExchange, grpcHeaders } from "./http2-client.ts";

/** Matches the server's limit. */
const messageBytesMax = 50 * 1024 * 1024;
/** Consul servers close connections that ping more often than every 15 seconds. */
const keepalive = { intervalMs: 30_000, timeoutMs: 10_000 };

/** TLS requires `net` to provide real sockets. */
export function openGrpcStreamClient(net: Pick<Net, "connect">): GrpcStreamDialer {
  return {
    open: async ({ address, tls: given }, path, timeoutMs) => {
      const tls = given && { ca: given.authorities, serverName: given.serverName };
      const dialed = await dialSession(net, { address, tls }, timeoutMs);
      keepAlive(dialed.session, keepalive);
      return clientStream(dialed, path);
    },
  };
}

function clientStream({ session, hangUp }: DialedSession, path: string): GrpcClientStream {
  const exchange = new GrpcExchange(session, grpcHeaders(path));
  const { stream } = exchange;
  const write = writerOf(stream);
  session.on("error", (error) => (exchange.error ??= error));

  return {
    async *messages() {
      yield* messagesOf(stream, messageBytesMax);
      if (exchange.outcome === undefined) await closed(stream);
      const { outcome, error: cause } = exchange;
      if (outcome === undefined) {
        throw new RpcConnectionError("the connection ended", { mayHaveArrived: true, cause });
      }
      if (outcome.status !== grpcStatus.ok) throw new GrpcError(outcome.status, outcome.text);
    },

    send: async (message) => {
      if (!stream.destroyed && !stream.writableEnded) await write(encodeGrpcMessage(message));
    },
    finish: () => void stream.end(),
    close: () => {
      session.destroy();
      hangUp();
    },
  };
}

/** Trailers may come after the last byte. */
function closed(stream: ClientHttp2Stream): Promise<void> {
  return new Promise((resolve) => {
    if (stream.destroyed) resolve();
    else stream.once("close", () => resolve());
  });
}
