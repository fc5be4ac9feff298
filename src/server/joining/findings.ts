import { getNode } from "../../state/catalog/tables.ts";
import type { QuorumFinding } from "../../wire/structs/quorum.ts";
import type { RootContext } from "../context.ts";
import { finding } from "../quorum/finding.ts";
import { listMachineTokens } from "./tokens.ts";

/** Names the live members that lack an agent or DNS token, in a cluster that uses `cluster init` or `join`. */
export async function findMissingTokens({
  store,
  settings,
  pool,
  clock,
}: RootContext): Promise<QuorumFinding | undefined> {
  const tokens = await clock.slicer.run(listMachineTokens(store, settings));
  const held = new Set(tokens.map(({ purpose, node }) => `${purpose} ${node}`));
  const names = pool
    .members()
    .filter(
      ({ name, status }) => status === "alive" && !(held.has(`Agent ${name}`) && held.has(`DNS ${name}`)),
    )
    .map(({ name }) => name);
  if (held.size === 0 || names.length === 0) return undefined;
  // Only the agent writes its tagged addresses. One that has done so may have tokens from its operator.
  const isCutOff = names.some(
    (name) => Object.keys(getNode(store, name)?.TaggedAddresses ?? {}).length === 0,
  );
  return finding(isCutOff ? "warning" : "info", "machine-tokens", {
    fact: `These live members lack their tokens from "cluster init" or "cluster join": ${names.sort().join(", ")}.`,
    remedy:
      'For each that has no other tokens, run "proconsul cluster invite -node=NAME", with -server for a server, and run the printed command on that machine.',
  });
}
