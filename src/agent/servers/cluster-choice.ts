/** Decides which cluster a client agent uses while its gossip pool has several. Pure. */
import { areOtherClusters, isClusterId } from "../../domain/joining/cluster-id.ts";
import { assert } from "../../lib/assert.ts";

export interface ClusterChoice {
  /** "" until a cluster with an ID has a leader. */
  readonly id: string;
  /** The IDs that were seen beside this cluster's leader. */
  readonly refused: readonly string[];
  /** The servers of this cluster that have not left. The refusals end with the last of them. */
  readonly servers: readonly string[];
}

/** A server's answer. */
export interface Sighting {
  readonly name: string;
  readonly id: string;
  readonly hasLeader: boolean;
}

export interface ChoiceFacts {
  readonly sightings: readonly Sighting[];
  /** True while the agent's cluster may merely be in an election. */
  readonly mayBeElecting: boolean;
  /** The server that an operator has told the agent to join. */
  readonly joined?: string | undefined;
}

export const noChoice: ClusterChoice = { id: "", refused: [], servers: [] };
/** Older entries are forgotten. */
const listedMax = 64;

export function nextChoice(choice: ClusterChoice, facts: ChoiceFacts): ClusterChoice {
  const kept = withSightings(choice, facts.sightings);
  const led = facts.sightings.filter(({ id, hasLeader }) => hasLeader && id !== "");
  if (kept.id !== "" && (facts.mayBeElecting || led.some(({ id }) => id === kept.id))) return kept;
  const rankOf = ({ id, name }: Sighting): number =>
    name === facts.joined ? led.length + 1 : led.filter((one) => one.id === id).length;
  // All agents break a tie in the same way.
  const [next] = led
    .filter(({ id }) => kept.servers.length === 0 || !kept.refused.includes(id))
    .toSorted((a, b) => rankOf(b) - rankOf(a) || (a.id < b.id ? -1 : 1));
  if (next === undefined) return kept;
  const refused = kept.refused.filter((id) => id !== next.id);
  return withSightings({ id: next.id, refused, servers: [] }, facts.sightings);
}

function withSightings(choice: ClusterChoice, sightings: readonly Sighting[]): ClusterChoice {
  if (choice.id === "") return choice;
  const members = sightings.filter(({ id }) => id === choice.id);
  const others = sightings.filter(({ id }) => areOtherClusters(id, choice.id));
  const beside = members.some(({ hasLeader }) => hasLeader) ? others.map(({ id }) => id) : [];
  const remaining = choice.servers.filter((name) => !others.some((one) => one.name === name));
  const refused = [...new Set([...choice.refused, ...beside])].slice(-listedMax);
  assert(!refused.includes(choice.id), "an agent does not refuse its own cluster");
  const servers = [...new Set([...remaining, ...members.map(({ name }) => name)])].slice(-listedMax);
  return { id: choice.id, refused, servers };
}

/** Renders a line with the ID, one with the refused IDs, and one for each server. */
export function renderChoice({ id, refused, servers }: ClusterChoice): string {
  return `${[id, refused.join(" "), ...servers].join("\n")}\n`;
}

/** Takes a damaged file for no choice. */
export function parseChoice(text: string): ClusterChoice {
  const [id = "", others = "", ...servers] = text.trim().split(/\r?\n/u);
  const refused = others.split(" ").filter((one) => isClusterId(one) && one !== id);
  return isClusterId(id) ? { id, refused, servers } : noChoice;
}
