/** Invariants of the serf core that hold between calls, numbered as in docs/internals/gossip.md. */
import type { Serf } from "../serf.ts";

const metaBytesMax = 512;

/** Returns a message for each violated invariant. O(n); for tests and simulation. */
export function checkSerfInvariants(serf: Serf): readonly string[] {
  const found: string[] = [];
  const members = serf.members();
  const stats = serf.stats();
  if (new Set(members.map(({ name }) => name)).size !== stats.members) {
    found.push("S1: the list does not have each member once");
  }
  for (const status of ["failed", "left"] as const) {
    const count = members.filter((member) => member.status === status).length;
    if (count !== stats[status]) found.push(`S1: the index of ${status} members differs from the list`);
  }

  for (const [name, time] of Object.entries(serf.intentTimes())) {
    if (time > stats.memberTime) found.push(`S2: the clock has not witnessed the status of ${name}`);
  }
  const local = serf.localMember();
  if (serf.state === "running" && local !== undefined && local.status !== "alive") {
    found.push(`S3: this node is ${local.status} although it runs`);
  }
  if (serf.localMeta().length > metaBytesMax) found.push("S4: the tags do not fit into the metadata");
  return found;
}
