/**
 * Lets a busy client agent reach the leader directly, which saves a hop and a follower's decoding and encoding.
 *
 * Quiet agents stay with their server, so the leader has few connections. The route is only a hint: a former leader
 * forwards like any server. It lapses unless the agent's own server keeps naming that leader, and the leader answers.
 */
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { hostPort } from "../../lib/net.ts";
import type { Router } from "./router.ts";

type Server = Router["servers"][number];

/** An agent is busy for `busyMs` after this many requests for the leader within a second. */
export const busyRequestsMin = 20;
export const busyMs = 10_000;
export const renewMs = 1_000;
export const lapseMs = 1_500;
export const afterFailureMs = 10_000;

export interface LeaderRouteDeps {
  readonly router: Pick<Router, "servers" | "findServer">;
  readonly datacenter: string;
  readonly clock: Clock;
  /** Asks a server for the leader's host:port, which is "" without a leader. */
  leaderAt(server: Server, timeoutMs: number): Promise<string>;
}

export class LeaderRoute {
  readonly #deps: LeaderRouteDeps;
  #second = { endMs: -Infinity, requestCount: 0 };
  #busyUntilMs = -Infinity;
  #renewAtMs = -Infinity;
  #isRenewing = false;
  #route: { readonly leader: Server; readonly untilMs: number } | undefined;

  constructor(deps: LeaderRouteDeps) {
    this.#deps = deps;
  }

  /** Counts a request that needs the leader of `datacenter`, and returns that leader if it should go there directly. */
  take(datacenter: string): Server | undefined {
    if (datacenter !== "" && datacenter !== this.#deps.datacenter) return undefined;
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs >= this.#second.endMs) this.#second = { endMs: nowMs + 1_000, requestCount: 0 };
    this.#second.requestCount += 1;
    if (this.#second.requestCount >= busyRequestsMin) this.#busyUntilMs = nowMs + busyMs;
    if (nowMs < this.#busyUntilMs && nowMs >= this.#renewAtMs && !this.#isRenewing) void this.#renew(nowMs);
    return this.#route !== undefined && nowMs < this.#route.untilMs ? this.#route.leader : undefined;
  }

  /** Suspends the route if it leads to this server. */
  notifyFailedServer({ name }: { readonly name: string }): void {
    if (this.#route?.leader.name === name) this.#suspend();
  }

  #suspend(): void {
    this.#route = undefined;
    this.#renewAtMs = this.#deps.clock.monotonicMs() + afterFailureMs;
  }

  async #renew(startMs: number): Promise<void> {
    const renewAtMs = startMs + renewMs;
    this.#renewAtMs = renewAtMs;
    this.#isRenewing = true;
    try {
      const leader = await this.#findLeader();
      const isSuspended = this.#renewAtMs !== renewAtMs;
      if (!isSuspended) this.#route = leader && { leader, untilMs: startMs + lapseMs };
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      this.#suspend();
    } finally {
      this.#isRenewing = false;
    }
  }

  /** Returns `undefined` if the agent's own server leads. Only addresses from gossip are dialled. */
  async #findLeader(): Promise<Server | undefined> {
    const { router, leaderAt } = this.#deps;
    const own = router.findServer();
    if (own === undefined || router.servers.length === 1) return undefined;
    const address = await leaderAt(own, lapseMs);
    const leader = router.servers.find(({ rpc }) => hostPort(rpc) === address);
    if (leader === undefined || leader.name === own.name) return undefined;
    return (await leaderAt(leader, lapseMs)) === address ? leader : undefined;
  }
}
