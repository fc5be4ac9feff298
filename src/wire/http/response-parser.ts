/**
 * Parses an HTTP/1 response as leniently as Go's net/http: health endpoints are often shell scripts.
 *
 * A connection carries another response only after `isReusable`, so lenient framing cannot smuggle one.
 * Source: RFC 9112.
 */
import { unreachable } from "../../lib/assert.ts";
import { byteString, displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import { DecodeError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { isToken } from "./header-fields.ts";

/** Go's limit. Interim (1xx) responses count towards it. */
const headBytesMax = 10 * 1024 * 1024;
const chunkLineBytesMax = 4_096;
/** Further names, values of one name, and continuation lines are checked but not kept, which bounds memory. */
const retainedMax = { names: 1_000, values: 32, foldedBytes: 65_536 };
const alwaysRetained: ReadonlySet<string> = new Set([
  "connection",
  "content-encoding",
  "content-length",
  "location",
  "transfer-encoding",
]);
/** Transfer codings that the reader of the body removes. */
const compressions: ReadonlySet<string> = new Set(["gzip", "x-gzip", "deflate"]);
const quotedBytesMax = 200;
/** Enough to tell an empty line from anything longer. */
const tailBytesMax = 3;
const lineFeed = 0x0a;

export interface ResponseHead {
  readonly status: number;
  readonly statusText: string;
  /** Names are lower case; values are byte strings. */
  readonly headers: ReadonlyMap<string, readonly string[]>;
}

type Phase = "status" | "fields" | "data" | "chunk size" | "chunk data" | "chunk end" | "done";

export class ResponseParser {
  readonly #method: string;
  readonly #onBody: (bytes: Uint8Array) => void;
  #phase: Phase = "status";
  #line = "";
  #headBytes = 0;
  #statusLine = { isHttp10: false, status: 0, statusText: "" };
  #fields = new Map<string, string[]>();
  /** The field that a folded line would continue. */
  #field: { readonly name: string; value: string } | undefined;
  /** Bytes left of the body or the chunk; infinite if the body ends with the connection. */
  #left = 0;
  #head: ResponseHead | undefined;
  /** The first bytes after the body or the last chunk. */
  #tail = "";

  /** `onBody` receives views of the pushed bytes. */
  constructor(method: string, onBody: (bytes: Uint8Array) => void) {
    this.#method = method;
    this.#onBody = onBody;
  }

  /** The head of the final response, once it is complete. */
  get head(): ResponseHead | undefined {
    return this.#head;
  }

  get isDone(): boolean {
    return this.#phase === "done";
  }

  get endsWithConnection(): boolean {
    return this.#left === Number.POSITIVE_INFINITY;
  }

  /** True if the connection is persistent, the framing was unambiguous, and the pushed bytes end with the response. */
  get isReusable(): boolean {
    const { isHttp10, status } = this.#statusLine;
    if (!this.isDone || this.endsWithConnection || isHttp10 || status === 101) return false;
    if (this.#fields.get("connection")?.some((value) => /\bclose\b/iu.test(value)) === true) return false;
    if (!this.#fields.has("transfer-encoding")) return this.#tail === "";
    return this.#tail === "\r\n" && !this.#fields.has("content-length");
  }

  /** Ignores bytes after the response. Throws `DecodeError`. */
  push(bytes: Uint8Array): void {
    let at = 0;
    while (at < bytes.length && this.#phase !== "done") {
      const isData = this.#phase === "data" || this.#phase === "chunk data";
      at += isData ? this.#takeData(bytes.subarray(at)) : this.#takeLine(bytes.subarray(at));
    }
    if (at < bytes.length) {
      this.#tail += byteString(bytes.subarray(at, at + tailBytesMax - this.#tail.length));
    }
  }

  /** Reports the end of the connection. Throws `DecodeError` if the response is incomplete. */
  end(): void {
    if (this.endsWithConnection) this.#phase = "done";
    if (this.#phase === "status" && this.#line !== "") parseStatusLine(this.#line);
    if (this.#phase !== "done") throw new DecodeError(this.#headBytes === 0 ? "EOF" : "unexpected EOF");
  }

  #takeData(bytes: Uint8Array): number {
    const taken = Math.min(this.#left, bytes.length);
    this.#onBody(bytes.subarray(0, taken));
    this.#left -= taken;
    if (this.#left === 0) this.#phase = this.#phase === "data" ? "done" : "chunk end";
    return taken;
  }

  #takeLine(bytes: Uint8Array): number {
    const end = bytes.indexOf(lineFeed);
    const taken = end < 0 ? bytes.length : end + 1;
    if (this.#head === undefined) {
      this.#headBytes += taken;
      if (this.#headBytes > headBytesMax) {
        throw new DecodeError(`net/http: server response headers exceeded ${headBytesMax} bytes; aborted`);
      }
    } else if (this.#line.length + taken > chunkLineBytesMax) throw new DecodeError("header line too long");
    this.#line += byteString(bytes.subarray(0, taken));
    if (end >= 0) {
      const line = this.#line.slice(0, this.#line.endsWith("\r\n") ? -2 : -1);
      this.#line = "";
      this.#endLine(line);
    }
    return taken;
  }

  #endLine(line: string): void {
    switch (this.#phase) {
      case "status":
        if (line === "") return;
        this.#statusLine = parseStatusLine(line);
        this.#fields = new Map();
        this.#phase = "fields";
        return;
      case "fields":
        return line === "" ? this.#endHead() : this.#addFieldLine(line);

      case "chunk size": {
        const size = /^[\da-f]{1,16}(?=[ \t]*(?:;|$))/iu.exec(line)?.[0];
        if (size === undefined) throw new DecodeError("invalid byte in chunk length");
        this.#left = Number.parseInt(size, 16);
        // Trailers are of no use, and some servers omit the empty line after them.
        this.#phase = this.#left === 0 ? "done" : "chunk data";
        return;
      }
      case "chunk end":
        if (line !== "") throw new DecodeError("malformed chunked encoding");
        this.#phase = "chunk size";
        return;

      case "data":
      case "chunk data":
      case "done":
        return;
      default:
        return unreachable(this.#phase);
    }
  }

  #addFieldLine(line: string): void {
    if (line.startsWith(" ") || line.startsWith("\t")) {
      if (this.#field === undefined) {
        throw new DecodeError(`malformed MIME header initial line: ${quoted(line)}`);
      }
      if (this.#field.value.length < retainedMax.foldedBytes) this.#field.value += ` ${trimBlanks(line)}`;
      return;
    }
    this.#keepField();
    const colon = line.indexOf(":");
    if (colon < 0) throw new DecodeError(`malformed MIME header: missing colon: ${quoted(line)}`);
    this.#field = { name: trimBlanks(line.slice(0, colon)).toLowerCase(), value: line.slice(colon + 1) };
  }

  #keepField(): void {
    if (this.#field === undefined) return;
    const { name, value } = this.#field;
    this.#field = undefined;
    const values = this.#fields.get(name);
    if (values === undefined) {
      const hasRoom = this.#fields.size < retainedMax.names || alwaysRetained.has(name);
      if (hasRoom && isToken(name)) this.#fields.set(name, [trimBlanks(value)]);
    } else if (values.length < retainedMax.values) values.push(trimBlanks(value));
  }

  #endHead(): void {
    this.#keepField();
    const { isHttp10, status, statusText } = this.#statusLine;
    if (status >= 100 && status < 200 && status !== 101) {
      this.#phase = "status";
      return;
    }
    if (isHttp10) this.#fields.delete("transfer-encoding");
    const isChunked = hasChunks(this.#fields.get("transfer-encoding") ?? []);
    const length = contentLength(this.#fields.get("content-length") ?? []);
    this.#head = { status, statusText, headers: this.#fields };
    if (this.#method === "HEAD" || status === 101 || status === 204 || status === 304) this.#phase = "done";
    else if (isChunked) this.#phase = "chunk size";
    else {
      this.#left = length;
      this.#phase = length === 0 ? "done" : "data";
    }
  }
}

function parseStatusLine(line: string): { isHttp10: boolean; status: number; statusText: string } {
  const [, version, code = "", text = ""] = /^([^ ]*) +([^ ]*) ?(.*)$/su.exec(line) ?? [];
  if (version === undefined) throw new DecodeError(`malformed HTTP response ${quoted(line)}`);
  if (!/^\d{3}$/u.test(code)) throw new DecodeError(`malformed HTTP status code ${quoted(code)}`);
  if (!/^HTTP\/\d\.\d$/u.test(version)) throw new DecodeError(`malformed HTTP version ${quoted(version)}`);
  const statusText = displayText(text.slice(0, quotedBytesMax) as ByteString);
  return { isHttp10: version === "HTTP/1.0", status: Number(code), statusText };
}

/** Splits the values of `Content-Encoding` or `Transfer-Encoding` into lower-case codings. */
export function codingsOf(values: string): readonly string[] {
  const codings = values.split(",", retainedMax.values).map((coding) => coding.trim().toLowerCase());
  return codings.filter((coding) => coding !== "" && coding !== "identity");
}

/** Accepts `identity`, compression and a repeated `chunked` as curl does; Go accepts a single `chunked` only. */
function hasChunks(values: readonly string[]): boolean {
  if (values.length === 0) return false;
  const codings = codingsOf(values.join(","));
  const unknown = codings.find((coding) => coding !== "chunked" && !compressions.has(coding));
  if (unknown !== undefined) throw new DecodeError(`unsupported transfer encoding: ${quoted(unknown)}`);
  return codings.includes("chunked");
}

function contentLength(values: readonly string[]): number {
  const [first = ""] = values;
  if (values.some((value) => value !== first)) {
    const all = values.map(quoted).join(" ");
    throw new DecodeError(`http: message cannot contain multiple Content-Length headers; got [${all}]`);
  }
  if (!/^\d*$/u.test(first)) throw new DecodeError(`bad Content-Length ${quoted(first)}`);
  return first === "" ? Number.POSITIVE_INFINITY : Number(first);
}

/** `String.trim` would also remove the byte 0xA0, which ends some UTF-8 characters. */
function trimBlanks(text: string): string {
  let [start, end] = [0, text.length];
  while (start < end && " \t".includes(text.charAt(start))) start += 1;
  while (end > start && " \t".includes(text.charAt(end - 1))) end -= 1;
  return text.slice(start, end);
}

function quoted(text: string): string {
  return quoteGo(displayText(text.slice(0, quotedBytesMax) as ByteString));
}
