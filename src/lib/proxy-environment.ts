/**
 * Selects a request's proxy from HTTP_PROXY, HTTPS_PROXY and NO_PROXY.
 *
 * These variables have no standard, so the rules follow Go's golang.org/x/net/http/httpproxy. Uppercase names take
 * precedence, and loopback is never proxied. NO_PROXY is "*" or a list of domains (including subdomains), addresses and
 * CIDRs. Domains and addresses may have a port.
 */
import { environmentValue, type Environment } from "./environment.ts";
import { networkContains, parseCidr, parseIp, renderIp } from "./ip.ts";
import { parseHostPort } from "./net.ts";

const loopback = parseCidr("127.0.0.0/8");
const ports: Readonly<Record<string, string>> = { "http:": "80", "https:": "443" };

/** Returns the proxy for a URL, or `undefined` to connect directly. Throws where Go would dial an invalid proxy. */
export function proxyOf(url: Pick<URL, "protocol" | "hostname" | "port">, env: Environment): URL | undefined {
  const name = url.protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY";
  const given = variable(env, name);
  const host = url.hostname.replaceAll(/^\[|\]$/gu, "").toLowerCase();
  const port = url.port === "" ? (ports[url.protocol] ?? "") : url.port;
  if (given === "" || isLoopbackHost(host)) return undefined;
  const exceptions = variable(env, "NO_PROXY").split(",");
  if (exceptions.some((one) => covers(one.trim().toLowerCase(), { host, port }))) return undefined;
  const proxy = parseProxyUrl(given);
  if (proxy === undefined && !isIgnoredByGo(given)) throw new Error(`invalid proxy address in ${name}`);
  return proxy;
}

/** Returns a warning for each invalid proxy variable. Omits the value, which may hold a password. */
export function proxyWarnings(env: Environment): readonly string[] {
  return ["HTTP_PROXY", "HTTPS_PROXY"].flatMap((name) => {
    const given = variable(env, name);
    if (given === "" || parseProxyUrl(given) !== undefined) return [];
    const spelled = environmentValue(env, name) === "" ? name.toLowerCase() : name;
    const effect = isIgnoredByGo(given) ? "connect directly" : "fail";
    return [`${spelled} is not a valid proxy address: requests that would use it ${effect}`];
  });
}

/**
 * Reports whether Go's URL parser rejects an invalid value both with and without an added "http://". Go then connects
 * directly. It parses other invalid values to an address that cannot be dialed, so their requests fail.
 */
function isIgnoredByGo(given: string): boolean {
  if (/\p{Cc}|%(?![\da-f]{2})/iu.test(given)) return true;
  const hasScheme = /^[a-z][a-z\d+.-]*:/iu.test(given);
  return !hasScheme && given.includes(":") && !/^[^\s/]*:\d+$/u.test(given);
}

/** Assumes HTTP if there is no scheme. Returns `undefined` for an invalid URL. */
export function parseProxyUrl(given: string): URL | undefined {
  // As in Go, both schemes let the proxy resolve the name.
  const text = given.replace(/^socks5h:\/\//iu, "socks5://");
  const schemed = /^(?:https?|socks5):\/\//iu.test(text) ? text : `http://${text}`;
  return URL.canParse(schemed) ? new URL(schemed) : undefined;
}

function variable(env: Environment, name: string): string {
  return environmentValue(env, name) || environmentValue(env, name.toLowerCase());
}

function isLoopbackHost(host: string): boolean {
  const ip = parseIp(host);
  if (ip === undefined) return host === "localhost";
  return renderIp(ip) === "::1" || (loopback !== undefined && networkContains(loopback, ip));
}

/** Reports whether a NO_PROXY entry matches the target. */
function covers(entry: string, target: { readonly host: string; readonly port: string }): boolean {
  if (entry === "" || entry === "*") return entry === "*";
  const ip = parseIp(target.host);
  const network = parseCidr(entry);
  if (network !== undefined) return ip !== undefined && networkContains(network, ip);
  const withPort = parseHostPort(entry);
  if (withPort !== undefined && String(withPort.port) !== target.port) return false;
  const name = (withPort?.host ?? entry).replace(/^\*\./u, ".");
  const named = parseIp(name);
  if (named !== undefined) return ip !== undefined && renderIp(named) === renderIp(ip);
  if (name === "") return false;
  return name.startsWith(".")
    ? target.host.endsWith(name)
    : target.host === name || target.host.endsWith(`.${name}`);
}
