/** Causes of automatic removals from the catalog, with the text that the timeline shows. Stored in `Stamp.Cause`. */
const removalReasons = {
  critical: "removed because a check stayed critical for too long",
  unowned: "removed because the node's agent does not have it",
  expired: "removed because its lease expired",
  unused: "removed because its last lease ended",
  left: "removed because the node left the cluster",
  reaped: "removed because gossip reaped or pruned the node",
  demoted: "removed because the server became a client",
} as const;
export type RemovalCause = keyof typeof removalReasons;

/** The causes that an agent reports. The leader names the others. */
export type AgentCause = Extract<RemovalCause, "critical" | "unowned">;

/** Returns `undefined` for any other text, so that a caller cannot pose as the leader. */
export function parseAgentCause(cause: string | undefined): AgentCause | undefined {
  return cause === "critical" || cause === "unowned" ? cause : undefined;
}

/** Returns `undefined` if the cause is not that of a removal. */
export function removalReason(cause: string): string | undefined {
  return Object.hasOwn(removalReasons, cause) ? removalReasons[cause as RemovalCause] : undefined;
}

/** `Stamp.Cause` of a command whose maintenance checks enter the timeline. Requires `features.fullActivity`. */
export const maintenanceCause = "maintenance";
