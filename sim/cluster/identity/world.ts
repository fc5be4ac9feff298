/** A cluster whose servers can run an earlier release, or return with another history. */
import { must } from "../../../src/lib/assert.ts";
import type { Consensus } from "../../../src/ports/consensus.ts";
import type { Member } from "../../../src/ports/members.ts";
import { defaultRules, type Rules } from "../../../src/raft/core/rules.ts";
import { proconsulFeatureTag } from "../../../src/wire/gossip/agent-tags.ts";
import { features } from "../../../src/wire/gossip/features.ts";
import { keysOf } from "../../quorum/recovery.ts";
import { healMsMax, QuorumWorld } from "../../quorum/world.ts";
import { Violation } from "../../raft/violation.ts";
import { leaderOf } from "../convergence.ts";
import type { SimHost } from "../host.ts";
import { withMembers } from "../mutations.ts";
import { ClusterIdChecker } from "./checker.ts";

const checkMs = 50;

/** A server with these rules neither stores nor sends an ID. */
export const olderRules: Rules = { ...defaultRules, adoptsClusterId: () => false };

export interface IdentityOptions {
  /** An injected bug. */
  readonly raftRules?: Rules;
  readonly log?: ((line: string) => void) | undefined;
}

export class IdentityWorld extends QuorumWorld {
  readonly ids = new ClusterIdChecker();
  /** The server with another history. It gets no writes, and its ID is not checked. */
  foreign: SimHost | undefined;
  /** Names of the servers that run the earlier release. */
  readonly older: Set<string>;

  constructor(seed: number, { log, raftRules }: IdentityOptions = {}) {
    const older = new Set<string>();
    const level = { [proconsulFeatureTag]: String(features.clusterId.level - 1) };
    const withLevel = (member: Member): Member =>
      older.has(member.name) ? { ...member, tags: { ...member.tags, ...level } } : member;
    super(seed, log, { raftRules, peersAreCorrect: false, pool: (_, pool) => withMembers(pool, withLevel) });
    this.older = older;
  }

  get members(): SimHost[] {
    return this.hosts.filter((host) => host !== this.foreign);
  }

  override pass(ms: number): void {
    for (let leftMs = ms; leftMs > 0; leftMs -= checkMs) {
      super.pass(Math.min(leftMs, checkMs));
      this.ids.check(this.members);
    }
  }

  override write(host: SimHost | undefined): void {
    if (host !== this.foreign) super.write(host);
  }

  /** Waits for a leader among `hosts`. */
  awaitLeader(hosts = this.members): SimHost {
    this.wait(healMsMax, () => (leaderOf(hosts) === undefined ? "nobody leads" : undefined));
    return must(leaderOf(hosts), "the wait has found a leader");
  }

  /** Asks the leader, if there is one, to hand over. A refusal is a valid outcome. */
  transferTo({ id }: SimHost): void {
    const leader = leaderOf(this.members);
    if (leader === undefined) return;
    this.complete(healMsMax, () => Promise.allSettled([consensusOf(leader).transferLeadership(id)]));
  }

  /** Restarts a server with the other release. The earlier one needs the `raft` directory moved aside. */
  switchRelease(host: SimHost): void {
    host.crash(false);
    if (this.older.delete(host.name)) host.setup = {};
    else {
      this.older.add(host.name);
      host.disk.wipe();
      host.setup = { raftRules: olderRules };
    }
    host.start();
  }

  /** Waits until all servers vote, and none is under repair. */
  settle(): void {
    this.converge();
    this.wait(healMsMax, () =>
      this.hosts.find(({ disk }) => !disk.data.isIntact)?.name.concat(" is under repair"),
    );
  }

  /** Stops the writes. Then all servers must have one ID, and every acknowledged write. */
  finish(): void {
    this.isWriting = false;
    this.settle();
    this.wait(healMsMax, () => this.ids.problem(this.hosts));
    const leader = this.awaitLeader();
    const keys = [...this.acknowledged];
    // A new leader's commit index can still be below acknowledged writes.
    this.complete(healMsMax, () => consensusOf(leader).barrier());
    this.converge();
    for (const host of this.hosts) this.checkWrites(host, keys);
  }

  checkWrites({ name, store }: SimHost, keys: readonly string[]): void {
    const held = new Set(keysOf(must(store, "a running server has a state")));
    const lost = keys.filter((key) => !held.has(key));
    if (lost.length > 0) throw new Violation(`acknowledged writes are lost on ${name}: ${lost.join(", ")}`);
  }
}

export function consensusOf(host: SimHost): Consensus {
  return must(host.core?.consensus, "a running server has a log");
}

/** Runs one seed, and returns its failure, if any. */
export function runIdentitySeed(
  play: (world: IdentityWorld, seed: number) => void,
  seed: number,
  options?: IdentityOptions,
): string | undefined {
  const world = new IdentityWorld(seed, options);
  try {
    play(world, seed);
    return undefined;
  } catch (error) {
    return error instanceof Violation || !(error instanceof Error) ? String(error) : error.stack;
  } finally {
    for (const host of world.hosts) host.crash(false);
  }
}
