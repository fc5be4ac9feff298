/** The gate for older servers and agents: the feature level that all of them have, as gossip reports it. */
import * as codes from "../../domain/errors/codes.ts";
import type { Member, MemberPool } from "../../ports/members.ts";
import { RpcError } from "../rpc/method.ts";
import { featureLevelOf, isServer, ownFeatureLevel, type Feature } from "./agent-tags.ts";

export type ServerPool = Pick<MemberPool, "members" | "servers">;

/** Stored data that a server below `level` would drop. */
interface Addition {
  readonly clause: string;
  readonly level: number;
}

/** A live view of the members that must support a feature. */
export class ClusterLevel {
  /** Lists the members that run Consul, or a release below the level. */
  readonly membersBelow: (level: number) => readonly Member[];

  private constructor(members: () => readonly Member[], counts: (member: Member) => boolean) {
    this.membersBelow = (level) =>
      members().filter((member) => featureLevelOf(member) < level && counts(member));
  }

  /** Counts each server that has not left and passes `counts`. Reads only the servers, so each request may ask. */
  static ofServers(pool: ServerPool, datacenter: string, counts?: (server: Member) => boolean): ClusterLevel {
    return new ClusterLevel(
      () => pool.servers?.() ?? pool.members().filter(isServer),
      (server) => server.status !== "left" && server.tags["dc"] === datacenter && counts?.(server) !== false,
    );
  }

  /** Counts one server that asks to be a Raft peer. */
  static ofCandidate(member: Member, datacenter: string): ClusterLevel {
    return ClusterLevel.ofServers({ members: () => [member] }, datacenter);
  }

  /** Counts the live members, of any role and datacenter. */
  static ofAgents(members: readonly Member[]): ClusterLevel {
    return new ClusterLevel(
      () => members,
      ({ status }) => status === "alive",
    );
  }

  /** Returns the name of the first of `membersBelow`. */
  findBelow(level: number): string | undefined {
    return this.membersBelow(level)[0]?.name;
  }

  /** Explains why a member cannot hold the data, if one cannot. Calls `stored` only for older members. */
  findLoss(action: keyof typeof lossTexts, stored: () => Iterable<Addition>): string | undefined {
    for (const member of this.membersBelow(ownFeatureLevel)) {
      const lost = listAdditions(stored(), featureLevelOf(member));
      if (lost !== "") return lossTexts[action](member.name, lost);
    }
    return undefined;
  }

  supports(level: number): boolean {
    return this.findBelow(level) === undefined;
  }

  /** Throws `RpcError` while a server lacks the feature. The message names the server, or `shownAs` in its place. */
  require({ subject, level }: Feature, shownAs?: string): void {
    const server = this.findBelow(level);
    if (server === undefined) return;
    throw new RpcError(
      `${subject} ${codes.olderServer.text}: ${shownAs ?? server} does not. Replace that server, or force-leave it if it is gone`,
    );
  }
}

/** Returns the level of a server's own datacenter. */
export function clusterLevel(
  { pool, settings }: { readonly pool: ServerPool; readonly settings: { readonly datacenter: string } },
  counts?: (server: Member) => boolean,
): ClusterLevel {
  return ClusterLevel.ofServers(pool, settings.datacenter, counts);
}

const lossTexts = {
  join: (name: string, lost: string): string =>
    `${name} is not added as a Raft peer, because it does not run a current Proconsul and would lose stored data: ${lost}. Remove these to let it join; "proconsul operator rollback check" says how`,
  restore: (name: string, lost: string): string =>
    `This snapshot ${codes.olderServer.text}: ${name} does not, and ${lost}`,
};

const shownMax = 5;

/** Lists the first few stored additions that a server of `serverLevel` would drop; "" if there are none. */
export function listAdditions(additions: Iterable<Addition>, serverLevel: number): string {
  const shown: string[] = [];
  for (const { clause, level } of additions) {
    if (level <= serverLevel) continue;
    if (shown.length === shownMax) return `${shown.join(", ")}, and more`;
    shown.push(clause);
  }
  return shown.join(", ");
}
