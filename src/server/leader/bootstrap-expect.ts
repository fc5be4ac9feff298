/**
 * Bootstraps the first Raft configuration with `bootstrap_expect`.
 *
 * Each server waits until gossip shows that many voters, and asks all servers for their Raft peers, in rounds. Once
 * that many voters have responded without any, and are a quorum of the configuration, all write it. Any evidence of an
 * existing cluster disables the bootstrap permanently.
 *
 * Source: Consul's `maybeBootstrap`, which also counts a silent server as empty.
 */
import { unreachable } from "../../lib/assert.ts";
import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Consensus, ConsensusServer } from "../../ports/consensus.ts";
import type { Log } from "../../lib/log.ts";
import type { Member, MemberPool } from "../../ports/members.ts";
import { hostPort } from "../../lib/net.ts";
import { parseServer, type ServerInfo } from "../../wire/gossip/agent-tags.ts";

/** Time for which a silent server delays a bootstrap that has enough voters without it. Consul retries as long. */
const silenceMsMax = 63_000;
/** Pause between two rounds. */
const backoff = { firstMs: 1_000, maxMs: 8_000 };

export interface BootstrapView {
  readonly members: readonly Member[];
  readonly datacenter: string;
  /** `bootstrap_expect` of this server; above 1. */
  readonly expect: number;
  /** Last index of this server's log, or of a damaged one that it has set aside; 0 if it is empty. */
  readonly lastIndex: number;
  readonly isReadReplica: boolean;
}

/** The next bootstrap action. `stop` is permanent; `wait` lasts until membership changes. */
export type BootstrapDecision =
  | { readonly kind: "stop"; readonly reason: "dataFound" }
  | {
      readonly kind: "wait";
      readonly reason: "readReplica" | "tooFew" | "conflictingExpect" | "bootstrapMode";
      /** The conflicting member. */
      readonly member?: string;
      readonly strangers: readonly string[];
    }
  | { readonly kind: "ask"; readonly servers: readonly ServerInfo[]; readonly strangers: readonly string[] };

/** Decides from the current members. `strangers` are servers of other datacenters, which are ignored. */
export function decideBootstrap(view: BootstrapView): BootstrapDecision {
  if (view.lastIndex !== 0) return { kind: "stop", reason: "dataFound" };
  if (view.isReadReplica) return { kind: "wait", reason: "readReplica", strangers: [] };

  const alive = view.members.flatMap((one) => (one.status === "alive" ? (parseServer(one) ?? []) : []));
  const servers: ServerInfo[] = [];
  const strangers: string[] = [];
  for (const member of view.members) {
    const server = parseServer(member);
    if (server === undefined) continue;
    if (server.datacenter !== view.datacenter) {
      strangers.push(member.name);
      continue;
    }
    if (member.status !== "alive" && alive.some((one) => areSamePeer(one, server))) continue;
    if (server.expect !== 0 && server.expect !== view.expect) {
      return { kind: "wait", reason: "conflictingExpect", member: member.name, strangers };
    }
    if (server.bootstrap) return { kind: "wait", reason: "bootstrapMode", member: member.name, strangers };
    servers.push(server);
  }
  if (countVoters(servers) < view.expect) return { kind: "wait", reason: "tooFew", strangers };
  return { kind: "ask", servers, strangers };
}

/** Tests whether one member has taken the address or the ID of another. A configuration can hold only one of them. */
function areSamePeer(a: ServerInfo, b: ServerInfo): boolean {
  return hostPort(a.rpc) === hostPort(b.rpc) || (a.id !== "" && a.id === b.id);
}

/** A round in which no server has reported peers. */
interface Round {
  readonly servers: readonly ServerInfo[];
  readonly empty: readonly ServerInfo[];
  /** The duration of each other server's silence. */
  readonly silencesMs: readonly number[];
  /** The silent servers that gossip shows as left. */
  readonly left: readonly ServerInfo[];
}

function countVoters(servers: readonly ServerInfo[]): number {
  return servers.filter(({ nonVoter }) => !nonVoter).length;
}

function isQuorum(some: readonly ServerInfo[], all: readonly ServerInfo[]): boolean {
  return 2 * countVoters(some) > countVoters(all);
}

/** Omits the servers that have left only if the quorum needs that, since Consul writes them all. */
function initialServers({ servers, empty, left }: Round): readonly ServerInfo[] {
  return isQuorum(empty, servers) ? servers : servers.filter((server) => !left.includes(server));
}

