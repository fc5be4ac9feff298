/** Invariants of the serf core that hold between calls, numbered as in docs/internals/serf.md. */
import type { Serf } from "../serf.ts";

const metaBytesMax = 512;

/** Returns a message for each violated invariant. O(n); for tests and simulation. */
export function checkSerfInvariants(serf: Serf): readonly string[] {
  const { members, meta } = serf.internals();
  const found = members.problems().map((problem) => `S1: ${problem}`);
  const { memberTime } = serf.stats();
  for (const [name, time] of Object.entries(members.statusTimes())) {
    if (time > memberTime) found.push(`S2: the clock has not witnessed the status of ${name}`);
  }
  const local = serf.localMember();
  if (serf.state === "running" && local !== undefined && local.status !== "alive") {
    found.push(`S3: this node is ${local.status} although it runs`);
  }
  if (meta.length > metaBytesMax) found.push("S4: the tags do not fit into the metadata");
  return found;
}
