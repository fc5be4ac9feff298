// SPDX-License-Identifier: MPL-2.0
// Derived from Serf, Copyright HashiCorp, Inc. See NOTICE and https://mozilla.org/MPL/2.0/.

/**
 * Name conflict resolution. When two nodes claim one name, each asks the pool which address it has for that name. A
 * node that does not get a majority of the responses shuts down.
 *
 * Source: protocol reference, gossip-serf section 6, name conflict.
 */
import { DecodeError } from "../../../lib/errors.ts";
import { packIp, unpackIp } from "../../../lib/ip.ts";
import { namedMember, type Member } from "../../../ports/members.ts";
import type { NetAddress } from "../../../lib/net.ts";
import type { ConflictMember } from "../../../wire/gossip/serf-messages.ts";
import type { SerfContext } from "./context.ts";
import type { QueryListener } from "./query-tracker.ts";
import { nameConflictRemedy } from "../../../domain/joining/remedies.ts";
import type { SwimNode } from "../swim/delegate.ts";

/** Converts `member` to the body of a conflict query response. */
export function toConflictMember(member: Member): ConflictMember {
  return namedMember(member, packIp(member.address) ?? null);
}

export interface VoteOutcome {
  /** Called when the vote ends. */
  readonly over: () => void;
  /** Called if this node lost the vote and must shut down. */
  readonly lost: () => void;
}

/** Counts the votes on this node's name. */
export class ConflictVote implements QueryListener {
  readonly #context: SerfContext;
  readonly #local: NetAddress;
  readonly #outcome: VoteOutcome;
  #responses = 0;
  #matching = 0;

  /** `local` is this node's advertised address. */
  constructor(context: SerfContext, local: NetAddress, outcome: VoteOutcome) {
    this.#context = context;
    this.#local = local;
    this.#outcome = outcome;
  }

  ack(): void {
    // Conflict queries request no acks; ignore stray ones.
  }

  response(_from: string, payload: Uint8Array): void {
    try {
      const message = this.#context.codec.decode(payload);
      if (message.kind !== "conflictResponse") {
        return this.#context.log("error", `Invalid conflict query response type: [${payload.join(" ")}]`);
      }
      this.#responses += 1;
      const host = message.body === null ? undefined : unpackIp(message.body.Addr ?? new Uint8Array());
      if (host === this.#local.host && message.body?.Port === this.#local.port) this.#matching += 1;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#context.log("error", `Failed to decode conflict query response: ${error.message}`);
    }
  }

  done(): void {
    this.#outcome.over();
    const majority = Math.floor(this.#responses / 2) + 1;
    const votes = `[${this.#matching} / ${this.#responses}]`;
    if (this.#matching >= majority) {
      return this.#context.log("info", `majority in name conflict resolution ${votes}`);
    }
    this.#context.log("warn", `minority in name conflict resolution, quiting ${votes}`);
    this.#outcome.lost();
  }
}

/** Another node's latest claim to this node's name. */
export interface NameClaim {
  readonly address: string;
  /** Monotonic time. */
  readonly atMs: number;
}

/** Logs that two nodes claim one name, and returns the claimant's address. */
export function logConflict(
  context: SerfContext,
  { known, claimed }: { readonly known: SwimNode; readonly claimed: SwimNode },
  resolves: boolean,
): string {
  const other = `${claimed.address.host}:${claimed.address.port}`;
  if (known.name === context.nodeName) {
    const fact = `Node name conflicts with another node at ${other}. Names must be unique! (Resolution enabled: ${resolves})`;
    context.log("error", `${fact} ${nameConflictRemedy}`);
  } else {
    const both = `${known.address.host}:${known.address.port} and ${other}`;
    context.log("warn", `Name conflict for '${known.name}' both ${both} are claiming`);
  }
  return other;
}
