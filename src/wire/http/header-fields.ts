/**
 * Parses request headers and determines the body framing.
 *
 * Parsing is strict wherever leniency would allow request smuggling. It rejects folded lines, whitespace before the
 * colon, bare CR or LF, a conflicting or non-numeric `Content-Length`, transfer codings other than `chunked`, and both
 * headers together. Source: RFC 9112 sections 5 and 6; RFC 9110 section 5.
 */
import { detachString } from "../../lib/text/detach-string.ts";
import { HttpSyntaxError } from "./syntax-error.ts";

/** Limit on header fields per request. */
export const headerFieldsMax = 1000;

export type BodyFraming =
  | { readonly kind: "none" }
  | { readonly kind: "length"; readonly bytes: number }
  | { readonly kind: "chunked" };

const token = /^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/;
/** A token, a colon, and then visible characters, spaces, tabs and non-ASCII bytes. */
const fieldLine = /^[!#$%&'*+\-.^_`|~0-9A-Za-z]+:[\t -~\u0080-\u00ff]*$/;
const digits = /^0{0,20}[0-9]{1,15}$/;
/** A value is a slice, which retains the whole head. */
const retainableHeadLength = 512;
const noBody: BodyFraming = { kind: "none" };

/** Tests for an RFC 9110 token, such as a method or a field name. */
export function isToken(text: string): boolean {
  return token.test(text);
}

/** Parsed headers with lower-case names. The first of repeated fields wins, as in Consul. */
export class HeaderFields {
  readonly #values: ReadonlyMap<string, string>;
  /** Copies of the values read so far, if the head is too long to be retained by one that outlives the request. */
  readonly #taken: Map<string, string> | undefined;
  readonly framing: BodyFraming;
  /** The `Connection` option; `undefined` means the default of the HTTP version. */
  readonly connection: "close" | "keep-alive" | undefined;
  /** The sender waits for `100 Continue` before it sends the body. */
  readonly expectsContinue: boolean;

  constructor(values: ReadonlyMap<string, string>, headLength = Infinity) {
    this.#taken = headLength > retainableHeadLength ? new Map() : undefined;
    this.#values = values;
    this.framing = framingOf(values);
    this.connection = connectionOf(values.get("connection"));
    const expect = values.get("expect") ?? "";
    this.expectsContinue = expect !== "";
    if (expect !== "" && !/(?:^|[\s,])100-continue(?:$|[\s,])/i.test(expect)) {
      throw new HttpSyntaxError(417, "Expectation Failed");
    }
  }

  has(name: string): boolean {
    return this.#values.has(name);
  }

  get(name: string): string | undefined {
    const value = this.#values.get(name);
    if (value === undefined || this.#taken === undefined) return value;
    let taken = this.#taken.get(name);
    if (taken === undefined) this.#taken.set(name, (taken = detachString(value)));
    return taken;
  }
}

function connectionOf(value: string | undefined): HeaderFields["connection"] {
  if (value === undefined) return undefined;
  const options = new Set(value.split(",").map((one) => one.trim().toLowerCase()));
  return options.has("close") ? "close" : options.has("keep-alive") ? "keep-alive" : undefined;
}

/** Parses lines between the request line and the empty line, in Latin-1. Throws `HttpSyntaxError`. */
export function parseHeaderFields(text: string, headLength?: number): HeaderFields {
  const values = new Map<string, string>();
  if (text !== "") {
    const lines = text.split("\r\n", headerFieldsMax + 1);
    if (lines.length > headerFieldsMax) throw new HttpSyntaxError(431, "Request Header Fields Too Large");
    for (const line of lines) addField(values, line);
  }
  return new HeaderFields(values, headLength);
}

/** Headers that determine framing or routing and must not be repeated. */
const single: ReadonlySet<string> = new Set(["content-length", "transfer-encoding", "host"]);

function addField(values: Map<string, string>, line: string): void {
  const colon = line.indexOf(":");
  if (!fieldLine.test(line)) throw new HttpSyntaxError(400, "malformed header field");
  const name = line.slice(0, colon).toLowerCase();
  const value = trimmed(line, colon + 1);
  if (!values.has(name)) values.set(name, value);
  else if (name === "content-length" && values.get(name) === value) return;
  else if (single.has(name)) throw new HttpSyntaxError(400, `repeated header field ${name}`);
}

/** Strips spaces and tabs. `trim` would also strip U+00A0, which is a byte of the value. */
function trimmed(value: string, from: number): string {
  let start = from;
  let end = value.length;
  while (start < end && isBlank(value.charCodeAt(start))) start += 1;
  while (end > start && isBlank(value.charCodeAt(end - 1))) end -= 1;
  return value.slice(start, end);
}

function isBlank(unit: number): boolean {
  return unit === 0x20 || unit === 0x09;
}

function framingOf(values: ReadonlyMap<string, string>): BodyFraming {
  const length = values.get("content-length");
  const coding = values.get("transfer-encoding");
  if (coding !== undefined) {
    if (length !== undefined) {
      throw new HttpSyntaxError(400, "both Content-Length and Transfer-Encoding are given");
    }
    if (coding.toLowerCase() !== "chunked") throw new HttpSyntaxError(501, "Unsupported transfer encoding");
    return { kind: "chunked" };
  }
  if (length === undefined) return noBody;
  if (!digits.test(length)) throw new HttpSyntaxError(400, "malformed Content-Length");
  const bytes = Number(length);
  return bytes === 0 ? noBody : { kind: "length", bytes };
}
