/**
 * A client agent's ordered list of servers, maintained from gossip.
 *
 * All RPCs go to the first server until it fails and moves to the end. To balance load, the list is shuffled every two
 * to three minutes, or less often in large clusters where the reconnects would be costly. Source: Consul 1.16's router
 * manager.
 */
import { pauseOrChange } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { shuffled } from "../../lib/collections/shuffled.ts";
import type { Log } from "../../lib/log.ts";
import type { Member, MemberEvent, MemberPool } from "../../ports/members.ts";
import { hostPort } from "../../lib/net.ts";
import { parseServer, type ServerInfo } from "../../wire/gossip/agent-tags.ts";

const rebalanceMinMs = 120_000;
const rebalanceJitterMs = 60_000;
/** Rebalance interval per node and server, which applies once it exceeds the minimum. */
const rebalanceMsPerNode = 15.625;
/** Enough for a join, and short for an agent that starts during an outage. */
const firstJoinMs = 2_000;

export interface RouterDeps {
  readonly members: MemberPool;
  /** Servers of other datacenters are ignored. */
  readonly datacenter: string;
  /** Resolves to true if the server responds, and has been current for a while. Never rejects. */
  poll(server: ServerInfo): Promise<boolean>;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
  readonly clock: Clock;
  readonly log: Log;
}

export class Router implements Disposable {
  readonly #deps: RouterDeps;
  readonly #watching: Disposable;
  readonly #waiting = new Set<() => void>();
  readonly #excluded = new Set<string>();
  #servers: readonly ServerInfo[] = [];
  #timer: Disposable;
  #isStopped = false;
  /** When the list stopped being empty. */
  #firstServerMs = 0;
  #joining: Promise<void> | undefined;

  constructor(deps: RouterDeps) {
    this.#deps = deps;
    for (const member of deps.members.members()) if (member.status === "alive") this.#add(member);
    this.#watching = deps.members.onMember((event) => this.#changed(event));
    this.#timer = this.#arm();
  }

  /** Servers in order of preference. */
  get servers(): readonly ServerInfo[] {
    return this.#servers;
  }

  /** Set from `expectServers` until a server is known, or the time for a join is over. */
  get joining(): Promise<void> | undefined {
    return this.#joining;
  }

  expectServers(): void {
    if (this.#servers.length > 0) return;
    const limit = { clock: this.#deps.clock, delayMs: firstJoinMs, signal: undefined };
    this.#joining = pauseOrChange((wake) => this.onServer(wake), limit).then(() => {
      this.#joining = undefined;
    });
  }

  /** Returns the preferred server, if any is known. */
  findServer(): ServerInfo | undefined {
    return this.#servers[0];
  }

  /** Returns the preferred server that is neither a read replica nor named in `except`. */
  findVoter(except?: ReadonlySet<string>): ServerInfo | undefined {
    return this.#servers.find(({ name, nonVoter }) => !nonVoter && except?.has(name) !== true);
  }

