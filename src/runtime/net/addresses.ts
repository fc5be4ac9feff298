/**
 * Resolves hostnames with the hosts file and DNS, without caching.
 *
 * `getaddrinfo` is the last resort: while a name server is silent it blocks a thread of the small pool that also writes
 * files. Measured with 12 such names on two cores: a small file write waited 12 s.
 */
import { lookup, Resolver } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { isIP } from "node:net";
import { errnoOf } from "../../lib/errors.ts";
import { addressesInHosts, searchNames } from "./host-files.ts";

/** Errors after which another system source, such as mDNS or LDAP, may still know the host. */
const notFoundCodes: ReadonlySet<unknown> = new Set(["ENOTFOUND", "ENODATA", "ECONNREFUSED"]);

/** Time to wait for AAAA records once A records have arrived. Longer than in RFC 8305, since no user is waiting. */
const resolutionDelayMs = 300;

/** Resolver configuration. */
export interface NameSources {
  readonly hostsFile: string;
  readonly resolvConf: string;
  /** Name servers as `address:port`. Default: the system's. */
  readonly servers?: readonly string[];
}

const systemSources: NameSources = { hostsFile: "/etc/hosts", resolvConf: "/etc/resolv.conf" };

/** Returns at least one address, IPv4 first. Rejects with a Go-style error, also when `signal` aborts. */
export async function hostAddresses(
  host: string,
  signal: AbortSignal,
  sources = systemSources,
): Promise<readonly string[]> {
  if (isIP(host) !== 0) return [host];
  // On other platforms these files are not authoritative, and the system resolver does not block.
  if (process.platform !== "linux") return systemLookup(host, signal);
  const listed = addressesInHosts(await textOf(sources.hostsFile), host).filter((one) => isIP(one) !== 0);
  if (listed.length > 0) return [...listed].sort((a, b) => isIP(a) - isIP(b));
  let failure: unknown;
  for (const name of searchNames(host, await textOf(sources.resolvConf))) {
    if (signal.aborted) break;
    const result = await send(name, sources, signal);
    if (result.addresses.length > 0) return result.addresses;
    failure ??= result.failure;
  }
  if (failure === undefined && !signal.aborted) return systemLookup(host, signal);
  const reason = errnoOf(failure) === "ETIMEOUT" || signal.aborted ? "i/o timeout" : "server misbehaving";
  throw new Error(`lookup ${host}: ${reason}`, { cause: failure });
}

/** Queries A and AAAA records for one name. `failure` is a server error, never NXDOMAIN. */
async function send(
  name: string,
  { servers }: NameSources,
  signal: AbortSignal,
): Promise<{ readonly addresses: readonly string[]; readonly failure: unknown }> {
  // A new resolver per query: it caches for the TTL, which may outlast a container's address.
  const resolver = new Resolver();
  if (servers !== undefined) resolver.setServers(servers);
  const cancel = (): void => resolver.cancel();
  signal.addEventListener("abort", cancel);
  const v4 = resolver.resolve4(name);
  let timer: ReturnType<typeof setTimeout> | undefined;
  // Some servers never respond to AAAA queries.
  v4.then(
    () => (timer = setTimeout(cancel, resolutionDelayMs)),
    () => undefined,
  );
  const results = await Promise.allSettled([v4, resolver.resolve6(name)]);
  clearTimeout(timer);
  signal.removeEventListener("abort", cancel);
  return {
    addresses: results.flatMap((one) => (one.status === "fulfilled" ? one.value : [])),
    failure: results
      .map((one): unknown => (one.status === "rejected" ? one.reason : undefined))
      .find((reason) => reason !== undefined && !notFoundCodes.has(errnoOf(reason))),
  };
}

async function systemLookup(host: string, signal: AbortSignal): Promise<readonly string[]> {
  const late = new Promise<never>((_resolve, reject) =>
    signal.addEventListener("abort", () => reject(new Error("i/o timeout"))),
  );
  try {
    const found = await Promise.race([lookup(host, { all: true }), late]);
    return found.map(({ address }) => address);
  } catch (error) {
    const reason = signal.aborted ? "i/o timeout" : "no such host";
    throw new Error(`lookup ${host}: ${reason}`, { cause: error });
  }
}

/** Returns "" if the file cannot be read. */
async function textOf(path: string): Promise<string> {
  try {
    return await readFile(path, "utf8");
  } catch {
    return "";
  }
}
