/** Tunnels connections through a proxy, with HTTP CONNECT or SOCKS5. */
import type { Socket } from "node:net";
import { hostPort, type NetAddress } from "../../lib/net.ts";
import { defaultUserAgent } from "../../lib/user-agent.ts";
import { percentDecoded } from "../../wire/http/client-url.ts";
import { dial, startTls, type DialTarget, type Resolving, type SecureOptions } from "./dial.ts";
import { guarded } from "../../lib/errors/unexpected.ts";
import { eofError } from "./error-messages.ts";

const responseBytesMax = 16_384;
const defaultPorts: Readonly<Record<string, number>> = { "https:": 443, "http:": 80, "socks5:": 1080 };

/** Returns the URL's host and port, with the scheme's default port. */
function targetOf(url: URL): NetAddress {
  const port = url.port === "" ? (defaultPorts[url.protocol] ?? 0) : Number(url.port);
  return { host: url.hostname.replaceAll(/^\[|\]$/gu, ""), port };
}

/** Returns the `Proxy-Authorization` header, if the proxy's URL has a user. */
export function proxyAuthorization(proxy: URL): Readonly<Record<string, string>> {
  const { user, password } = credentials(proxy);
  if (user === "" && password === "") return {};
  return {
    "Proxy-Authorization": `Basic ${Buffer.from(`${user}:${password}`, "latin1").toString("base64")}`,
  };
}

/** Returns byte strings: an escape need not be UTF-8. */
function credentials(url: URL): { readonly user: string; readonly password: string } {
  return {
    user: percentDecoded(url.username),
    password: percentDecoded(url.password),
  };
}

/** TLS settings of the request that uses a proxy. */
type RequestTls = Pick<SecureOptions, "material" | "choice">;

/** Connects to the proxy itself. An HTTPS proxy must pass the request's TLS settings, as in Go, or the system's. */
export function dialProxy(
  proxy: URL,
  signal: AbortSignal,
  { tls, resolveHost }: Resolving & { readonly tls?: RequestTls } = {},
): Promise<Socket> {
  const target = { ...targetOf(proxy), resolveHost };
  if (proxy.protocol !== "https:") return dial(target, signal);
  const system = { material: {}, choice: { serverName: "", skipVerify: false } };
  if (tls === undefined) return dialTls(target, system, signal);
  const choice = { ...tls.choice, serverName: target.host };
  return dialTls(target, { ...tls, choice }, signal).catch(() => dialTls(target, system, signal));
}

async function dialTls(target: DialTarget, tls: RequestTls, signal: AbortSignal): Promise<Socket> {
  const socket = await dial(target, signal);
  try {
    return (await startTls(socket, { ...tls, host: target.host }, signal)).socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/** Connects to the target, through a tunnel if there is a proxy. */
export async function dialThroughProxy(
  target: DialTarget & { readonly tls?: RequestTls },
  proxy: URL | undefined,
  signal: AbortSignal,
): Promise<Socket> {
  if (proxy === undefined) return dial(target, signal);
  const socket = await dialProxy(proxy, signal, target);
  const close = (): void => void socket.destroy();
  signal.addEventListener("abort", close);
  try {
    if (proxy.protocol === "socks5:") await socksConnect(socket, proxy, target);
    else await httpConnect(socket, proxy, target);
    return socket;
  } catch (error) {
    close();
    throw error;
  }
}

/** Source: RFC 9110, section 9.3.6. */
async function httpConnect(socket: Socket, proxy: URL, target: NetAddress): Promise<void> {
  const authority = hostPort(target);
  const fields = { Host: authority, "User-Agent": defaultUserAgent, ...proxyAuthorization(proxy) };
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}\r\n`);
  socket.write(`CONNECT ${authority} HTTP/1.1\r\n${lines.join("")}\r\n`);
  const response = await read(socket, headBytes);
  const [, status, reason] =
    /^HTTP\/1\.\d (\d{3})(?: ([^\r\n]*))?\r?\n/u.exec(response.toString("latin1")) ?? [];
  if (status !== "200") throw new Error(reason || `malformed HTTP response from proxy ${proxy.host}`);
}

/** Returns the length of the response head, or asks for one more byte while it is incomplete. */
function headBytes(bytes: Buffer): number {
  const end = /\n\r?\n/u.exec(bytes.toString("latin1"));
  if (end !== null) return end.index + end[0].length;
  return bytes.length < responseBytesMax ? bytes.length + 1 : bytes.length;
}

const socksVersion = 5;
const withoutUser = 0;
const withUser = 2;
const refusals: readonly string[] = [
  "",
  "general SOCKS server failure",
  "connection not allowed by ruleset",
  "network unreachable",
  "host unreachable",
  "connection refused",
  "TTL expired",
  "command not supported",
  "address type not supported",
];

/** Sources: RFC 1928, and RFC 1929 for authentication. The proxy resolves the name. */
async function socksConnect(socket: Socket, proxy: URL, target: NetAddress): Promise<void> {
  const failed = (reason: string): Error =>
    new Error(`socks connect tcp ${proxy.host}->${hostPort(target)}: ${reason}`);
  const { user, password } = credentials(proxy);
  socket.write(Uint8Array.of(socksVersion, 1, user === "" ? withoutUser : withUser));
  const [version, method] = await read(socket, () => 2);
  if (version !== socksVersion) throw failed(`unexpected protocol version ${version}`);
  if (method === withUser) {
    socket.write(
      Buffer.concat([Uint8Array.of(1), ...[user, password].map((text) => lengthPrefixed(text, "latin1"))]),
    );
    const [, status] = await read(socket, () => 2);
    if (status !== 0) throw failed("username/password authentication failed");
  } else if (method !== withoutUser) throw failed("no acceptable authentication methods");
  const port = Uint8Array.of(target.port >> 8, target.port & 255);
  const name = 3;
  socket.write(
    Buffer.concat([Uint8Array.of(socksVersion, 1, 0, name), lengthPrefixed(target.host, "utf8"), port]),
  );
  const reply = await read(socket, (bytes) => (bytes.length < 5 ? 5 : replyBytes(bytes)));
  if (reply[1] !== 0) throw failed(refusals[reply[1] ?? 0] ?? `unknown code: ${reply[1]}`);
}

/** Returns the length of a reply, which depends on its address type. */
function replyBytes(head: Uint8Array): number {
  const address = head[3] === 1 ? 4 : head[3] === 4 ? 16 : 1 + (head[4] ?? 0);
  return 4 + address + 2;
}

function lengthPrefixed(text: string, encoding: "latin1" | "utf8"): Uint8Array {
  const bytes = Buffer.from(text, encoding);
  if (bytes.length > 255) throw new Error("a SOCKS field cannot exceed 255 bytes");
  return Buffer.concat([Uint8Array.of(bytes.length), bytes]);
}

/** Reads `bytesWanted` bytes. Pushes any excess back onto the socket and leaves it paused. */
function read(socket: Socket, bytesWanted: (bytes: Buffer) => number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    let bytes = Buffer.alloc(0);
    const closed = (): void => reject(eofError());
    const take = guarded(reject, (chunk: Uint8Array) => {
      bytes = Buffer.concat([bytes, chunk]);
      const wanted = bytesWanted(bytes);
      if (bytes.length < wanted) return;
      socket.off("data", take);
      socket.off("close", closed);
      socket.pause();
      if (bytes.length > wanted) socket.unshift(bytes.subarray(wanted));
      resolve(bytes.subarray(0, wanted));
    });
    socket.on("data", take);
    socket.once("close", closed);
    socket.resume();
  });
}
