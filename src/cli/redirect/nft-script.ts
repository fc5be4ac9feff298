/**
 * The rules of `rules.ts` as one `nft` script. It applies atomically, and replaces the rules of an earlier run.
 *
 * Covers IPv4 only, because a proxy's outbound listener has no IPv6 address.
 */
import { parseIp } from "../../lib/ip.ts";
import type { Redirection } from "./rules.ts";

const table = "ip consul_tproxy";
/** The standard priority of destination NAT. Its name `dstnat` is not valid in the output hook of every `nft`. */
const natPriority = -100;

const isRange = (text: string): boolean => /^\d+(?:[:-]\d+)?$/u.test(text);

function isNetwork(text: string): boolean {
  const [, address = ""] = /^([\da-f.:]+)(?:\/\d+)?$/iu.exec(text) ?? [];
  return parseIp(address) !== undefined;
}

/** Returns `undefined` if a value is one that only `iptables` interprets, such as a user, host or service name. */
export function nftScript(given: Redirection): string | undefined {
  const { dns, exceptInboundPorts, exceptOutboundPorts, exceptOutboundNetworks } = given;
  const users = [given.proxyUser, ...given.exceptUsers];
  const isNumeric =
    [...users, ...exceptInboundPorts, ...exceptOutboundPorts].every(isRange) &&
    exceptOutboundNetworks.every(isNetwork) &&
    (dns.address === "" || (parseIp(dns.address) !== undefined && !dns.address.includes(":")));
  if (!isNumeric) return undefined;

  const except = (match: string, values: readonly string[]): readonly string[] =>
    values.map((value) => `${match} ${value.replace(":", "-")} return`);
  const networks = ["127.0.0.1", ...exceptOutboundNetworks.filter((network) => !network.includes(":"))];
  const output = [
    ...dnsRules(dns),
    ...except("meta skuid", users),
    ...except("ip daddr", networks),
    ...except("tcp dport", exceptOutboundPorts),
    `meta l4proto tcp redirect to :${given.outboundPort}`,
  ];

  const prerouting = [
    ...except("tcp dport", exceptInboundPorts),
    `meta l4proto tcp redirect to :${given.inboundPort}`,
  ];

  // Deleting a table that does not exist is an error, so it is added first.
  const reset = [`add table ${table}`, `delete table ${table}`, `add table ${table}`];
  return [...reset, ...chain("output", output), ...chain("prerouting", prerouting), ""].join("\n");
}

function chain(hook: string, rules: readonly string[]): readonly string[] {
  return [
    `add chain ${table} ${hook} { type nat hook ${hook} priority ${natPriority}; }`,
    ...rules.map((rule) => `add rule ${table} ${hook} ${rule}`),
  ];
}

/** With a port, only queries to that address are redirected. */
function dnsRules({ address, port }: Redirection["dns"]): readonly string[] {
  if (address === "" && port === 0) return [];
  const server = address === "" ? "127.0.0.1" : address;
  const [only, target] = port === 0 ? ["", server] : [`ip daddr ${server} `, `${server}:${port}`];
  return ["udp", "tcp"].map((protocol) => `${only}${protocol} dport 53 dnat to ${target}`);
}
