/** The HTTP/2 server behind a set of gRPC sessions. */
import { constants, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import type { Duplex } from "node:stream";
import { BufferBudget } from "../../lib/async/buffer-budget.ts";
import type { Log } from "../../lib/log.ts";
import { peerHost } from "../../lib/net.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import { keepAlive, type GrpcKeepalive } from "./grpc-keepalive.ts";
import { toGrpcCall } from "./grpc-stream.ts";
import { excessHeaderBytes, HeaderBudget } from "../../wire/grpc/header-budget.ts";
import { widenWindow, windowBytes } from "./http2-window.ts";

/** The largest message has 50 MiB. */
const bufferLimits = {
  totalBytes: 64 * 1024 * 1024,
  chargeBytesMax: 56 * 1024 * 1024,
  exemptBytes: 16 * 1024,
};
const heldHeaderBytesMax = 16 * 1024 * 1024;
/** Above all that the budget allows. The runtime's default of 10 would refuse calls during a large response. */
const sessionMegabytesMax = 128;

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
    maxSessionMemory: sessionMegabytesMax,
  });
  const headerBudget = new HeaderBudget(heldHeaderBytesMax);

  const accept = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, budget: BufferBudget): void => {
    const refusal = refusalOf(headers[":method"], headers["content-type"]);
    if (refusal !== undefined) {
      stream.on("error", () => undefined);
      stream.respond({ ":status": refusal }, { endStream: true });
      return;
    }

    serve(toGrpcCall(stream, headers, budget)).catch((error: unknown) => {
      log.error("a gRPC call failed unexpectedly", { error: String(error) });
      stream.close(constants.NGHTTP2_INTERNAL_ERROR);
    });
  };

  server.on("sessionError", (error) => log.debug("gRPC connection failed", { error: error.message }));
  server.on("session", (session) => {
    const budget = new BufferBudget(bufferLimits);
    // Connections from the RPC port have no address here, so all its peers count as one client.
    const client = { address: peerHost(session.socket.remoteAddress), connection: session };
    session.on("stream", (...[stream, headers, , fields]) => {
      const bytes = excessHeaderBytes(fields);
      const fits =
        bytes === 0 || headerBudget.admit({ ...client, stream, evict: () => resetOverBudget(stream) }, bytes);
      if (fits) accept(stream, headers, budget);
      else resetOverBudget(stream);
    });
    widenWindow(session);
  });
  if (keepalive !== undefined) server.on("session", (session) => keepAlive(session, keepalive));
  return (connection) => void server.emit("connection", connection);
}

/** Clients report the code as RESOURCE_EXHAUSTED. */
function resetOverBudget(stream: ServerHttp2Stream): void {
  stream.on("error", () => undefined).close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
  // The runtime keeps a closed stream, with its headers, while it has unread or unsent data.
  setImmediate(() => stream.destroy());
}

/** Returns the HTTP error status for a non-gRPC request. */
function refusalOf(method: string | undefined, contentType: string | undefined): number | undefined {
  if (method !== "POST") return 405;
  return /^application\/grpc(?:$|[+;])/u.test(contentType ?? "") ? undefined : 415;
}
