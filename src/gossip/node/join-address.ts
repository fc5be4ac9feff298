/** Parses and resolves join addresses of the form `[node/]host[:port]`. Errors use Consul's words. */
import { messageOf } from "../../lib/errors.ts";
import { parseIp, renderIp } from "../../lib/ip.ts";
import { hostPort, type Net, type NetAddress } from "../../lib/net.ts";
import { GossipError } from "./gossip-error.ts";
import { lookupText } from "./network-text.ts";

/** One address to try. */
export interface JoinTarget {
  readonly to: NetAddress;
  /** Expected name of the node at that address. */
  readonly node: string | undefined;
}

/** Matches every text. A port follows only a host in brackets or one without colons. */
const syntax = /^(?:(?<node>[^/]*)\/)?(?:\[(?<inner>[^\]]*)\]|(?<bare>[^:]*|.*))(?::(?<port>[^:]*))?$/su;

/** Throws `GossipError`. */
export function parseJoinAddress(text: string, portDefault: number): NetAddress & Pick<JoinTarget, "node"> {
  const { node, inner, bare = "", port = String(portDefault) } = syntax.exec(text)?.groups ?? {};
  const badPort = `strconv.ParseUint: parsing ${JSON.stringify(port)}`;
  if (node === "") throw new GossipError("empty node name provided");
  if (!/^\d+$/u.test(port)) throw new GossipError(`${badPort}: invalid syntax`);
  if (Number(port) > 65_535) throw new GossipError(`${badPort}: value out of range`);
  return { node, host: inner ?? bare, port: Number(port) };
}

/** Returns a target for each IP address of the host. Rejects with `GossipError`. */
export async function resolveJoinAddress(
  net: Net,
  text: string,
  portDefault: number,
): Promise<readonly JoinTarget[]> {
  const { node, host, port } = parseJoinAddress(text, portDefault);
  // Some resolvers take an empty name for localhost, and the agent would join itself.
  if (host === "") throw new GossipError("lookup : no such host");

  const ip = parseIp(host);
  try {
    const addresses = ip === undefined ? await net.resolve(host) : [renderIp(ip)];
    return addresses.map((address) => ({ to: { host: address, port }, node }));
  } catch (cause) {
    throw new GossipError(lookupText(host, cause), { cause });
  }
}

export function resolveProblem(text: string, error: unknown): string {
  return `Failed to resolve ${text}: ${messageOf(error)}`;
}

export function joinProblem({ to }: JoinTarget, reason: string): string {
  return `Failed to join ${hostPort(to)}: ${reason}`;
}
