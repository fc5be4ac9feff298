/** HTTP/2 for tests: requests on a session, and raw frames for clients that break the rules. */
import type { ClientHttp2Session, IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http2";

export interface Http2Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** Rejects if the stream is reset. A body makes the request a PUT. */
export function sendHttp2(
  session: ClientHttp2Session,
  path: string,
  {
    headers = {},
    body,
  }: { readonly headers?: OutgoingHttpHeaders; readonly body?: string | Uint8Array } = {},
): Promise<Http2Reply> {
  return new Promise((resolve, reject) => {
    const stream = session.request({
      ":method": body === undefined ? "GET" : "PUT",
      ":path": path,
      ...headers,
    });

    const parts: Buffer[] = [];
    let received: IncomingHttpHeaders | undefined;
    stream.on("response", (fields) => (received = fields));
    stream.on("data", (part: Buffer) => parts.push(part)).on("error", reject);
    stream.on("close", () => {
      if (received === undefined || stream.rstCode !== 0) {
        reject(new Error(`reset with code ${stream.rstCode}`));
      } else resolve({ status: Number(received[":status"]), headers: received, body: Buffer.concat(parts) });
    });

    stream.end(body);
  });
}

const frameTypes = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, windowUpdate: 8, continuation: 9 };
export const endStream = 1;
const endHeaders = 4;

export function frame(
  type: keyof typeof frameTypes,
  payload: Uint8Array,
  { id = 0, flags = 0 } = {},
): Buffer {
  const header = Buffer.alloc(9);
  header.writeUIntBE(payload.length, 0, 3);
  header.set([frameTypes[type], flags], 3);
  header.writeUInt32BE(id, 5);
  return Buffer.concat([header, payload]);
}

export function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** Opens a connection whose streams have this receive window, and acknowledges the server's settings. */
export function preface(windowBytes = 2 ** 30): Buffer {
  return Buffer.concat([
    Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
    frame("settings", Buffer.concat([Buffer.of(0, 4), uint32(windowBytes)])),
    frame("settings", Buffer.of(), { flags: 1 }),
    frame("windowUpdate", uint32(2 ** 30)),
  ]);
}

/**
 * `line` is like `GET /a`. Names and values must be under 127 bytes, and `undefined` omits a field. Only a GET ends its
 * stream.
 */
export function requestFrame(
  id: number,
  line: string,
  headers: Readonly<Record<string, string | undefined>> = {},
): Buffer {
  const [method = "", path = ""] = line.split(" ");
  const fields = { ":method": method, ":scheme": "https", ":authority": "agent", ":path": path, ...headers };
  const literal = (text: string): string => String.fromCharCode(text.length) + text;
  const block = Object.entries(fields).map(([name, value]: [string, string | undefined]) =>
    value === undefined ? "" : `\0${literal(name)}${literal(value)}`,
  );
  return frame("headers", Buffer.from(block.join("")), {
    id,
    flags: endHeaders | (method === "GET" ? endStream : 0),
  });
}
