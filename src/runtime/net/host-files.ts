/**
 * Parses the system's name resolution files: `hosts`, `resolv.conf` and `services`.
 *
 * Sources: hosts(5), resolv.conf(5), services(5).
 */

/** Addresses by lowercase name, without a final dot. */
export type Hosts = ReadonlyMap<string, readonly string[]>;

export function parseHosts(text: string): Hosts {
  const hosts = new Map<string, string[]>();
  for (const [address = "", ...names] of fieldLines(text)) {
    for (const name of new Set(names.map(hostKey))) {
      const addresses = hosts.get(name);
      if (addresses === undefined) hosts.set(name, [address]);
      else addresses.push(address);
    }
  }
  return hosts;
}

/** Returns the addresses of a host in the order of the file. */
export function addressesInHosts(hosts: Hosts, host: string): readonly string[] {
  return hosts.get(hostKey(host)) ?? [];
}

function hostKey(name: string): string {
  return withoutDot(name.toLowerCase());
}

export interface ResolvConf {
  readonly servers: readonly string[];
  /** Absent without a `search` or `domain` line. */
  readonly search: readonly string[] | undefined;
  readonly ndots: number;
  /** Time that one server gets for one name, over all attempts. */
  readonly serverTimeoutMs: number;
}

export function parseResolvConf(text: string): ResolvConf {
  const lines = fieldLines(text);
  const options = lines.flatMap(([key, ...words]) => (key === "options" ? words : []));
  const option = (name: string, fallback: number): number =>
    Number(
      options.findLast((word) => new RegExp(`^${name}:\\d+$`, "u").test(word))?.slice(name.length + 1) ??
        fallback,
    );

  return {
    servers: lines.flatMap(([key, address]) => (key === "nameserver" ? (address ?? []) : [])),
    // The last line wins. `domain` is the legacy form of `search`.
    search: lines.findLast(([key]) => key === "search" || key === "domain")?.slice(1),
    ndots: option("ndots", 1),
    serverTimeoutMs: Math.max(1, option("timeout", 5)) * Math.max(1, option("attempts", 2)) * 1_000,
  };
}

/**
 * Returns the names to query, in order. A name with fewer than `ndots` dots tries the search domains first. Others are
 * first tried as given. The default search domain is that of `ownName`, the machine's hostname.
 */
export function searchNames(host: string, { search, ndots }: ResolvConf, ownName: string): readonly string[] {
  if (host.endsWith(".")) return [withoutDot(host)];
  const domains = search ?? /\.(.+)/u.exec(ownName)?.slice(1) ?? [];
  const inDomains = domains.map((domain) => withoutDot(`${host}.${domain}`));
  const dots = host.split(".").length - 1;
  return dots >= ndots ? [host, ...inDomains] : [...inDomains, host];
}

/** The port of a service such as "tcp/https" in the text of a `services` file. */
export function portInServices(text: string, service: string): number | undefined {
  const [network = "", name = ""] = service.split("/");
  const line = fieldLines(text).find(
    ([first = "", port = "", ...aliases]) =>
      port.endsWith(`/${network}`) && [first, ...aliases].includes(name.toLowerCase()),
  );
  return line === undefined ? undefined : Number.parseInt(line[1] ?? "", 10);
}

function withoutDot(name: string): string {
  return name.endsWith(".") ? name.slice(0, -1) : name;
}

/** The words of each line that has any; comments are left out. */
function fieldLines(text: string): readonly (readonly string[])[] {
  return text
    .split("\n")
    .map((line) => line.replace(/[#;][^]*$/u, "").trim())
    .filter((line) => line !== "")
    .map((line) => line.split(/\s+/u));
}
