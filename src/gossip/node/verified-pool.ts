/**
 * A server's view of the LAN pool, in which a member has failed only once it ignores the servers' own pings.
 *
 * Any agent can declare a death, also one that was itself cut off. A failure ends the member's sessions, which its
 * refutation cannot undo. So a `failed` event is withheld, and the member is listed as alive, while it acks.
 */
import { assert } from "../../lib/assert.ts";
import { every, pause } from "../../lib/async/pause.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";
import type { BaseClock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { Member, MemberEvent, MemberPool, OverruledFailures } from "../../ports/members.ts";
import { isServer } from "../../wire/gossip/agent-tags.ts";
import { GossipError } from "./gossip-error.ts";
import type { GossipNode } from "./gossip-node.ts";
import { Listeners } from "./listeners.ts";

const repeatMs = 2_000;
const pingsMax = 256;
const queuedMsMax = 5_000;
/** A member that has acked outlasts the dead ones ahead of it in the queue. */
const ackedQueuedMsMax = 4 * queuedMsMax;
/** The second relay covers a lost datagram, or a server whose failure is not yet known. */
const relaysMax = 2;
/** Limits the pings that pauses can void, so that a starved server still detects failures. */
const attemptsMax = 5;
const reportedForMs = 300_000;
const reportedMax = 64;

export interface VerifiedPoolDeps {
  readonly gossip: MemberPool & Pick<GossipNode, "ping" | "servers">;
  readonly timeoutMs: number;
  readonly clock: BaseClock;
  readonly log: Log;
  readonly metrics: Metrics;
}

interface View {
  readonly source: readonly Member[];
  readonly members: readonly Member[];
  readonly servers: readonly Member[];
}

export class VerifiedPool implements MemberPool, Disposable {
  readonly #deps: VerifiedPoolDeps;
  readonly #listeners: Listeners<MemberEvent>;
  readonly #following: Disposable;
  readonly #slots = new Semaphore(pingsMax);
  readonly #verifying = new Map<string, AbortController>();
  /** Confirmed failures. Gossip lists a failure before it sends the event, so unverified must be the default. */
  readonly #confirmed = new WeakSet<Member>();
  /** Time of the last ack by node ID, oldest first. */
  readonly #ackedAtMs = new Map<string, number>();
  #overruling = { fromMs: 0, toMs: -Infinity };
  #relayTurn = 0;
  #view: View | undefined;

  constructor(deps: VerifiedPoolDeps) {
    assert(deps.timeoutMs > 0, "a ping has time for its ack");
    this.#deps = deps;
    this.#listeners = new Listeners(deps.log);
    this.#following = deps.gossip.onMember((event) => this.#handle(event));
    for (const member of deps.gossip.members()) if (member.status === "failed") void this.#verify(member);
  }

  members(): readonly Member[] {
    return this.#currentView().members;
  }

  servers(): readonly Member[] {
    return this.#currentView().servers;
  }

  localMember(): Member {
    return this.#deps.gossip.localMember();
  }

  onMember(listener: (event: MemberEvent) => void): Disposable {
    return this.#listeners.add(listener);
  }

  async recheck(member: Member): Promise<void> {
    if (!this.#confirmed.has(member) || !(await this.#responds(member, new AbortController().signal))) return;
    if (!this.#deps.gossip.members().includes(member) || !this.#confirmed.delete(member)) return;
    this.#view = undefined;
    void this.#verify(member);
    this.#listeners.notify({ kind: "join", member: asAlive(member) });
  }

  overruled(): OverruledFailures {
    const sinceMs = this.#deps.clock.monotonicMs() - reportedForMs;
    const ids = [...this.#ackedAtMs].flatMap(([id, atMs]) => (atMs > sinceMs ? [id] : []));
    const { fromMs, toMs } = this.#overruling;
    return { ids, spanMs: ids.length === 0 ? 0 : Math.round(toMs - fromMs) };
  }

  [Symbol.dispose](): void {
    this.#following[Symbol.dispose]();
    for (const verification of this.#verifying.values()) verification.abort();
  }

  #currentView(): View {
    const source = this.#deps.gossip.members();
    if (this.#view?.source === source) return this.#view;
    const members = source.map((member) => (this.#isDoubted(member) ? asAlive(member) : member));
    this.#view = { source, members, servers: members.filter(isServer) };
    return this.#view;
  }

  #isDoubted(member: Member): boolean {
    return member.status === "failed" && !this.#confirmed.has(member);
  }

  #handle({ kind, member }: MemberEvent): void {
    this.#verifying.get(member.name)?.abort();
    const wasWithheld = this.#verifying.delete(member.name);
    if (kind === "failed") return void this.#verify(member);
    // For the listeners it was never gone, but its address or tags may have changed.
    this.#listeners.notify({ kind: wasWithheld && kind === "join" ? "update" : kind, member });
  }

  async #verify(member: Member): Promise<void> {
    const verification = new AbortController();
    const { signal } = verification;
    this.#verifying.set(member.name, verification);
    for (
      let isFirst = true;
      await this.#responds(member, signal, isFirst ? queuedMsMax : ackedQueuedMsMax);
      isFirst = false
    ) {
      this.#recordAck(member, isFirst);
      await pause(this.#deps.clock, repeatMs, signal);
    }
    if (signal.aborted) return;
    this.#verifying.delete(member.name);
    this.#confirmed.add(member);
    this.#view = undefined;
    this.#listeners.notify({ kind: "failed", member });
  }

  /** Repeats a ping during which this process paused, because the ack may be unread. */
  async #responds(member: Member, signal: AbortSignal, waitMsMax = queuedMsMax): Promise<boolean> {
    const { gossip, clock, timeoutMs } = this.#deps;
    const ping = async (): Promise<boolean> =>
      !signal.aborted && gossip.ping(member, { relays: this.#nextRelays(member), timeoutMs });
    const queue = { clock, waitMsMax, error: () => new GossipError("too many pings") };
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      using watch = watchPauses(clock, timeoutMs / 2);
      if (await this.#slots.run(ping, queue).catch(() => false)) return true;
      if (!watch.hasPaused()) break;
    }
    return false;
  }

  /** Takes the other servers in turn. Followers use relays too, since their verdicts stand once they lead. */
  #nextRelays(target: Member): readonly Member[] {
    const excluded = [target.name, this.localMember().name];
    const others = this.#deps.gossip
      .servers()
      .filter((one) => (one.status === "alive" || this.#isDoubted(one)) && !excluded.includes(one.name));
    this.#relayTurn += 1;
    return others.filter((_, at) => (at + this.#relayTurn) % others.length < relaysMax);
  }

  #recordAck({ name, tags: { id = "" } }: Member, isFirst: boolean): void {
    const { clock, log, metrics } = this.#deps;
    if (isFirst) {
      metrics.count("serf.member.overruled");
      log.warn("gossip declared a member failed, but it answers pings", { member: name });
    }
    const nowMs = clock.monotonicMs();
    const { fromMs, toMs } = this.#overruling;
    this.#overruling = { fromMs: nowMs - toMs < reportedForMs ? fromMs : nowMs, toMs: nowMs };
    this.#ackedAtMs.delete(id);
    this.#ackedAtMs.set(id, nowMs);
    const [oldest = ""] = this.#ackedAtMs.keys();
    if (this.#ackedAtMs.size > reportedMax) this.#ackedAtMs.delete(oldest);
  }
}

function asAlive(member: Member): Member {
  return { ...member, status: "alive" };
}

/** Detects each pause of this process that is longer than `pauseMs`. */
function watchPauses(clock: BaseClock, pauseMs: number): Disposable & { hasPaused(): boolean } {
  let lastMs = clock.monotonicMs();
  let gapMs = 0;
  const hasPaused = (): boolean => {
    const nowMs = clock.monotonicMs();
    gapMs = Math.max(gapMs, nowMs - lastMs);
    lastMs = nowMs;
    return gapMs > pauseMs;
  };
  return { ...every(clock, Math.ceil(pauseMs / 2), hasPaused), hasPaused };
}
