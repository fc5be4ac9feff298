/**
 * Ignores the pool that a client has moved away from without leaving it.
 *
 * That pool still probes the client and reconnects to it. Any response would carry members of the new pool, and merge
 * the two. A former peer is accepted again once it is a member of the new pool.
 */
import { hostPort, type NetAddress } from "../../lib/net.ts";
import type { Member } from "../../ports/members.ts";
import { isServer } from "../../wire/gossip/agent-tags.ts";
import type { StreamMessage } from "../../wire/gossip/messages.ts";
import { aliveMembers } from "./pool-preview.ts";

export const gossipAddressOf = ({ address, port }: Member): string => hostPort({ host: address, port });

/** Formats a member as in `GossipNode.formerPeers`. */
export const peerEntryOf = (member: Member): string => `${member.name}/${gossipAddressOf(member)}`;

export class FormerPool {
  readonly #ignored: ReadonlyMap<string, string>;

  /** Follows `SerfSnapshot.ignored`. */
  constructor(ignored: ReadonlyMap<string, string> = new Map()) {
    this.#ignored = ignored;
  }

  has(address: NetAddress | undefined): boolean {
    return this.#ignored.size > 0 && address !== undefined && this.#ignored.has(hostPort(address));
  }

  /** Judges by content, because the source port of a stream does not identify its sender. */
  hasSent(message: StreamMessage): boolean {
    if (this.#ignored.size === 0) return false;
    if (message.kind !== "pushPull") return message.kind === "ping" && this.has(message.source);
    return aliveMembers(message).some(
      (one) => isServer(one) && this.#ignored.get(gossipAddressOf(one)) === peerEntryOf(one),
    );
  }
}