function describeMissingQuorum(empty: readonly ServerInfo[], initial: readonly ServerInfo[]): string {
  const names = initial.filter((one) => !one.nonVoter && !empty.includes(one)).map(({ name }) => name);
  return (
    `the ${countVoters(empty)} voters that have responded are no quorum of ${countVoters(initial)}. ` +
    `Start ${names.join(", ")}, or run "proconsul force-leave NODE" for each that is gone for good. ` +
    "With ACLs that needs a leader: instead, restart this server once the other agents list them as failed"
  );
}

/** Returns the reason to ask again, or `undefined` if the round allows the bootstrap. */
function findObstacle(
  round: Round,
  { expect, wasMember }: Pick<BootstrapDeps, "expect" | "wasMember">,
): string | undefined {
  const { servers, empty, silencesMs } = round;
  if (wasMember === true && silencesMs.length > 0) {
    return 'a silent server may have the data: start it, or run "force-leave -prune" on it';
  }

  // A server also responds for a dead member whose address it has taken, until gossip shows that as failed.
  const duplicate = servers.find((a) => servers.some((b) => a !== b && areSamePeer(a, b)));
  if (duplicate !== undefined) {
    return `${duplicate.name} shares its address or ID with another member: run "force-leave -prune" on the dead one`;
  }

  const voterCount = countVoters(empty);
  if (voterCount < expect) {
    return `only ${voterCount} of ${expect} voters have responded, and another may have the data: start it`;
  }

  const initial = initialServers(round);
  if (!isQuorum(empty, initial)) return describeMissingQuorum(empty, initial);

  return silencesMs.some((ms) => ms < silenceMsMax) ? "a silent server may still respond" : undefined;
}

/** Builds the initial Raft configuration. */
export function bootstrapConfiguration(servers: readonly ServerInfo[]): readonly ConsensusServer[] {
  return servers.map((server) => {
    const address = hostPort(server.rpc);
    // Raft protocol 2 servers use their address as ID.
    return { id: server.id === "" ? address : server.id, address, voter: !server.nonVoter };
  });
}

export interface BootstrapDeps {
  readonly pool: MemberPool;
  readonly consensus: Pick<Consensus, "status"> & {
    bootstrap(servers: readonly ConsensusServer[]): Promise<void>;
  };
  readonly clock: Clock;
  readonly log: Log;
  readonly datacenter: string;
  readonly expect: number;
  readonly isReadReplica: boolean;
  /** This server had a log, which was removed. An unreachable server may then have the last copy. */
  readonly wasMember?: boolean;
  /** Calls `Status.Peers` on a server; rejects if it is unreachable. */
  readonly peersOf: (server: ServerInfo) => Promise<readonly string[]>;
}

/** Watches the pool until it bootstraps or finds an existing cluster. Disposing stops it. */
export class BootstrapExpect implements Disposable {
  readonly #deps: BootstrapDeps;
  readonly #watching: Disposable;
  #isDone = false;
  #isEvaluating = false;
  /** Membership changed during an evaluation. */
  #mustReevaluate = false;
  #retryCount = 0;
  /** Start of the silence, by the name of each server that has missed the last round. */
  #silentSinceMs = new Map<string, number>();
  #pause: { readonly timer: Disposable; readonly end: () => void } | undefined;

