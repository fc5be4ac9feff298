import { isToken } from "../../../wire/http/header-fields.ts";
import { ClientUseError } from "../errors.ts";
import { headersOf, urlOf } from "../fetch-transport.ts";
import type { HttpRequest } from "../transport.ts";

/** Matches targets that a URL parser leaves as they are: no segment begins with a dot or an escape. */
const normalTarget = /^(?:\/(?![.%])[\w\-.~$&+,:;=@%]*)+(?:\?[\w\-.~&+=%]+)?$/u;

/** Encodes an HTTP/1.1 request with the path and headers that `fetchTransport` sends. Throws `ClientUseError`. */
export function encodeRequest(
  { method: given, target, headers }: HttpRequest,
  body: Uint8Array | undefined,
  { host, acceptsGzip }: { readonly host: string; readonly acceptsGzip: boolean },
): Uint8Array {
  if (!isToken(given)) throw new ClientUseError(`Invalid HTTP method ${JSON.stringify(given)}`);
  const method = given.toUpperCase();
  let head = `${method} ${normalize(urlOf("", target))} HTTP/1.1\r\nHost: ${host}\r\nUser-Agent: proconsul-client\r\n`;
  for (const [name, value] of headersOf(headers)) head += `${name}: ${value}\r\n`;
  if (acceptsGzip) head += "Accept-Encoding: gzip\r\n";
  if (method === "GET") head += "Cache-Control: no-cache\r\n";
  const length = body?.length ?? 0;
  if (length > 0 || method === "PUT" || method === "POST") head += `Content-Length: ${length}\r\n`;
  head += "\r\n";
  const bytes = new Uint8Array(head.length + length);
  for (let at = 0; at < head.length; at += 1) bytes[at] = head.charCodeAt(at);
  if (body !== undefined) bytes.set(body, head.length);
  return bytes;
}

function normalize(target: string): string {
  if (normalTarget.test(target)) return target;
  const { pathname, search } = new URL(`http://agent${target}`);
  return pathname + search;
}
