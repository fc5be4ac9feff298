/** Cluster peering states and helpers for the stored peering structs. */

export const peeringState = {
  undefined: 0,
  /** A peering token was generated, but no peer has used it yet. */
  pending: 1,
  /** A peering token was accepted, and its cluster is being dialed. */
  establishing: 2,
  active: 3,
  /** The connection is broken. */
  failing: 4,
  /** Deleted locally; imported data is being removed. */
  deleting: 5,
  /** Deleted by the peer. */
  terminated: 6,
} as const;

/** Returns the API name of a state, such as `ACTIVE`. */
export function peeringStateName(state: number): string {
  const found = Object.entries(peeringState).find(([, value]) => value === state);
  return (found?.[0] ?? "undefined").toUpperCase();
}

interface Addresses {
  readonly ManualServerAddresses: readonly string[] | null;
  readonly PeerServerAddresses: readonly string[] | null;
}

/** Reports whether neither side has deleted the peering. */
export function isPeeringLive({
  State,
  DeletedAt,
}: {
  readonly State: number;
  readonly DeletedAt: number | null;
}): boolean {
  return State !== peeringState.terminated && (DeletedAt ?? 0) === 0;
}

/** Reports whether this side is the dialer, which established the peering from a token. */
export function isDialer(peering: Addresses): boolean {
  return addressesToDial(peering).length > 0;
}

/** Returns the peer's addresses. Manually configured ones take precedence. */
export function addressesToDial({
  ManualServerAddresses,
  PeerServerAddresses,
}: Addresses): readonly string[] {
  const byHand = ManualServerAddresses ?? [];
  return byHand.length > 0 ? byHand : (PeerServerAddresses ?? []);
}
