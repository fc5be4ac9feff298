/** Decides which cluster a client agent uses while its gossip pool has several. Pure. */
import { areOtherClusters, isClusterId } from "../../domain/joining/cluster-id.ts";
import { assert } from "../../lib/assert.ts";

export interface ClusterChoice {
  /** "" until a cluster with an ID has a leader. */
  readonly id: string;
  /** The IDs that were seen beside this cluster's leader. */
  readonly refused: readonly string[];
  /** The servers of this cluster that were not force-left. The refusals end with the last of them. */
  readonly servers: readonly string[];
}

/** A server's answer. */
export interface ServerStatus {
  readonly name: string;
  readonly id: string;
  readonly hasLeader: boolean;
  readonly lastIndex: number;
}

export interface ChoiceFacts {
  readonly statuses: readonly ServerStatus[];
  /** True while the agent's cluster may merely be in an election. */
  readonly mayBeElecting: boolean;
  /** True while gossip shows a live server of a release without cluster IDs. */
  readonly hasOlderServers: boolean;
  /** The servers that gossip shows as alive or failed. */
  readonly present: readonly string[];
}

export const noChoice: ClusterChoice = { id: "", refused: [], servers: [] };
/** Older entries are forgotten. */
const listedMax = 64;

export function nextChoice(choice: ClusterChoice, facts: ChoiceFacts): ClusterChoice {
  const kept = withStatuses(choice, facts.statuses);
  const led = facts.statuses.filter(({ hasLeader }) => hasLeader);
  // A leader without an ID may be the agent's own.
  if (facts.hasOlderServers || led.some(({ id }) => id === "")) return kept;
  if (led.some(({ id }) => id === kept.id)) {
    return { ...kept, servers: kept.servers.filter((name) => facts.present.includes(name)) };
  }
  if (kept.id !== "" && facts.mayBeElecting) return kept;
  const sizeOf = ({ id }: ServerStatus): number => led.filter((one) => one.id === id).length;
  const [next] = led
    .filter(({ id }) => kept.servers.length === 0 || !kept.refused.includes(id))
    .toSorted((a, b) => sizeOf(b) - sizeOf(a) || b.lastIndex - a.lastIndex);
  return next === undefined ? kept : withStatuses(withCluster(kept, next.id), facts.statuses);
}

/** Applies an operator's join. `id` is that of the joined server; without one, only the refusals end. */
export function withCluster(choice: ClusterChoice, id: string): ClusterChoice {
  if (id === "") return { ...choice, refused: [] };
  return id === choice.id ? choice : { id, refused: choice.refused.filter((one) => one !== id), servers: [] };
}

function withStatuses(choice: ClusterChoice, statuses: readonly ServerStatus[]): ClusterChoice {
  if (choice.id === "") return choice;
  const members = statuses.filter(({ id }) => id === choice.id);
  const others = statuses.filter(({ id }) => areOtherClusters(id, choice.id));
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
