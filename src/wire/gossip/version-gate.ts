/** The gate for older servers and agents: compares a row of `features` with the levels that gossip reports. */
import * as codes from "../../domain/errors/codes.ts";
import type { ConsensusServer } from "../../ports/consensus.ts";
import type { Member, MemberPool } from "../../ports/members.ts";
import { assert } from "../../lib/assert.ts";
import { RpcError } from "../rpc/method.ts";
import { featureLevelOf, isServer } from "./agent-tags.ts";
import { ownFeatureLevel, type Feature, type LoggedFeature } from "./features.ts";

export type ServerPool = Pick<MemberPool, "members" | "servers">;

/** Stored data that a server below `level` would drop. */
interface Addition {
  readonly clause: string;
  readonly level: number;
}

/** A server's view of its peers and its state. */
interface Replica {
  peers(): readonly ConsensusServer[];
  hasApplied(marker: LoggedFeature): boolean;
  /** Tests if the log or the state needs the level. Then all peers have it, since no older one is added. */
  needsLevel(level: number): boolean;
}

const noServers: readonly Member[] = [];

/** A live view of one datacenter. Reads only its servers, so each request may ask. */
export class VersionGate {
  readonly #pool: ServerPool;
  readonly #datacenter: string;
  readonly #replica: Replica | undefined;
  /** The lowest level in a list of servers. A pool returns the same list until a member changes. */
  #lowest = { servers: noServers, level: Infinity };

  /** Without a replica, as on a client, each server counts as a peer and no peer is unknown. */
  constructor(pool: ServerPool, datacenter: string, replica?: Replica) {
    this.#pool = pool;
    this.#datacenter = datacenter;
    this.#replica = replica;
  }

  /** Counts one server that asks to be a Raft peer. */
  static ofCandidate(member: Member, datacenter: string): VersionGate {
    return new VersionGate({ members: () => [member] }, datacenter);
  }

  /** Has every feature: for commands that reach no other server. */
  static ofNoServers(): VersionGate {
    return new VersionGate({ members: () => [] }, "");
  }

  has(feature: Feature): boolean {
    return this.#findRefusal(feature) === undefined;
  }

  /** Throws `RpcError` unless `has`. The message names the older server, or `shownAs` in its place. */
  require(feature: Feature, shownAs?: string): void {
    const refusal = this.#findRefusal(feature, shownAs);
    if (refusal !== undefined) throw new RpcError(refusal);
  }

  /** Returns the name of a member of the feature's audience that advertises a lower level. */
  findOlder({ level, audience }: Feature, agents?: readonly Member[]): string | undefined {
    assert((audience === "agents") === (agents !== undefined), "the caller lists an audience of agents");
    const older = agents?.filter((agent) => featureLevelOf(agent) < level) ?? this.serversBelow(level);
    if (older.length === 0) return undefined;
    if (audience === "agents" || audience === "live-servers") {
      return older.find(({ status }) => status === "alive")?.name;
    }
    if (audience !== "peers" || this.#replica === undefined) return older[0]?.name;
    const peers = new Set(this.#replica.peers().map(({ id }) => id));
    return older.find(({ tags }) => peers.has(tags["id"] ?? ""))?.name;
  }

  /** Lists the servers that have not left, and run Consul or a release below the level. */
  serversBelow(level: number): readonly Member[] {
    const servers = this.#servers();
    if (servers !== this.#lowest.servers) {
      this.#lowest = { servers, level: Math.min(...servers.map(featureLevelOf)) };
    }
    if (level <= this.#lowest.level) return noServers;
    return servers.filter(
      (one) => featureLevelOf(one) < level && one.status !== "left" && one.tags["dc"] === this.#datacenter,
    );
  }

  /** Explains why a server cannot hold the data, if one cannot. Calls `stored` only for older servers. */
  findLoss(action: keyof typeof lossTexts, stored: () => Iterable<Addition>): string | undefined {
    for (const member of this.serversBelow(ownFeatureLevel)) {
      const lost = listAdditions(stored(), featureLevelOf(member));
      if (lost !== "") return lossTexts[action](member.name, lost);
    }
    return undefined;
  }

  #servers(): readonly Member[] {
    return this.#pool.servers?.() ?? this.#pool.members().filter(isServer);
  }

  #findRefusal(feature: Feature, shownAs?: string): string | undefined {
    const { level, audience, unknownPeers, marker, text } = feature;
    const replica = this.#replica;
    const isLogged = marker !== undefined && replica?.hasApplied(marker) === true;
    if (isLogged && audience === "until-logged") return undefined;
    const older = this.findOlder(feature);
    if (older !== undefined) {
      return typeof text === "string"
        ? `${text} ${codes.olderServer.text}: ${shownAs ?? older} does not. Upgrade or replace that server, or force-leave it if it is gone`
        : text(shownAs ?? older);
    }
    if (isLogged || unknownPeers === "pass" || replica === undefined) return undefined;
    const known = new Set(this.#servers().map(({ tags }) => tags["id"]));
    const peer = replica.peers().find(({ id }) => !known.has(id));
    if (peer === undefined || replica.needsLevel(level)) return undefined;
    return typeof text === "string"
      ? `${text} ${codes.olderServer.text}: the version of the Raft peer ${peer.address} is not known. Start that server, or remove the peer if it is gone`
      : text(peer.address);
  }
}

const lossTexts = {
  join: (name: string, lost: string): string =>
    `${name} is not added as a Raft peer, because it does not run a current Proconsul and would lose stored data: ${lost}. Remove these to let it join; "proconsul operator rollback check" says how`,
  restore: (name: string, lost: string): string =>
    `This snapshot ${codes.olderServer.text}: ${name} does not, and ${lost}`,
};

const shownMax = 5;

/** Lists the first few stored additions that a server of `serverLevel` would drop; "" if there are none. */
function listAdditions(additions: Iterable<Addition>, serverLevel: number): string {
  const shown: string[] = [];
  for (const { clause, level } of additions) {
    if (level <= serverLevel) continue;
    if (shown.length === shownMax) return `${shown.join(", ")}, and more`;
    shown.push(clause);
  }
  return shown.join(", ");
}
