/**
 * Parses and resolves join addresses of the form `[node/]host[:port]`. The port defaults to the local gossip port.
 *
 * Source: memberlist's resolveAddr.
 */
import { parseIp, renderIp } from "../../lib/ip.ts";
import type { Net, NetAddress } from "../../lib/net.ts";
import { GossipError } from "./gossip-error.ts";
import { lookupText } from "./network-text.ts";

/** One address to try. */
export interface JoinTarget {
  readonly to: NetAddress;
  /** Expected name of the node at that address. */
  readonly node: string | undefined;
}

/** Parses `[node/]host[:port]` without resolving the host. Throws `GossipError` with Consul's message. */
export function parseJoinAddress(
  text: string,
  portDefault: number,
): { readonly node: string | undefined; readonly host: string; readonly port: number } {
  const slash = text.indexOf("/");
  if (slash === 0) throw new GossipError("empty node name provided");
  const node = slash < 0 ? undefined : text.slice(0, slash);
  const rest = text.slice(slash + 1);
  if (!hasPort(rest)) return { node, host: rest.replace(/^[[\]]+|[[\]]+$/gu, ""), port: portDefault };
  const split = rest.lastIndexOf(":");
  const port = rest.slice(split + 1);
  if (!/^\d+$/u.test(port)) {
    throw new GossipError(`strconv.ParseUint: parsing ${JSON.stringify(port)}: invalid syntax`);
  }
  if (Number(port) > 65_535) {
    throw new GossipError(`strconv.ParseUint: parsing ${JSON.stringify(port)}: value out of range`);
  }
  return { node, host: rest.slice(0, split).replace(/^\[|\]$/gu, ""), port: Number(port) };
}

/** Resolves a join address to all its IP addresses. Rejects with `GossipError`. */
export async function resolveJoinAddress(
  net: Net,
  text: string,
  portDefault: number,
): Promise<readonly JoinTarget[]> {
  const { node, host, port } = parseJoinAddress(text, portDefault);
  // Some resolvers treat the empty name as localhost.
  if (host === "") throw new GossipError("lookup : no such host");
  const ip = parseIp(host);
  if (ip !== undefined) return [{ to: { host: renderIp(ip), port }, node }];
  try {
    const hosts = await net.resolve(host);
    return hosts.map((one) => ({ to: { host: one, port }, node }));
  } catch (cause) {
    throw new GossipError(lookupText(host, cause), { cause });
  }
}

/** Detects a port: a single colon, or one after the closing bracket. A bare IPv6 address has several colons. */
function hasPort(text: string): boolean {
  if (text.startsWith("[")) return text.lastIndexOf(":") > text.lastIndexOf("]");
  return text.split(":").length === 2;
}
