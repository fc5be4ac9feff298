/** Peering states and their sort order. */
import type { PeeringRow } from "../../../client/peering/peerings.ts";
import { compareStatuses, type HealthStatus } from "../health/health.ts";
import { compareNames } from "../names.ts";
import type { SearchFields } from "../search-words.ts";

const marks = {
  /** A token was generated but not used yet. */
  PENDING: "unknown",
  /** This side used a token that the peer has not accepted. The API reports `PENDING` for this too. */
  REFUSED: "warning",
  ESTABLISHING: "warning",
  ACTIVE: "passing",
  FAILING: "critical",
  DELETING: "maintenance",
  /** Deleted by the peer. */
  TERMINATED: "unreachable",
  UNDEFINED: "unknown",
} as const satisfies Readonly<Record<string, HealthStatus>>;

export type PeeringState = keyof typeof marks;

type Facts = Pick<PeeringRow, "State" | "PeerServerAddresses">;

export function peeringStateOf({ State, PeerServerAddresses }: Facts): PeeringState {
  // Only the dialing side knows the peer's addresses.
  if (State === "PENDING" && PeerServerAddresses.length > 0) return "REFUSED";
  return Object.hasOwn(marks, State) ? (State as PeeringState) : "UNDEFINED";
}

export function healthOfPeering(peering: Facts): HealthStatus {
  return marks[peeringStateOf(peering)];
}

/** Sorts by severity, then by name. */
export function comparePeerings(one: PeeringRow, other: PeeringRow): number {
  return compareStatuses(healthOfPeering(one), healthOfPeering(other)) || compareNames(one.Name, other.Name);
}

/** Returns the time of the last heartbeat or other message from the peer. */
export function lastContactOf({ StreamStatus }: Pick<PeeringRow, "StreamStatus">): number | undefined {
  const times = [StreamStatus.LastHeartbeat, StreamStatus.LastReceive].flatMap((time) => time ?? []);
  return times.length === 0 ? undefined : Math.max(...times);
}

/** Search fields of the peering list. */
export const peeringFields: SearchFields<PeeringRow> = {
  name: ({ Name }) => [Name],
  datacenter: ({ Remote }) => [Remote.Datacenter],
  state: ({ State }) => [State.toLowerCase()],
  service: ({ StreamStatus }) => [...StreamStatus.ImportedServices, ...StreamStatus.ExportedServices],
  meta: ({ Meta }) => Object.entries(Meta).map(([name, value]) => `${name}=${value}`),
};
