/**
 * Parses the system's name resolution files: `hosts`, `resolv.conf` and `services`.
 *
 * Sources: hosts(5), resolv.conf(5), services(5).
 */

/** Addresses of a host in the text of a `hosts` file, in its order. */
export function addressesInHosts(text: string, host: string): readonly string[] {
  const wanted = withoutDot(host.toLowerCase());
  return fieldLines(text).flatMap(([address, ...names]) =>
    address !== undefined && names.some((name) => name.toLowerCase() === wanted) ? [address] : [],
  );
}

/**
 * Returns the names to query, in order. A name with fewer than `ndots` dots tries the search domains first. Others are
 * first tried as given.
 */
export function searchNames(host: string, resolvConf: string): readonly string[] {
  if (host.endsWith(".")) return [withoutDot(host)];
  const lines = fieldLines(resolvConf);
  // The last line wins. `domain` is the legacy form of `search`.
  const search = lines.findLast(([key]) => key === "search" || key === "domain")?.slice(1) ?? [];
  const options = lines.flatMap(([key, ...words]) => (key === "options" ? words : []));
  const ndots = Number(options.findLast((word) => /^ndots:\d+$/u.test(word))?.slice("ndots:".length) ?? 1);
  const inDomains = search.map((domain) => withoutDot(`${host}.${domain}`));
  const dots = host.split(".").length - 1;
  return dots >= ndots ? [host, ...inDomains] : [...inDomains, host];
}

/** Returns the name servers in the text of a `resolv.conf`, in its order. */
export function nameServersIn(resolvConf: string): readonly string[] {
  return fieldLines(resolvConf).flatMap(([key, address]) => (key === "nameserver" ? (address ?? []) : []));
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
