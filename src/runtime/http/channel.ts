import type { Socket } from "node:net";
import type { HttpResponse } from "../../http/types.ts";
import type { ConnectionRequest } from "./connection-request.ts";

/**
 * Passes one request at a time to the app, on whichever thread that runs. Its requests share one `signal`.
 *
 * An HTTP/1 connection has one channel. An HTTP/2 connection has one for each concurrent stream.
 */
export interface Channel {
  /** Never throws or rejects. */
  readonly app: (request: ConnectionRequest) => Promise<HttpResponse> | HttpResponse;
  /** Called with HTTP/1 input that arrives between requests. Returns true if it has taken the input and the socket. */
  readonly divert?: (bytes: Buffer) => boolean;
  /** Replaces `setImmediate`. */
  readonly defer?: (run: () => void) => void;
  readonly close?: () => void;
}

export type OpenChannel = (socket: Socket) => Channel;

export function isHttp2(socket: Socket): boolean {
  return "alpnProtocol" in socket && socket.alpnProtocol === "h2";
}
