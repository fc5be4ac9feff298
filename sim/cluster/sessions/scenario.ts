/** Renews and abandons sessions with a TTL, and checks that none ends early and that all end, across elections. */
import type { Rng } from "../../../src/lib/rng.ts";
import { sessions } from "../../../src/state/sessions/table.ts";
import type { StateStore } from "../../../src/state/store/store.ts";
import { catalogRegister, sessionApply, sessionRenew } from "../../../src/wire/rpc/methods.ts";
import { Session, SessionRequest, SessionSpecificRequest } from "../../../src/wire/sessions/structs.ts";
import { RegisterRequest } from "../../../src/wire/structs/catalog.ts";
import { Violation } from "../../raft/violation.ts";
import { leaderOf } from "../convergence.ts";
import type { Faults } from "../faults.ts";
import type { SimHost } from "../host.ts";
import type { Scheduler } from "../scheduler.ts";

/** Has no agent and no checks, so only the TTL can end its sessions. */
const Node = "session-holder";
const ttlMs = 10_000;
const lifetimeMs = 2 * ttlMs;
const roundingMs = 10;
/** Time for a renewal in flight, a leader's barrier and the commit of the invalidation. */
const slackMs = 5_000;
/** Longest backoff after a failed invalidation. */
const retryMsMax = 60_000;

interface Deps {
  readonly scheduler: Scheduler;
  readonly hosts: readonly SimHost[];
  readonly rng: Rng;
  readonly faults: Faults;
  readonly secret: string;
}

interface Tracked {
  readonly createdMs: number;
  readonly abandonedMs: number;
  /** Send time of the last renewal that counts, or of the creation. */
  renewedMs: number;
  /** The store in which the session was last seen. */
  store?: StateStore;
}

export class SessionScenario {
  readonly counts = {
    /** Sessions that renewals extended across an election. */
    renewed: 0,
    /** Sessions that expired under a leader that never renewed them. */
    inherited: 0,
    /** Sessions that were still renewed when a paused leader resumed with their timers overdue. */
    overdue: 0,
  };
  readonly #deps: Deps;
  readonly #tracked = new Map<string, Tracked>();
  /** Bounds of a session's lifetime under the fastest and the slowest clock. */
  readonly #lifetime: { readonly minMs: number; readonly maxMs: number };
  #leadership = { term: 0, sinceMs: 0 };
  #stoppedMs = Infinity;

  constructor(deps: Deps) {
    this.#deps = deps;
    const skew = (deps.hosts[0] as SimHost).plan.skew / 1_000;
    this.#lifetime = {
      minMs: lifetimeMs / (1 + skew) - roundingMs,
      maxMs: lifetimeMs / (1 - skew) + slackMs,
    };
    this.#create();
    deps.scheduler.after(ttlMs + deps.rng.below(ttlMs), undefined, () => this.#pauseLeader());
  }

