/**
 * Converts the header lists of HTTP/2. A request becomes the head that HTTP/1.1 would send, so both protocols share one
 * parser and its limits. Source: RFC 9113 sections 8.2 and 8.3.
 */
import { byteString } from "../../lib/bytes/byte-string.ts";
import { isToken } from "./header-fields.ts";
import { HttpSyntaxError } from "./syntax-error.ts";

const lineBreaks = /[\r\n]/;
const plainValue = /^(?:[!-~](?:[ -~]*[!-~])?)?$/;
const controls = /[^\t -~\u0080-\uffff]/g;
const utf8 = new TextEncoder();
/** Fields that HTTP/2 forbids. An operator may have them in `http_config.response_headers`. */
const connectionFields: ReadonlySet<string> = new Set([
  "connection",
  "http2-settings",
  "keep-alive",
  "proxy-connection",
  "te",
  "transfer-encoding",
  "upgrade",
]);

/** `list` alternates names and values. Returns the input of `RequestHeadParser`. Throws `HttpSyntaxError`. */
export function renderRequestHead(list: readonly string[]): string {
  let method = "";
  let path = "";
  let host: string | undefined;
  let lines = "";
  for (let at = 0; at < list.length; at += 2) {
    const name = list[at] ?? "";
    const value = list[at + 1] ?? "";
    if (lineBreaks.test(name) || lineBreaks.test(value)) {
      throw new HttpSyntaxError(400, "malformed header field");
    }
    if (name === ":method") method = value;
    else if (name === ":path") path = value;
    // Pseudo-headers come first, so `:authority` wins.
    else if (name === ":authority" || name === "host") host ??= value;
    else if (name !== ":scheme") lines += `\r\n${name}: ${value}`;
  }
  return `${method} ${path} HTTP/1.1\r\nhost: ${host ?? ""}${lines}`;
}

/** Returns lower-case names, and values as UTF-8 bytes. Control characters become spaces, since clients reject them. */
export function toResponseFields(
  status: number,
  headers: Readonly<Record<string, string>>,
): Record<string, string> {
  const fields: Record<string, string> = { ":status": String(status) };
  for (const given in headers) {
    const name = given.toLowerCase();
    if (connectionFields.has(name) || !isToken(name)) continue;
    const value = headers[given] as string;
    fields[name] = plainValue.test(value)
      ? value
      : byteString(utf8.encode(value.replace(controls, " ").trim()));
  }
  fields["vary"] = fields["vary"] === undefined ? "Accept-Encoding" : `${fields["vary"]}, Accept-Encoding`;
  return fields;
}
