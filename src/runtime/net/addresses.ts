/**
 * Resolves hostnames with the hosts file and DNS, without caching.
 *
 * `getaddrinfo` is the last resort: while a name server is silent it blocks a thread of the small pool that also writes
 * files. Measured with 12 such names on two cores: a small file write waited 12 s.
 */
import { lookup } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { isIP } from "node:net";
import { errnoOf } from "../../lib/errors.ts";
import { addressesInHosts, nameServersIn, searchNames } from "./host-files.ts";
import { NameServers } from "./name-servers.ts";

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
  const resolvConf = await textOf(sources.resolvConf);
  const servers = new NameServers(
    sources.servers ?? nameServersIn(resolvConf).filter((one) => isIP(one) !== 0),
  );
  let failure: unknown;
  for (const name of searchNames(host, resolvConf)) {
    if (signal.aborted) break;
    const result = await servers.query(name, signal);
    if (result.addresses.length > 0) return result.addresses;
    failure ??= result.failure;
  }
  // Another system source, such as mDNS or LDAP, may still know the host.
  if (failure === undefined && !signal.aborted) return systemLookup(host, signal);
  const reason = errnoOf(failure) === "ETIMEOUT" || signal.aborted ? "i/o timeout" : "server misbehaving";
  throw new Error(`lookup ${host}: ${reason}`, { cause: failure });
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