  /** Throws `Violation` if a session has ended early. */
  check(): void {
    const { core, store } = leaderOf(this.#deps.hosts) ?? {};
    const term = core?.consensus?.status().term;
    if (store === undefined || term === undefined) return;
    const { nowMs } = this.#deps.scheduler;
    if (term !== this.#leadership.term) this.#leadership = { term, sinceMs: nowMs };
    for (const [id, session] of this.#tracked) {
      if (sessions.has(store, id)) session.store = store;
      // Another store may not have the session yet.
      else if (session.store === store) this.#checkEnd(id, session);
    }
  }

  /** Abandons all sessions of the healed cluster, and returns a reason while any remains. Throws `Violation`. */
  finish(): string | undefined {
    const { nowMs } = this.#deps.scheduler;
    this.#stoppedMs = Math.min(this.#stoppedMs, nowMs);
    const store = leaderOf(this.#deps.hosts)?.store;
    if (store === undefined) return "nobody leads";
    const idleMs = nowMs - Math.max(this.#stoppedMs, this.#leadership.sinceMs);
    const remaining = sessions.list(store, "byNode", Node);
    for (const { ID } of remaining) {
      const wasDue = (this.#tracked.get(ID)?.renewedMs ?? 0) + this.#lifetime.minMs < this.#stoppedMs;
      if (idleMs > this.#lifetime.maxMs + (wasDue ? retryMsMax : 0))
        throw new Violation(
          `sessions: ${ID} still exists after ${idleMs} ms without a renewal or an election`,
        );
    }
    return remaining.length === 0 ? undefined : `${remaining.length} sessions have not expired`;
  }

  #checkEnd(id: string, { createdMs, renewedMs, abandonedMs }: Tracked): void {
    this.#tracked.delete(id);
    const idleMs = this.#deps.scheduler.nowMs - renewedMs;
    if (idleMs < this.#lifetime.minMs)
      throw new Violation(`sessions: ${id} ended ${idleMs} ms after a renewal`);
    const { sinceMs } = this.#leadership;
    if (createdMs < sinceMs && sinceMs + slackMs < renewedMs) this.counts.renewed += 1;
    if (abandonedMs + slackMs < sinceMs) this.counts.inherited += 1;
  }

  #pauseLeader(): void {
    const { scheduler, hosts, faults } = this.#deps;
    const leader = leaderOf(hosts);
    if (leader === undefined) return;
    const { minMs, maxMs } = this.#lifetime;
    const [pauseMs, known] = [Math.ceil(maxMs), [...this.#tracked.values()]];
    faults.pause(leader, pauseMs);
    scheduler.after(pauseMs, undefined, () => {
      // Another fault, or the healing, may have ended the pause early.
      if (leader.life?.stalledUntilMs !== scheduler.nowMs) return;
      this.counts.overdue += known.filter(
        ({ renewedMs }) => scheduler.nowMs + slackMs < renewedMs + minMs,
      ).length;
    });
  }

  #create(): void {
    const { scheduler, rng, secret: Token } = this.#deps;
    if (scheduler.nowMs >= this.#stoppedMs) return;
    scheduler.after(1 + rng.below(4_000), undefined, () => this.#create());
    this.#send(async ({ rpc }) => {
      const common = { Datacenter: "dc1", Token };
      await rpc.call(catalogRegister, RegisterRequest.make({ ...common, Node, Address: "192.0.2.1" }));
      const renewedMs = scheduler.nowMs;
      const request = { ...common, Op: "create", Session: Session.make({ Node, TTL: `${ttlMs}ms` }) };
      const id = await rpc.call(sessionApply, SessionRequest.make(request));
      const createdMs = scheduler.nowMs;
      const abandonedMs = createdMs + (rng.chance(1, 3) ? 0 : rng.below(4 * lifetimeMs));
      this.#tracked.set(id, { createdMs, renewedMs, abandonedMs });
      this.#renew(id);
    });
  }

  #renew(id: string): void {
    const { scheduler, hosts, rng, secret: Token } = this.#deps;
    const session = this.#tracked.get(id);
    const sentMs = scheduler.nowMs;
    if (session === undefined || sentMs >= Math.min(session.abandonedMs, this.#stoppedMs)) return;
    scheduler.after(1 + rng.below(ttlMs), undefined, () => this.#renew(id));
    // A deposed leader acknowledges renewals until it notices. Its successor does not learn of them.
    const leader = leaderOf(hosts);
    const deposed = hosts.filter(
      (host) => host !== leader && host.core?.consensus?.status().role === "leader",
    );
    const arePaused = (): boolean =>
      deposed.every(({ life }) => (life?.stalledUntilMs ?? 0) > scheduler.nowMs);
    const werePaused = arePaused();
    this.#send(async ({ rpc }) => {
      await rpc.call(sessionRenew, SessionSpecificRequest.make({ Datacenter: "dc1", Token, SessionID: id }));
      // A late renewal can succeed while the invalidation is in flight.
      const isInTime = scheduler.nowMs < session.renewedMs + this.#lifetime.minMs;
      if (isInTime && werePaused && arePaused()) session.renewedMs = Math.max(session.renewedMs, sentMs);
    });
  }

  /** Runs requests on a random host. They may fail: `finish` also finds the sessions whose response was lost. */
  #send(run: (core: NonNullable<SimHost["core"]>) => Promise<void>): void {
    const { scheduler, hosts, rng } = this.#deps;
    const { core, life } = hosts[rng.below(hosts.length)] as SimHost;
    if (core !== undefined && life !== undefined)
      scheduler.after(0, life, () => void run(core).catch(() => undefined));
  }
}
