/**
 * A stream subscriber's position: a Raft index, its epoch, and the last user event that it received.
 *
 * User events arrive by gossip and have no index. The string form is `42~EPOCH~EVENT-ID`, where the last two parts are
 * optional; `0` is the start.
 */

export interface StreamPosition {
  /** 0 if nothing was received yet. */
  readonly index: number;
  /** See `StreamReply.Epoch`; "" if unknown. */
  readonly epoch: string;
  /** Id of a user event; "" for none. */
  readonly event: string;
}

/** Parses a position. Returns `undefined` if it is malformed. */
export function parsePosition(text: string): StreamPosition | undefined {
  // An epoch has no leading zeros. An event ID differs from it by its hyphens.
  const found = /^(\d{1,15})(?:~([0-9a-f]{1,16}))?(?:~([0-9a-fA-F-]{0,36}))?$/.exec(text);
  if (found === null) return undefined;
  return { index: Number(found[1]), epoch: found[2] ?? "", event: found[3] ?? "" };
}

/** Renders the part of a position that follows the index. */
export function renderPositionSuffix({ epoch, event }: Omit<StreamPosition, "index">): string {
  return (epoch === "" ? "" : `~${epoch}`) + (event === "" ? "" : `~${event}`);
}
