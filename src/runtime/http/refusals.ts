/** Reasons for rejecting a client, and fixed responses to those that are rejected before they send a request. */
import type { Socket } from "node:net";
import * as codes from "../../domain/errors/codes.ts";
import type { HttpSyntaxError } from "../../wire/http/syntax-error.ts";

/** Metric label for a rejected or dropped client. */
export type HttpRefusal =
  | "connections"
  | "malformed"
  | "head"
  | "slow_head"
  | "slow_body"
  | "unread"
  | "resets"
  | "buffers";

const refusalByStatus: Readonly<Partial<Record<number, HttpRefusal>>> = { 408: "slow_head", 431: "head" };

export function refusalOf({ status }: HttpSyntaxError): HttpRefusal {
  return refusalByStatus[status] ?? "malformed";
}

/** Time for a rejected client to read the error response. */
const refusalMs = 250;
export const tooManyConnectionsResponse = closingResponse(
  "429 Too Many Requests",
  `${codes.tooManyConnections.text}, please rate limit your calls\n`,
);
export const httpsRequiredResponse = closingResponse(
  "400 Bad Request",
  "this port speaks HTTPS: write https:// before its address\n",
);

/** Discards the client's input, because unread bytes would cause a reset that loses the response. */
export function refuse(socket: Socket, response: string): void {
  socket.on("error", () => undefined);
  socket.on("end", () => socket.destroy());
  socket.resume();
  socket.end(response);
  setTimeout(() => socket.destroy(), refusalMs).unref();
}

/** Builds a fixed response that closes the connection. */
function closingResponse(status: string, text: string): string {
  const head = [
    `HTTP/1.1 ${status}`,
    "Content-Type: text/plain",
    `Content-Length: ${text.length}`,
    "Connection: close",
  ];
  return [...head, "", text].join("\r\n");
}
