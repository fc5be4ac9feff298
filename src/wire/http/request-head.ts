/**
 * Parses the request line and headers of an HTTP/1.x request.
 *
 * The target is not normalized, since dot segments, empty segments and escapes may be part of a key. Only raw non-ASCII
 * bytes are percent-encoded. Source: RFC 9112 sections 2, 3 and 5.
 */
import { HttpSyntaxError } from "./syntax-error.ts";
import { isToken, parseHeaderFields, type HeaderFields } from "./header-fields.ts";

export interface RequestHead {
  readonly method: string;
  /** `/path?query`, or `*`. */
  readonly target: string;
  /** 0: HTTP/1.0, 1: HTTP/1.1. */
  readonly minor: 0 | 1;
  readonly fields: HeaderFields;
}

const byteTarget = /^[!-~\u0080-\u00ff]+$/;
const highBytes = /[\u0080-\u00ff]/g;
const absoluteForm = /^[a-z][a-z0-9+.-]*:\/\/[^/?#]*/i;
/** Longer header blocks are not cached, since a connection may idle for hours. */
const cachedTextMax = 4096;
/** A request line that needs no further check or escaping. */
const commonLine = /^(?:GET|PUT) \/[!-~]* HTTP\/1\.1\r\n/;
const commonLineEnd = " HTTP/1.1";

interface ParsedFields {
  readonly text: string;
  readonly fields: HeaderFields;
}

/** Parses the request heads of one connection. Caches two header blocks, such as those of a read and a write. */
export class RequestHeadParser {
  #last: ParsedFields | undefined;
  #beforeLast: ParsedFields | undefined;

  /** `text`: the bytes before the empty line, in Latin-1, without their last CR LF. Throws `HttpSyntaxError`. */
  parse(text: string): RequestHead {
    const lineEnd = text.indexOf("\r\n");
    const { method, target, minor } = commonLine.test(text)
      ? splitCommonLine(text, lineEnd)
      : parseLine(lineEnd < 0 ? text : text.slice(0, lineEnd));
    const fields = this.#fieldsOf(lineEnd < 0 ? "" : text.slice(lineEnd + 2), text.length);
    if (minor === 1 && !fields.has("host")) throw new HttpSyntaxError(400, "missing required Host header");
    // HTTP/1.0 has no chunked encoding, so the framing would be ambiguous.
    if (minor === 0 && fields.framing.kind === "chunked") {
      throw new HttpSyntaxError(400, "Transfer-Encoding in HTTP/1.0");
    }
    return { method, target, minor, fields };
  }

  #fieldsOf(text: string, headLength: number): HeaderFields {
    const last = this.#last;
    if (last?.text === text) return last.fields;
    const parsed =
      this.#beforeLast?.text === text
        ? this.#beforeLast
        : { text, fields: parseHeaderFields(text, headLength) };
    if (text.length <= cachedTextMax) {
      this.#beforeLast = last;
      this.#last = parsed;
    }
    return parsed.fields;
  }
}

type RequestLine = Omit<RequestHead, "fields">;

/** Returns the method as a constant, which later comparisons and lookups match by identity. */
function splitCommonLine(text: string, lineEnd: number): RequestLine {
  const method = text[0] === "G" ? "GET" : "PUT";
  return { method, target: text.slice(method.length + 1, lineEnd - commonLineEnd.length), minor: 1 };
}

function parseLine(line: string): RequestLine {
  const first = line.indexOf(" ");
  const second = line.indexOf(" ", first + 1);
  if (first < 0 || second < 0) throw new HttpSyntaxError(400, "malformed request line");
  const method = line.slice(0, first);
  if (!isToken(method)) throw new HttpSyntaxError(400, "malformed method");
  const minor = minorOf(line.slice(second + 1));
  return { method, target: targetOf(line.slice(first + 1, second)), minor };
}

function minorOf(version: string): 0 | 1 {
  if (/^HTTP\/1\.[1-9]$/.test(version)) return 1;
  if (version === "HTTP/1.0") return 0;
  if (/^HTTP\/[0-9]\.[0-9]$/.test(version)) throw new HttpSyntaxError(505, "HTTP Version Not Supported");
  throw new HttpSyntaxError(400, "malformed HTTP version");
}

function targetOf(given: string): string {
  if (!byteTarget.test(given)) throw new HttpSyntaxError(400, "malformed target");
  if (given.startsWith("/") || given === "*") return escaped(given);
  const origin = absoluteForm.exec(given)?.[0];
  if (origin === undefined) throw new HttpSyntaxError(400, "malformed target");
  const rest = given.slice(origin.length);
  return escaped(rest.startsWith("/") ? rest : `/${rest}`);
}

function escaped(target: string): string {
  return target.replace(highBytes, (unit) => `%${unit.charCodeAt(0).toString(16).toUpperCase()}`);
}
