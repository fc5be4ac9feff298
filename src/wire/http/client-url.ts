/**
 * Parses the URLs of outgoing requests as Go's net/url does.
 *
 * The WHATWG parser differs where checks depend on it: it rejects an empty host, an IPv6 zone and a name of digits, and
 * it rewrites dot segments and backslashes. Source: RFC 3986.
 */
import { byteString, displayText, utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { DecodeError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";

export interface ClientUrl {
  /** Lower case, without the colon; "" for a relative reference. */
  readonly scheme: string;
  /** `user:password` as written. */
  readonly userinfo: string | undefined;
  /** Name or address without brackets. "" means this machine; `undefined` that the URL has no authority. */
  readonly host: string | undefined;
  /** Digits; "" for the scheme's default. */
  readonly port: string;
  /** Percent-encoded. */
  readonly path: string;
  /** Percent-encoded, with its "?"; "" if absent. */
  readonly query: string;
}

const components = /^(?:([a-z][a-z\d+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(\?[^#]*)?/iu;
const unsafeInPath = /[^\w\-.~!$&'()*+,;=:@[\]%/]/gu;
const unsafeInQuery = /[^!-~]|["<>]/gu;

/** Parses a URL or a relative reference, and drops its fragment. Throws `DecodeError` with Go's wording. */
export function parseClientUrl(text: string): ClientUrl {
  return parseBytes(utf8ByteString(text.trim()));
}

function parseBytes(text: ByteString): ClientUrl {
  const fail = (reason: string): never => {
    throw new DecodeError(`parse ${quoteGo(redactPassword(displayText(text)))}: ${reason}`);
  };
  if (/[^ -~\u0080-\u00FF]/u.test(text)) fail("net/url: invalid control character in URL");
  const [, scheme = "", authority, path = "", query = ""] = components.exec(text) ?? [];
  if (scheme === "" && authority === undefined && /^[^/:]*:/u.test(path)) {
    fail(path.startsWith(":") ? "missing protocol scheme" : "first path segment in URL cannot contain colon");
  }
  const at = authority?.lastIndexOf("@") ?? -1;
  // The message about the port would quote the start of the password.
  if (authority !== undefined && at < 0 && misplacedPassword.test(text)) {
    fail('invalid port after host (percent-encode "/", "?" and "#" in a password)');
  }
  const hostAndPort = authority?.slice(at + 1) ?? "";
  return {
    scheme: scheme.toLowerCase(),
    userinfo: at < 0 ? undefined : authority?.slice(0, at).replaceAll(/[^!-~]/gu, percentEncoded),
    ...(hostAndPort === "" ? { host: undefined, port: "" } : parseHost(hostAndPort, fail)),
    path: path.replaceAll(unsafeInPath, percentEncoded),
    query: query.replaceAll(unsafeInQuery, percentEncoded),
  };
}

function parseHost(text: string, fail: (reason: string) => never): Pick<ClientUrl, "host" | "port"> {
  const isBracketed = text.startsWith("[");
  const end = isBracketed
    ? text.lastIndexOf("]") + 1
    : text.includes(":")
      ? text.lastIndexOf(":")
      : text.length;
  if (isBracketed && end === 0) fail("missing ']' in host");
  const port = text.slice(end);
  if (!/^(?::\d*)?$/u.test(port)) fail(`invalid port ${quoteGo(port)} after host`);
  // The "%" before an IPv6 zone may be encoded or not.
  const host = isBracketed ? text.slice(1, end - 1).replace("%25", "%") : percentDecoded(text.slice(0, end));
  const invalid = /[^!-~\u0080-\u00FF]|[#/?@[\\\]^`{|}]/u.exec(host)?.[0];
  if (invalid !== undefined) fail(`invalid character ${quoteGo(invalid)} in host name`);
  return { host: asciiHost(displayText(host as ByteString)), port: port.slice(1) };
}

/** Converts an internationalized name to Punycode, and a short IPv4 address such as `127.1` or `0` to four parts. */
function asciiHost(host: string): string {
  const isConvertible = /[^!-~]|^0$|^\d+\.[\d.]+$/u.test(host) && URL.canParse(`http://${host}`);
  return isConvertible ? new URL(`http://${host}`).hostname : host;
}

/** Resolves the value of a `Location` header. Throws `DecodeError`. Source: RFC 3986, section 5.2.2. */
export function resolveLocation(base: ClientUrl, location: ByteString): ClientUrl {
  const given = parseBytes(location);
  if (given.scheme !== "" || given.host !== undefined) {
    return { ...given, scheme: given.scheme || base.scheme, path: removeDotSegments(given.path) };
  }
  if (given.path === "") return { ...base, query: given.query || base.query };
  const folder = given.path.startsWith("/") ? "" : base.path.slice(0, base.path.lastIndexOf("/") + 1) || "/";
  return { ...base, path: removeDotSegments(folder + given.path), query: given.query };
}

function removeDotSegments(path: string): string {
  if (!path.startsWith("/")) return path;
  const segments = path.split("/").slice(1);
  const resolved: string[] = [];
  for (const segment of segments) {
    if (segment === "..") resolved.pop();
    else if (segment !== ".") resolved.push(segment);
  }
  if (segments.at(-1) === "." || segments.at(-1) === "..") resolved.push("");
  return `/${resolved.join("/")}`;
}

/** Returns `host:port` as in a `Host` header: an IPv6 address in brackets, without its zone. */
export function authorityOf({ host = "", port }: Pick<ClientUrl, "host" | "port">): string {
  const name = host.includes(":") ? `[${host.replace(/%.*/u, "")}]` : host;
  return port === "" ? name : `${name}:${port}`;
}

/** Renders the URL, with its password. */
export function renderClientUrl(url: ClientUrl): string {
  const { scheme, userinfo, host, port, path, query } = url;
  const start = scheme === "" ? "" : `${scheme}:`;
  if (host === undefined) return `${start}${path === "" || path.startsWith("/") ? "//" : ""}${path}${query}`;
  const name = host.includes(":") ? `[${host.replace("%", "%25")}]` : host;
  return `${start}//${userinfo === undefined ? "" : `${userinfo}@`}${name}${port === "" ? "" : `:${port}`}${path}${query}`;
}

const validPassword = /^([^/?#]*\/\/[^/?#:]*:)[^/?#]*@/u;
/** The URL lacks a scheme, or the password has an unescaped "/", "?" or "#". Digits after the colon are a port. */
const misplacedPassword = /^((?:[^/?#]*\/\/)?[^/?#:[]*:)(?!\d*[/?#]).*@/su;

/** Replaces the password in the text of a URL, which need not be valid, with `***`. */
export function redactPassword(url: string): string {
  return url.replace(validPassword.test(url) ? validPassword : misplacedPassword, "$1***@");
}

/** Returns the bytes of `user:password` for Basic authentication. */
export function basicCredentials(userinfo: string): ByteString {
  return percentDecoded(userinfo.includes(":") ? userinfo : `${userinfo}:`);
}

function percentEncoded(byte: string): string {
  return `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`;
}

/** Leaves a "%" that starts no escape as it is. */
export function percentDecoded(text: string): ByteString {
  const decode = (_escape: string, digits: string): string =>
    byteString(Uint8Array.of(Number.parseInt(digits, 16)));
  return text.replaceAll(/%([\da-f]{2})/giu, decode) as ByteString;
}
