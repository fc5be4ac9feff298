/**
 * Resolves hostnames in two ways. Neither reuses an answer of a name server that responds promptly.
 *
 * `resolveWithSystem` calls `getaddrinfo`, and so finds the host that other programs find. While a name server is
 * silent, each name holds a thread, and further lookups wait once all are held. An agent's checks may name hundreds of
 * hosts, so `createHostResolver` reads the hosts file and asks DNS itself.
 */
import { ADDRCONFIG, type LookupAddress } from "node:dns";
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { hostname } from "node:os";
import { SharedLookups } from "../../lib/async/lookups.ts";
import { orAborted } from "../../lib/async/or-aborted.ts";
import { errnoOf, messageOf } from "../../lib/errors.ts";
import { lookupReason } from "../../lib/errors/network-error.ts";
import { systemClock } from "../clock.ts";
import { parsedFile } from "../host/parsed-file.ts";
import { addressesInHosts, parseHosts, parseResolvConf, searchNames } from "./host-files.ts";
import { NameServers, ResolverPool } from "./name-servers.ts";

/** Resolver configuration. */
export interface NameSources {
  readonly hostsFile: string;
  readonly resolvConf: string;
  /** Name servers as `address:port`. Default: the system's. */
  readonly servers?: readonly string[];
  /** Default: the machine's. */
  readonly hostName?: string;
}

const systemSources: NameSources = { hostsFile: "/etc/hosts", resolvConf: "/etc/resolv.conf" };

/** Returns at least one address, the preferred one first. Rejects with a Go-style error, also when `signal` aborts. */
export type ResolveHost = (host: string, signal: AbortSignal) => Promise<readonly string[]>;

/** Shared by the whole process, as the threads are. */
export const resolveWithSystem: ResolveHost = createSystemResolver();

/** Creates a resolver that prefers IPv4. It parses the files at first use, and again when they change. */
export function createHostResolver(sources = systemSources): ResolveHost {
  const loadHosts = parsedFile(sources.hostsFile, parseHosts);
  // The runtime's resolvers read options from this file when they are created, so a change replaces them too.
  const loadDns = parsedFile(sources.resolvConf, (text) => ({
    conf: parseResolvConf(text),
    pool: new ResolverPool(),
  }));

  return async (host, signal) => {
    if (isIP(host) !== 0) return [host];
    // On other platforms these files are not authoritative, and the system resolver does not block.
    if (process.platform !== "linux") return resolveWithSystem(host, signal);

    const listed = addressesInHosts(await loadHosts(), host).filter((one) => isIP(one) !== 0);
    if (listed.length > 0) return listed.sort((a, b) => isIP(a) - isIP(b));

    const { conf, pool } = await loadDns();
    const addresses = sources.servers ?? conf.servers.filter((one) => isIP(one) !== 0);
    const servers = new NameServers(addresses, pool, conf.serverTimeoutMs);
    let failure: unknown;
    for (const name of searchNames(host, conf, sources.hostName ?? hostname())) {
      if (signal.aborted) break;
      const result = await servers.query(name, signal);
      if (result.addresses.length > 0) return result.addresses;
      failure ??= result.failure;
    }

    // Another system source, such as mDNS or LDAP, may still know the host.
    if (failure === undefined && !signal.aborted) return resolveWithSystem(host, signal);
    const reason = errnoOf(failure) === "ETIMEOUT" || signal.aborted ? "i/o timeout" : "server misbehaving";
    throw new Error(`lookup ${host}: ${reason}`, { cause: failure });
  };
}

type LookUp = (host: string, hints: number) => Promise<readonly LookupAddress[]>;

/** libuv's `EAI_NODATA`, which has the code `ENOTFOUND` too: the name exists, but not in the queried families. */
const noDataErrno = -3007;

/**
 * `ADDRCONFIG` spares a host without IPv6 the AAAA query, which some name servers ignore. But glibc then skips a family
 * in which the host has only its loopback address, so a name that may stand for this host needs a second lookup.
 */
async function lookUpInDns(host: string, lookUp: LookUp): Promise<readonly LookupAddress[]> {
  try {
    const found = await lookUp(host, ADDRCONFIG);
    if (found.length !== 1 || found[0]?.address !== "::1") return found;
  } catch (error) {
    if (!(error instanceof Error && "errno" in error && error.errno === noDataErrno)) throw error;
  }
  return lookUp(host, 0);
}

/** Keeps the system's order of addresses. Callers share a name's pending lookup, which outlives their signals. */
export function createSystemResolver(
  hostsFile = systemSources.hostsFile,
  lookUp: LookUp = (host, hints) => lookup(host, { all: true, hints }),
): ResolveHost {
  const loadHosts = parsedFile(hostsFile, parseHosts);
  const lookups = new SharedLookups<readonly string[]>(systemClock);

  const start = async (host: string): Promise<readonly string[]> => {
    // With ADDRCONFIG, glibc replaces the ::1 of the hosts file.
    const asksDns = process.platform === "linux" && addressesInHosts(await loadHosts(), host).length === 0;
    const found = await (asksDns ? lookUpInDns(host, lookUp) : lookUp(host, 0));
    return found.map(({ address }) => address);
  };

  return async (host, signal) => {
    if (isIP(host) !== 0) return [host];

    try {
      const shared = lookups.resolve(host, () => start(host));
      return await orAborted(shared, signal);
    } catch (error) {
      const reason = signal.aborted ? "i/o timeout" : (lookupReason(errnoOf(error)) ?? messageOf(error));
      throw new Error(`lookup ${host}: ${reason}`, { cause: error });
    }
  };
}
