import { getNode } from "../../state/catalog/tables.ts";
import type { QuorumFinding } from "../../wire/structs/quorum.ts";
import type { RootContext } from "../context.ts";
import { finding } from "../quorum/finding.ts";
import { listMachineTokens } from "./tokens.ts";
import { tokenUnknownTag } from "../../wire/gossip/agent-tags.ts";
import type { NodeFilter } from "../quorum/server-quorum.ts";

/** Names the live members that lack an agent or DNS token, in a cluster that uses `cluster init` or `join`. */
export async function findMissingTokens(
  { store, settings, pool, clock, consensus }: RootContext,
  readable?: NodeFilter,
): Promise<QuorumFinding | undefined> {
  if (consensus.isDiverged?.() === true) return undefined;

  const tokens = await clock.slicer.run(listMachineTokens(store, settings));
  const held = new Set(tokens.map(({ purpose, node }) => `${purpose} ${node}`));
  // The tag shows a machine that got other tokens after a backup.
  const lacking = pool
    .members()
    .filter(
      ({ name, status, tags }) =>
        status === "alive" &&
        (tokenUnknownTag in tags || !held.has(`Agent ${name}`) || !held.has(`DNS ${name}`)),
    );
  if (held.size === 0 || lacking.length === 0) return undefined;

  // Only the agent writes its tagged addresses. One that has done so may have tokens from its operator.
  const isCutOff = lacking.some(
    ({ name, tags }) =>
      tokenUnknownTag in tags || Object.keys(getNode(store, name)?.TaggedAddresses ?? {}).length === 0,
  );
  const names = ((await readable?.(lacking.map(({ name }) => name))) ?? []).toSorted();
  if (names.length < lacking.length) {
    names.push(`${lacking.length - names.length} that your token may not read`);
  }

  return finding(isCutOff ? "warning" : "info", "machine-tokens", {
    fact: `These live members lack their tokens from "cluster init" or "cluster join": ${names.join(", ")}.`,
    remedy:
      'For each that has no other tokens, run "proconsul cluster invite -node=NAME", with -server for a server, and run the printed command on that machine.',
  });
}