  /** Moves the server to the end of the list if it is the preferred server or voter. */
  notifyFailedServer({ name }: { readonly name: string }): void {
    const failed = [this.findServer(), this.findVoter()].find((one) => one?.name === name);
    if (failed === undefined || this.#servers.length === 1) return;
    this.#servers = [...this.#servers.filter((one) => one !== failed), failed];
    this.#deps.log.debug("cycled away from server", { server: shown(failed) });
  }

  /** Keeps a server of another cluster out of the list, or admits it again. */
  setExcluded(name: string, isExcluded: boolean): void {
    if (isExcluded) {
      this.#excluded.add(name);
      this.#servers = this.#servers.filter((one) => one.name !== name);
      return;
    }
    this.#excluded.delete(name);
    const member = this.#deps.members.members().find((one) => one.name === name);
    if (member?.status === "alive") this.#add(member);
  }

  /** Calls `wake` once, when the list stops being empty. Disposing cancels that. */
  onServer(wake: () => void): Disposable {
    this.#waiting.add(wake);
    return { [Symbol.dispose]: () => this.#waiting.delete(wake) };
  }

  /** Shuffles the list and puts a server first that passes `poll`. Changes nothing if none does. */
  async rebalance(): Promise<void> {
    const { log, poll } = this.#deps;
    const order = this.#shuffled();

    for (const candidate of order) {
      if (!(await poll(candidate))) {
        log.debug("pinging server failed", { server: shown(candidate) });
        continue;
      }

      // Gossip may have changed the list meanwhile.
      const present = new Map(this.#servers.map((one) => [one.name, one]));
      const first = present.get(candidate.name);
      if (first === undefined) return;
      const known = order.map((one) => present.get(one.name)).filter((one) => one !== undefined);
      const added = this.#servers.filter((one) => !order.some(({ name }) => name === one.name));
      this.#servers = [first, ...known.filter((one) => one !== first), ...added];

      log.debug("Rebalanced servers, new active server", {
        number_of_servers: this.#servers.length,
        active_server: shown(first),
      });
      return;
    }

    log.debug("No healthy servers during rebalance, aborting");
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
    this.#watching[Symbol.dispose]();
    this.#timer[Symbol.dispose]();
    this.#waiting.clear();
  }

  #changed({ kind, member }: MemberEvent): void {
    switch (kind) {
      case "join":
      case "update":
        return this.#add(member);
      case "leave":
      case "failed":
      case "reap":
        this.#servers = this.#servers.filter(({ name }) => name !== member.name);
    }
  }

  #add(member: Member): void {
    const server = parseServer(member);
    if (server === undefined || this.#excluded.has(server.name)) return;
    if (server.datacenter !== this.#deps.datacenter) {
      this.#deps.log.warn("server has joined the wrong cluster: wrong datacenter", {
        server: shown(server),
      });
      return;
    }

    const at = this.#servers.findIndex(({ name }) => name === server.name);
    if (at >= 0) {
      this.#servers = this.#servers.with(at, server);
      return;
    }

    // A random position spreads agents over the servers before the first rebalance.
    const drawn = this.#deps.random(this.#servers.length + 1);
    const nowMs = this.#deps.clock.monotonicMs();
    if (this.#servers.length === 0) this.#firstServerMs = nowMs;
    const needsPoll = drawn === 0 && nowMs - this.#firstServerMs > firstJoinMs;
    if (needsPoll) void this.#preferIfResponsive(server);
    const position = needsPoll ? 1 : drawn;
    this.#servers = [...this.#servers.slice(0, position), server, ...this.#servers.slice(position)];
    this.#deps.log.info("adding server", { server: shown(server) });

    if (this.#servers.length > 1) return;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const wake of waiting) wake();
  }

  /** A new server refuses the agents' certificates until it has received the log, which would fail a write. */
  async #preferIfResponsive(server: ServerInfo): Promise<void> {
    if (!(await this.#deps.poll(server))) return;
    const rankOf = ({ name }: ServerInfo): number => (name === server.name ? 0 : 1);
    this.#servers = this.#servers.toSorted((one, other) => rankOf(one) - rankOf(other));
  }

  #shuffled(): ServerInfo[] {
    return [...shuffled(this.#servers, this.#deps.random)];
  }

  #arm(): Disposable {
    const { clock, random, members, log } = this.#deps;
    const delayMs = rebalanceDelayMs({
      serverCount: this.#servers.length,
      nodeCount: members.members().length,
      jitterMs: random(rebalanceJitterMs),
    });
    return clock.after(delayMs, () => {
      this.rebalance()
        .catch((error: unknown) => log.error("rebalancing failed", { error: String(error) }))
        .finally(() => {
          if (!this.#isStopped) this.#timer = this.#arm();
        });
    });
  }
}

/** Returns the time until the next rebalance. */
export function rebalanceDelayMs(o: {
  readonly serverCount: number;
  readonly nodeCount: number;
  readonly jitterMs: number;
}): number {
  const leastMs = rebalanceMinMs + o.jitterMs;
  return o.serverCount === 0
    ? leastMs
    : Math.max(leastMs, (o.nodeCount * rebalanceMsPerNode) / o.serverCount);
}

function shown({ name, rpc }: ServerInfo): string {
  return `${name} (Addr: tcp/${hostPort(rpc)})`;
}
