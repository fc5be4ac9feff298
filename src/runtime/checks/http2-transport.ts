/** Sends one HTTP/2 request over a TLS connection. */
import { STATUS_CODES } from "node:http";
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http2";
import type { Socket } from "node:net";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { openSession } from "../net/http2-client.ts";
import type { HttpProbeResponse, HttpRequest } from "./http-request.ts";

/** HTTP/2 forbids these. Source: RFC 9113, section 8.2.2. */
const connectionHeaders: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-connection",
  "upgrade",
]);
/** The runtimes' defaults, 128 fields and 64 KB, are far below Go's. */
const limits = { maxHeaderListPairs: 100_000, settings: { maxHeaderListSize: 10 * 1024 * 1024 } };

/** Resolves with the head of the response. */
export function sendHttp2(request: HttpRequest, socket: Socket): Promise<HttpProbeResponse> {
  return new Promise((resolve, reject) => {
    // The authority is unused: the connection exists, and the request names its own.
    const session = openSession("https://localhost", socket, limits);
    session.on("error", reject);
    session.on("close", () => reject(new Error("EOF")));
    const endStream = request.body.length === 0;
    const stream = session.request(headersOf(request), { endStream });
    const close = (): void => {
      session.destroy();
      socket.destroy();
    };
    stream.on("error", reject);
    stream.on("close", () => reject(new Error("EOF")));
    socket.once("close", close);
    stream.on("response", (headers) => {
      const status = Number(headers[":status"]);
      const location = headers.location as ByteString | undefined;
      const statusText = STATUS_CODES[status] ?? "";
      resolve({ status, statusText, location, headers: joined(headers), body: stream, close });
    });
    if (!endStream) stream.end(request.body);
  });
}

function headersOf({ method, authority, target, fields }: HttpRequest): OutgoingHttpHeaders {
  const values = new Map<string, string[]>();
  for (const [given, value] of fields) {
    const name = given.toLowerCase();
    if (!connectionHeaders.has(name)) values.set(name, [...(values.get(name) ?? []), value]);
  }
  const pseudo = { ":method": method, ":scheme": "https", ":authority": authority, ":path": target };
  return { ...pseudo, ...Object.fromEntries(values) };
}

function joined(headers: IncomingHttpHeaders): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(headers)
      .filter(([name, value]) => !name.startsWith(":") && value !== undefined)
      .map(([name, value = ""]) => [name, typeof value === "string" ? value : value.join(", ")]),
  );
}