  constructor(deps: BootstrapDeps) {
    this.#deps = deps;
    this.#watching = deps.pool.onMember(({ kind }) => {
      if (kind === "join" || kind === "update" || kind === "reap") this.#evaluate();
    });
    this.#evaluate();
  }

  /** True once it has finished or was disposed. */
  get isDone(): boolean {
    return this.#isDone;
  }

  [Symbol.dispose](): void {
    this.#isDone = true;
    this.#watching[Symbol.dispose]();
    this.#pause?.timer[Symbol.dispose]();
    this.#pause?.end();
  }

  #evaluate(): void {
    if (this.#isDone) return;
    this.#mustReevaluate = this.#isEvaluating;
    if (this.#isEvaluating) return;
    this.#isEvaluating = true;
    this.#evaluateOnce()
      .catch((error: unknown) =>
        this.#deps.log.error("Failed to bootstrap cluster", { error: String(error) }),
      )
      .finally(() => {
        this.#isEvaluating = false;
        if (this.#mustReevaluate) this.#evaluate();
      });
  }

  async #evaluateOnce(): Promise<void> {
    const { pool, consensus, datacenter, expect, isReadReplica, log } = this.#deps;
    const { lastIndex, repairFromIndex = 0 } = consensus.status();
    const decision = decideBootstrap({
      members: pool.members(),
      datacenter,
      expect,
      isReadReplica,
      lastIndex: Math.max(lastIndex, repairFromIndex),
    });

    if (decision.kind !== "stop") {
      for (const member of decision.strangers) {
        log.warn("Member has a conflicting datacenter, ignoring", { member });
      }
    }

    switch (decision.kind) {
      case "stop":
        log.info("Raft data found, disabling bootstrap mode");
        return this[Symbol.dispose]();
      case "wait":
        return this.#explain(decision.reason, decision.member);
      case "ask":
        return this.#bootstrap(decision.servers);
      default:
        return unreachable(decision);
    }
  }

  #explain(reason: Extract<BootstrapDecision, { kind: "wait" }>["reason"], member: string | undefined): void {
    const { log } = this.#deps;
    switch (reason) {
      case "tooFew":
        return;
      case "readReplica":
        return log.info("Read replicas cannot bootstrap raft");
      case "conflictingExpect":
        return log.error(
          "Member has a conflicting expect value. Give every server the same bootstrap_expect.",
          {
            member,
          },
        );
      case "bootstrapMode":
        return log.error("Member has bootstrap mode. Expect disabled.", { member });
      default:
        return unreachable(reason);
    }
  }

  async #bootstrap(servers: readonly ServerInfo[]): Promise<void> {
    const { log, consensus } = this.#deps;
    const round = await this.#poll(servers);
    if (round === undefined) return this[Symbol.dispose]();

    const reason = findObstacle(round, this.#deps);
    if (reason !== undefined) {
      const retryMs = backoffMs(backoff, this.#retryCount);
      const silent = [...this.#silentSinceMs.keys()].join(",");
      log.warn(`not bootstrapping yet: ${reason}`, { silent, retry_interval: `${retryMs / 1_000}s` });
      this.#retryCount += 1;
      this.#mustReevaluate = true;
      return this.#sleep(retryMs);
    }

    const configuration = bootstrapConfiguration(initialServers(round));
    log.info("Found expected number of peers, attempting bootstrap", {
      peers: configuration.map(({ address }) => address).join(","),
    });
    // Bootstrap is attempted only once, whatever the outcome.
    this[Symbol.dispose]();
    await consensus.bootstrap(configuration);
  }

  /**
   * Asks each server once. Earlier responses do not count, since their servers may have bootstrapped by now. Resolves
   * with `undefined` if a cluster exists, or after disposal.
   */
  async #poll(servers: readonly ServerInfo[]): Promise<Round | undefined> {
    const { clock, log, pool } = this.#deps;
    const startMs = clock.monotonicMs();
    const empty: ServerInfo[] = [];
    const silentSinceMs = new Map<string, number>();

    // The slow calls come first, so that no server has time to write another configuration after its response.
    const rank = ({ name }: ServerInfo): number => (this.#silentSinceMs.has(name) ? 0 : 1);
    for (const server of servers.toSorted((a, b) => rank(a) - rank(b))) {
      const { name } = server;
      const peers = await this.#peersOf(server);
      if (this.#isDone) return undefined;

      if (peers === undefined) silentSinceMs.set(name, this.#silentSinceMs.get(name) ?? startMs);
      else if (peers.length === 0) empty.push(server);
      else {
        // The existing cluster will add this server; a configuration of our own would disrupt it.
        log.info("Existing Raft peers reported by server, disabling bootstrap mode", { server: name });
        return undefined;
      }
    }

    this.#silentSinceMs = silentSinceMs;
    const silencesMs = Array.from(silentSinceMs.values(), (sinceMs) => startMs - sinceMs);
    const leftNames = new Set(pool.members().flatMap(({ name, status }) => (status === "left" ? name : [])));
    const left = servers.filter(({ name }) => silentSinceMs.has(name) && leftNames.has(name));
    return { servers, empty, silencesMs, left };
  }

  /** Resolves with `undefined` if another server does not respond. */
  async #peersOf(server: ServerInfo): Promise<readonly string[] | undefined> {
    const { peersOf, pool, log } = this.#deps;
    try {
      return await peersOf(server);
    } catch (error) {
      // Behind NAT, a server may not reach its own advertised address. It knows that its log is empty.
      if (server.name === pool.localMember().name) return [];

      log.error("Failed to confirm peer status for server (will retry).", {
        server: server.name,
        error: String(error),
      });
      return undefined;
    }
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#pause = { timer: this.#deps.clock.after(ms, resolve), end: resolve };
    });
  }
}
