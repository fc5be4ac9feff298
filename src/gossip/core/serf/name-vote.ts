/**
 * Settles which of two nodes keeps a name. Each asks the pool for its address, and shuts down without a majority.
 *
 * Source: Serf 0.10.1, for the query, the rule of the majority and the log lines.
 */
import { nameConflictRemedy } from "../../../domain/joining/remedies.ts";
import { packIp, unpackIp } from "../../../lib/ip.ts";
import type { NetAddress } from "../../../lib/net.ts";
import { namedMember } from "../../../ports/members.ts";
import type { ConflictMember } from "../../../wire/gossip/serf-messages.ts";
import type { SwimNode } from "../swim/delegate.ts";
import type { SerfContext } from "./context.ts";
import type { Departure } from "./departure.ts";
import type { ReceivedQuery } from "./effects.ts";
import type { MemberList } from "./member-list.ts";
import { readTags } from "./member.ts";
import type { QueryChannel } from "./query-channel.ts";
import { formatPayload, type QueryCollector, type Responses } from "./query-collector.ts";

/** Another node's claim to this node's name. */
export interface NameClaim {
  readonly address: string;
  readonly atMs: number;
}

interface VoteDeps {
  readonly members: MemberList;
  readonly queries: QueryChannel;
  readonly collector: QueryCollector;
  readonly departure: Departure;
  readonly nodeId: string | undefined;
  /** If false, a conflict is only logged. */
  readonly isEnabled: boolean;
}

export class NameVote {
  /** The latest claim by a node with another ID. */
  lastClaim: NameClaim | undefined;
  readonly #context: SerfContext;
  readonly #deps: VoteDeps;
  #isOpen = false;

  constructor(context: SerfContext, deps: VoteDeps) {
    this.#context = context;
    this.#deps = deps;
  }

  /** Logs a conflict, and starts a vote if it is about this node's name. */
  reportConflict(known: SwimNode, claimed: SwimNode): void {
    const context = this.#context;
    const address = formatAddress(claimed.address);
    if (known.name !== context.nodeName) {
      const both = `${formatAddress(known.address)} and ${address}`;
      return context.log("warn", `Name conflict for '${known.name}' both ${both} are claiming`);
    }

    const { nodeId, isEnabled } = this.#deps;
    const advice = `Names must be unique! (Resolution enabled: ${isEnabled}) ${nameConflictRemedy}`;
    context.log("error", `Node name conflicts with another node at ${address}. ${advice}`);
    if (readTags(context.codec, claimed.meta)["id"] !== nodeId) {
      this.lastClaim = { address, atMs: context.nowMs };
    }
    if (isEnabled && !this.#isOpen) this.#start(known.address);
  }

  /** Votes on a name by responding with the member that has it here. The claimants themselves abstain. */
  handle(query: ReceivedQuery): void {
    const context = this.#context;
    const name = new TextDecoder().decode(query.payload);
    if (name === context.nodeName) {
      return context.push({ kind: "nameVote", remainingMs: query.deadlineMs - context.nowMs });
    }

    context.log("debug", `Got conflict resolution query for '${name}'`);
    const member = this.#deps.members.get(name);
    const body = member === undefined ? null : namedMember(member, packIp(member.address) ?? null);
    const problem = this.#deps.queries.respond(query, context.encode({ kind: "conflictResponse", body }));
    if (problem !== undefined) context.log("error", `Failed to respond to conflict query: ${problem}`);
  }

  #start(self: NetAddress): void {
    const problem = this.#deps.collector.start(
      { name: "_serf_conflict", payload: new TextEncoder().encode(this.#context.nodeName) },
      { onEnd: (responses) => this.#decide(self, responses) },
    );
    this.#isOpen = problem === undefined;
    if (problem !== undefined) {
      this.#context.log("error", `Failed to start name resolution query: ${problem}`);
    }
  }

  #decide(self: NetAddress, responses: Responses): void {
    this.#isOpen = false;
    const votes = [...responses.values()].flatMap((payload) => this.#parseVote(payload));
    const inFavour = votes.filter((vote) => vote !== null && isAt(vote, self)).length;
    const score = `[${inFavour} / ${votes.length}]`;
    if (inFavour > votes.length / 2) {
      return this.#context.log("info", `majority in name conflict resolution ${score}`);
    }

    // The misspelling is Serf's, and programs match it.
    this.#context.log("warn", `minority in name conflict resolution, quiting ${score}`);
    this.#deps.departure.shutdown();
    this.#context.push({ kind: "shutdown" });
  }

  /** Returns the vote in a response, or none if it is invalid. `null` means that the voter does not know the name. */
  #parseVote(payload: Uint8Array): readonly (ConflictMember | null)[] {
    const message = this.#context.decode(payload);
    if (message.kind === "conflictResponse") return [message.body];

    const problem =
      message.kind === "malformed"
        ? `Failed to decode conflict query response: ${message.problem}`
        : `Invalid conflict query response type: ${formatPayload(payload)}`;
    this.#context.log("error", problem);
    return [];
  }
}

function isAt({ Addr, Port }: ConflictMember, { host, port }: NetAddress): boolean {
  return Addr !== null && unpackIp(Addr) === host && Port === port;
}

/** Formats an address as these log lines have it, without brackets around IPv6. */
function formatAddress({ host, port }: NetAddress): string {
  return `${host}:${port}`;
}
