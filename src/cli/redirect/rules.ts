/**
 * `iptables` rules that redirect a host's traffic through its proxy. Chain names and order match Consul's sdk/iptables,
 * which other tools rely on.
 */

/** Default outbound listener port of a transparent proxy. */
export const defaultOutboundPort = 15_001;

export interface Redirection {
  /** The proxy's user, whose traffic is not redirected. */
  readonly proxyUser: string;
  readonly inboundPort: number;
  readonly outboundPort: number;
  /** DNS redirect target. DNS is not redirected if both address and port are unset. */
  readonly dns: { readonly address: string; readonly port: number };
  readonly exceptInboundPorts: readonly string[];
  readonly exceptOutboundPorts: readonly string[];
  /** Networks such as `10.0.0.0/8`. */
  readonly exceptOutboundNetworks: readonly string[];
  readonly exceptUsers: readonly string[];
}

const program = ["iptables", "-t", "nat"];
const inbound = "CONSUL_PROXY_INBOUND";
const toInboundPort = "CONSUL_PROXY_IN_REDIRECT";
const outbound = "CONSUL_PROXY_OUTPUT";
const toOutboundPort = "CONSUL_PROXY_REDIRECT";
const dnsChain = "CONSUL_DNS_REDIRECT";

/** Returns the commands to run, in order. */
export function redirectionRules(given: Redirection): readonly (readonly string[])[] {
  const chains = [inbound, toInboundPort, outbound, toOutboundPort, dnsChain].map((name) => ["-N", name]);
  const rules = [...chains, ...outboundRules(given), ...inboundRules(given)];
  return rules.map((rule) => [...program, ...rule]);
}

/** Returns the command that undoes one of `redirectionRules`. It deletes one rule, or an empty chain. */
export function reverseRule(rule: readonly string[]): readonly string[] {
  return rule.with(program.length, rule[program.length] === "-N" ? "-X" : "-D");
}

function outboundRules(given: Redirection): readonly (readonly string[])[] {
  // Inserted at the top, so exclusions take precedence.
  const except = (...match: readonly string[]): readonly string[] => [
    "-I",
    outbound,
    ...match,
    "-j",
    "RETURN",
  ];
  return [
    ["-A", toOutboundPort, "-p", "tcp", "-j", "REDIRECT", "--to-port", String(given.outboundPort)],
    ...dnsRules(given.dns),
    ["-A", "OUTPUT", "-p", "tcp", "-j", outbound],
    ["-A", outbound, "-m", "owner", "--uid-owner", given.proxyUser, "-j", "RETURN"],
    ["-A", outbound, "-d", "127.0.0.1/32", "-j", "RETURN"],
    ["-A", outbound, "-j", toOutboundPort],
    ...given.exceptOutboundPorts.map((port) => except("-p", "tcp", "--dport", port)),
    ...given.exceptOutboundNetworks.map((network) => except("-d", network)),
    ...given.exceptUsers.map((user) => except("-m", "owner", "--uid-owner", user)),
  ];
}

/** These precede the catch-all TCP rules. With a port, only queries to that address are redirected. */
function dnsRules({ address, port }: Redirection["dns"]): readonly (readonly string[])[] {
  if (address === "" && port === 0) return [];
  const server = address === "" ? "127.0.0.1" : address;
  const only = port === 0 ? [] : ["-d", server];
  const to = ["--to-destination", port === 0 ? server : `${server}:${port}`];
  const both = (rule: (protocol: string) => readonly string[]): readonly (readonly string[])[] =>
    ["udp", "tcp"].map(rule);
  return [
    ...both((protocol) => ["-A", dnsChain, "-p", protocol, ...only, "--dport", "53", "-j", "DNAT", ...to]),
    ...both((protocol) => ["-A", "OUTPUT", "-p", protocol, ...only, "--dport", "53", "-j", dnsChain]),
  ];
}

function inboundRules(given: Redirection): readonly (readonly string[])[] {
  return [
    ["-A", toInboundPort, "-p", "tcp", "-j", "REDIRECT", "--to-port", String(given.inboundPort)],
    ["-A", "PREROUTING", "-p", "tcp", "-j", inbound],
    ["-A", inbound, "-p", "tcp", "-j", toInboundPort],
    ...given.exceptInboundPorts.map((port) => ["-I", inbound, "-p", "tcp", "--dport", port, "-j", "RETURN"]),
  ];
}
