/**
 * Relays HTTP requests that a mesh gateway forwards from peers.
 *
 * The gateway terminates TLS and puts the caller's identity in each request's XFCC header. Many callers share one
 * connection, so every request is authorized. Requests pass through unchanged.
 */
import { byteString, bytesOf, type ByteString } from "../../lib/bytes/byte-string.ts";
import type { Connection } from "../../lib/net.ts";
import { parseSpiffeId, SpiffeError } from "../../domain/spiffe.ts";
import { parseXfccUri, xfccHeader } from "./forwarded-client-cert.ts";
import { ChunkedDecoder } from "../../wire/http/chunked.ts";
import type { BodyFraming } from "../../wire/http/header-fields.ts";
import { RequestHeadParser } from "../../wire/http/request-head.ts";
import { HttpSyntaxError } from "../../wire/http/syntax-error.ts";
import { DuplexRelay } from "./duplex-relay.ts";

/** Matches Envoy's limit. */
const headBytesMax = 64 * 1024;
const headEnd = "\r\n\r\n";
const http2Text = "peers call this service over HTTP/2, which requires Envoy as its proxy";
const switching = "HTTP/1.1 101";
const refused = new TextEncoder().encode(
  "HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
);

/** Settles when both connections are closed. `mayCall` authorizes a SPIFFE ID. */
export async function relayRequests(
  gateway: Connection,
  service: Connection,
  mayCall: (uri: string) => Promise<boolean>,
): Promise<void> {
  const duplex = new DuplexRelay(gateway, service);
  const parser = new RequestHeadParser();

  try {
    for (;;) {
      const text = await takeHead(duplex);
      if (text === undefined) return duplex.end();
      if (text.startsWith("PRI ")) throw new HttpSyntaxError(505, http2Text);

      const { fields } = parser.parse(text);
      const caller = parseXfccUri(fields.get(xfccHeader) ?? "");
      if (caller === undefined || !(await mayCall(caller))) return duplex.refuse(refused);

      await duplex.send(bytesOf((text + headEnd) as ByteString));
      await passBody(duplex, fields.framing);
      // After an upgrade, the connection belongs to this caller alone.
      if (fields.has("upgrade") && byteString(await duplex.nextResponse()).startsWith(switching)) {
        return await duplex.sendAll();
      }
    }
  } catch (error) {
    duplex.destroy();
    throw error;
  } finally {
    await duplex.closed;
  }
}

/** Reports whether `uri` is a mesh gateway of this trust domain. Only those may assert a caller's identity. */
export function isGatewayOf(trustDomain: string, uri: string): boolean {
  try {
    const { kind, host } = parseSpiffeId(uri);
    return kind === "mesh-gateway" && host.toLowerCase() === trustDomain.toLowerCase();
  } catch (error) {
    if (error instanceof SpiffeError) return false;
    throw error;
  }
}

/** Reads a request head without its final blank line; `undefined` at EOF. */
async function takeHead(duplex: DuplexRelay): Promise<string | undefined> {
  let text = "";
  for (;;) {
    const bytes = await duplex.take();
    if (bytes === undefined) return undefined;
    // The terminator may span two chunks. Rescan only the overlap.
    const seam = text.slice(-headEnd.length + 1);
    const piece = seam + byteString(bytes);
    const at = piece.indexOf(headEnd);
    if (at >= 0) {
      duplex.giveBack(bytes.subarray(at + headEnd.length - seam.length));
      return text.slice(0, text.length - seam.length) + piece.slice(0, at);
    }
    text += piece.slice(seam.length);
    if (text.length > headBytesMax) throw new HttpSyntaxError(431, "Request Header Fields Too Large");
  }
}

async function passBody(duplex: DuplexRelay, framing: BodyFraming): Promise<void> {
  if (framing.kind === "none") return;
  const chunks = new ChunkedDecoder();
  let left = framing.kind === "length" ? framing.bytes : 0;
  const isOver = (): boolean => (framing.kind === "length" ? left === 0 : chunks.isDone);
  while (!isOver()) {
    const bytes = await duplex.take();
    if (bytes === undefined) return;
    const used = framing.kind === "length" ? Math.min(left, bytes.length) : chunks.push(bytes, []);
    left -= used;
    duplex.giveBack(bytes.subarray(used));
    await duplex.send(bytes.subarray(0, used));
  }
}
