/**
 * Messages between the main thread and an HTTP thread.
 *
 * The main thread numbers the sockets that it hands over, and the HTTP thread numbers its HTTP connections.
 * A connection has one request at a time, so its number also identifies the request. Each `Channel` of HTTP/2 counts as
 * a connection.
 */
import type { RepeatPermit } from "../../../lib/retention/repeat-permits.ts";
import type { ListenerTls } from "../../tls/listener-tls.ts";
import type { HttpRefusal } from "../refusals.ts";
import type { ConnectionLimits } from "../connections.ts";

export interface ThreadData {
  /** One word: the number of the last socket that the thread has taken. */
  readonly adopted: Int32Array;
  readonly limits: ConnectionLimits;
  /** `RepeatPermits.words`; absent on a client agent. */
  readonly permitWords: Int32Array | undefined;
  /** See `LoadMeter`. */
  readonly loadWords: Int32Array;
}

export type Chunk = string | Uint8Array;

export type ToThread =
  | readonly [kind: "certificate", tls: ListenerTls]
  | readonly [kind: "adopt", socket: number, fd: number, isTls: boolean, received: Uint8Array | undefined]
  | readonly [kind: "close"]
  /** Asks for `synced`, after the reports of the sockets that have closed so far. */
  | readonly [kind: "sync"]
  | ToConnection;

export type ToConnection =
  | readonly [kind: "read", connection: number, bytesMax: number, wantsProgress: boolean]
  /** Like `read`, for `HttpRequest.readPart`. */
  | readonly [kind: "readPart", connection: number]
  /** Makes the following response a `Download`. */
  | readonly [kind: "download", connection: number, sizeBytes: number | undefined]
  | readonly [kind: "permit", connection: number, permit: RepeatPermit]
  /** Asks for `sent` once the following response is written. */
  | readonly [kind: "track", connection: number]
  /** `headers` is JSON. Without `body`, the thread pulls it in parts. */
  | readonly [kind: "response", connection: number, status: number, headers: string, body: Chunk | undefined]
  /** `undefined` ends the body. */
  | readonly [kind: "part", connection: number, part: Chunk | undefined]
  | readonly [kind: "broken", connection: number];

export type ToMain =
  | readonly [kind: "ready"]
  | readonly [kind: "stopped"]
  | readonly [kind: "synced"]
  | readonly [kind: "released", socket: number]
  | readonly [kind: "returned", socket: number, fd: number, received: Uint8Array]
  | readonly [kind: "refused", reason: HttpRefusal]
  | readonly [kind: "refusedTls", from: string, reason: string]
  | readonly [kind: "opened", connection: number, address: string, port: number | undefined, isHttp2: boolean]
  | FromConnection;

export type FromConnection =
  /** `body` is Latin-1, and present if it is small and has already arrived. */
  | readonly [
      kind: "request",
      connection: number,
      head: string,
      wantsPermit: boolean,
      body: string | undefined,
    ]
  | readonly [kind: "progress", connection: number, receivedBytes: number]
  | readonly [kind: "body", connection: number, bytes: Uint8Array]
  /** Without `problem`, the body is too large. */
  | readonly [kind: "unreadable", connection: number, problem: string | undefined]
  /** Starts a streamed body, or reports the length of a part that has been written. */
  | readonly [kind: "pull", connection: number, writtenLength: number]
  | readonly [kind: "sent", connection: number]
  /** The client has closed its sending side. */
  | readonly [kind: "ended", connection: number]
  | readonly [kind: "aborted", connection: number]
  | readonly [kind: "closed", connection: number];
