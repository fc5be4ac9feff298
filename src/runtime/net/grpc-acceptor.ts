/** gRPC server sessions: HTTP/2 over already accepted connections. HTTP/2 is loaded for the first one. */
import type { Duplex } from "node:stream";
import type { Log } from "../../lib/log.ts";
import type { Connection } from "../../lib/net.ts";
import { once } from "../../lib/once.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import { toDuplex } from "./connection-duplex.ts";
import { AuthorityRewriter } from "../../wire/grpc/authority-rewriter.ts";
import { withRewrittenHeaders } from "./http2-rewriting.ts";
import type { GrpcServerOptions } from "./grpc-server.ts";

export interface GrpcSessionOptions extends GrpcServerOptions {
  /** Receives the number of open connections whenever it changes. */
  readonly counted?: (open: number, isNew: boolean) => void;
}

/** A set of gRPC server connections. */
export interface GrpcSessions {
  accept(stream: Duplex): void;
  /** Closes all connections and their calls. */
  close(): void;
}

const serverStreamsMax = 4_096;
/** Closes the connection of an agent whose reset a network cut has lost. It counts toward that agent's limit. */
const keepalive = { intervalMs: 60_000, timeoutMs: 30_000 };

/** Returns a connection handler that passes each call to `serve`, which must end it. */
export function openGrpcAcceptor(
  serve: (call: GrpcCall) => Promise<void>,
  log: Log,
): (connection: Connection, rest: Uint8Array) => void {
  const sessions = openGrpcSessions(serve, log, { streamsMax: serverStreamsMax, keepalive });
  return (connection, rest) => sessions.accept(toDuplex(connection, rest));
}

/** Like `openGrpcAcceptor`, for Node streams. */
export function openGrpcSessions(
  serve: (call: GrpcCall) => Promise<void>,
  log: Log,
  { counted, ...options }: GrpcSessionOptions,
): GrpcSessions {
  const open = new Set<Duplex>();
  const loadServer = once(async () =>
    (await import("./grpc-server.ts")).createGrpcServer(serve, log, options),
  );

  return {
    accept: (connection) => {
      const stream = withRewrittenHeaders(connection, new AuthorityRewriter());
      open.add(stream);
      counted?.(open.size, true);
      stream.on("error", () => undefined);
      stream.on("close", () => {
        open.delete(stream);
        counted?.(open.size, false);
      });

      loadServer()
        .then((start) => (stream.destroyed ? undefined : start(stream)))
        .catch((error: unknown) => {
          log.error("cannot serve a gRPC connection", { error: String(error) });
          stream.destroy();
        });
    },

    close: () => {
      for (const stream of open) stream.destroy();
    },
  };
}
