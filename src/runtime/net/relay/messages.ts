/**
 * Messages between the main thread and an RPC thread, which relays the plaintext of its connections.
 *
 * Each direction has a window: the receiver acknowledges the bytes that it has passed on, and the sender stops while
 * too many are unacknowledged.
 */
import { byteString, bytesOf, type ByteString } from "../../../lib/bytes/byte-string.ts";
import type { RpcTlsMode } from "../../../rpc/rpc-tls.ts";
import type { AcceptRules } from "../../tls/rpc-acceptor.ts";

export const windowBytes = 512 * 1024;
/** Smaller amounts are not acknowledged yet. Below `windowBytes`, so that a full window always reopens. */
export const acknowledgedBytesMin = 64 * 1024;
/** Up to this size, a string crosses threads faster than a buffer. */
const textBytesMax = 1_024;

export type Payload = ByteString | Uint8Array;

export function toPayload(bytes: Uint8Array): Payload {
  return bytes.length <= textBytesMax ? byteString(bytes) : bytes;
}

export function fromPayload(payload: Payload): Uint8Array {
  return typeof payload === "string" ? bytesOf(payload) : payload;
}

export type ToThread =
  /** Applies to the later handshakes of that mode. */
  | readonly [kind: "rules", mode: RpcTlsMode, rules: AcceptRules]
  | readonly [kind: "adopt", socket: number, fd: number]
  | readonly [kind: "handshake", socket: number, fd: number, mode: RpcTlsMode, received: Uint8Array]
  | readonly [kind: "close"]
  | ToConnection;

export type ToConnection =
  | readonly [kind: "write", socket: number, bytes: Payload]
  | readonly [kind: "delivered", socket: number, byteCount: number]
  | readonly [kind: "end", socket: number]
  | readonly [kind: "destroy", socket: number];

export type ToMain =
  | readonly [kind: "stopped"]
  | readonly [kind: "secured", socket: number, protocol: string, serverProblem: string | undefined]
  /** The socket is closed. */
  | readonly [kind: "refused", socket: number, reason: string, certificate: string | undefined]
  | readonly [kind: "data", socket: number, bytes: Payload]
  | readonly [kind: "written", socket: number, byteCount: number]
  | readonly [kind: "ended", socket: number]
  | readonly [kind: "closed", socket: number, problem: string | undefined];
