/**
 * Convergence conditions for a healed cluster: one leader, all members alive, and a catalog that agrees with gossip.
 */
import type { SimHost } from "./host.ts";
import { rolesProblem } from "./zones.ts";
import { getCheck, getNode } from "../../src/state/catalog/tables.ts";

/** Maximum number of entries that a server may lag while clients are writing. */
const busyLagMax = 30;

/** Describes the first unmet condition; `undefined` if converged. `isBusy` means that clients are writing. */
export function convergenceProblem(hosts: readonly SimHost[], isBusy: boolean): string | undefined {
  const servers = hosts.filter(({ isServer }) => isServer);
  const down = hosts.find((host) => host.core === undefined);
  if (down !== undefined) return `${down.name} is not up`;
  return (
    leaderProblem(servers, isBusy ? busyLagMax : 0) ?? gossipProblem(hosts) ?? catalogProblem(servers, hosts)
  );
}

/** Returns the leader with the highest term. */
export function leaderOf(servers: readonly SimHost[]): SimHost | undefined {
  const leading = servers.filter((host) => host.core?.consensus?.status().role === "leader");
  const termOf = (host: SimHost): number => host.core?.consensus?.status().term ?? 0;
  return leading.toSorted((a, b) => termOf(b) - termOf(a))[0];
}

/** Tests whether a voter has given up its silent leader, and its normal timeout has not expired yet. */
export function isEarlyElection(servers: readonly SimHost[]): boolean {
  return servers.some(({ core, life }) => {
    const normalMs = core?.consensus?.status().normalTimeoutAtMs;
    return normalMs !== undefined && life !== undefined && life.clock.monotonicMs() < normalMs;
  });
}

/** Describes who has not yet detected a failed host; `undefined` once all have. */
export function failureDetectionProblem(gone: SimHost, hosts: readonly SimHost[]): string | undefined {
  const others = hosts.filter((host) => host !== gone);
  for (const { name, core } of others) {
    const status = core?.pools.lan.members().find((member) => member.name === gone.name)?.status;
    if (status === "alive" || status === "leaving") return `${name} still sees ${gone.name} as ${status}`;
  }
  const leader = leaderOf(others.filter(({ isServer }) => isServer));
  if (leader?.store === undefined) return "nobody leads";
  const check = getCheck(leader.store, gone.name, "serfHealth");
  return check?.Status === "passing" ? `the catalog has ${gone.name}, which is gone, as passing` : undefined;
}

function leaderProblem(servers: readonly SimHost[], lagMax: number): string | undefined {
  const leader = leaderOf(servers);
  if (leader === undefined) return "nobody leads";
  const status = leader.core?.consensus?.status();
  const roles = rolesProblem(servers, status?.servers ?? []);
  if (roles !== undefined) return roles;
  for (const { name, core } of servers) {
    const hostStatus = core?.consensus?.status();
    if (hostStatus?.leaderId !== status?.leaderId)
      return `${name} follows ${hostStatus?.leaderId ?? "nobody"}`;
    if ((hostStatus?.appliedIndex ?? 0) + lagMax < (status?.commitIndex ?? 0))
      return `${name} has applied ${hostStatus?.appliedIndex} of ${status?.commitIndex}`;
  }
  return undefined;
}

function gossipProblem(hosts: readonly SimHost[]): string | undefined {
  for (const { name, core } of hosts) {
    const members = core?.pools.lan.members() ?? [];
    for (const other of hosts) {
      const status = members.find((member) => member.name === other.name)?.status;
      if (status !== "alive") return `${name} sees ${other.name} as ${status ?? "unknown"}`;
    }
  }
  return undefined;
}

function catalogProblem(servers: readonly SimHost[], hosts: readonly SimHost[]): string | undefined {
  for (const { name, store } of servers) {
    if (store === undefined) return `${name} has no state`;
    for (const other of hosts) {
      const status = getCheck(store, other.name, "serfHealth")?.Status;
      if (status !== "passing") return `the catalog of ${name} has ${other.name} as ${status ?? "unknown"}`;
      const address = getNode(store, other.name)?.Address;
      if (address !== other.address) return `the catalog of ${name} has ${other.name} at ${address}`;
    }
  }
  return undefined;
}
