/** The HTTP/2 server behind a set of gRPC sessions. */
import { constants, createServer, type ServerHttp2Stream } from "node:http2";
import type { Duplex } from "node:stream";
import type { Log } from "../../lib/log.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import { keepAlive, type GrpcKeepalive } from "./grpc-keepalive.ts";
import { toGrpcCall } from "./grpc-stream.ts";
import { widenWindow, windowBytes } from "./grpc-window.ts";

export interface GrpcServerOptions {
  /** Maximum concurrent streams per connection. */
  readonly streamsMax: number;
  /** Pings each connection and closes it on timeout. Default: no pings. */
  readonly keepalive?: GrpcKeepalive;
}

/** Returns a function that runs HTTP/2 on a connection, and passes each call to `serve`. */
export function createGrpcServer(
  serve: (call: GrpcCall) => Promise<void>,
  log: Log,
  { streamsMax, keepalive }: GrpcServerOptions,
): (connection: Duplex) => void {
  const server = createServer({
    settings: { maxConcurrentStreams: streamsMax, initialWindowSize: windowBytes },
  });
  server.on("stream", (stream, headers) => {
    // Server streams always have this type.
    const http2Stream = stream as ServerHttp2Stream;
    const refusal = refusalOf(headers[":method"], headers["content-type"]);
    if (refusal !== undefined) {
      http2Stream.on("error", () => undefined);
      http2Stream.respond({ ":status": refusal }, { endStream: true });
      return;
    }
    serve(toGrpcCall(http2Stream, headers)).catch((error: unknown) => {
      log.error("a gRPC call failed unexpectedly", { error: String(error) });
      http2Stream.close(constants.NGHTTP2_INTERNAL_ERROR);
    });
  });
  server.on("sessionError", (error) => log.debug("gRPC connection failed", { error: error.message }));
  server.on("session", widenWindow);
  if (keepalive !== undefined) server.on("session", (session) => keepAlive(session, keepalive));
  return (connection) => void server.emit("connection", connection);
}

/** Returns the HTTP error status for a non-gRPC request. */
function refusalOf(method: string | undefined, contentType: string | undefined): number | undefined {
  if (method !== "POST") return 405;
  return /^application\/grpc(?:$|[+;])/u.test(contentType ?? "") ? undefined : 415;
}
