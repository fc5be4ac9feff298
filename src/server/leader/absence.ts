/**
 * Logs why the cluster has no leader: which servers are missing, and since when. Repeats with exponential backoff, and
 * logs once when a leader is elected.
 */
import * as codes from "../../domain/errors/codes.ts";
import type { Clock } from "../../lib/clock.ts";
import {
  serversFormQuorum,
  type Consensus,
  type ConsensusServer,
  type ExternalLog,
} from "../../ports/consensus.ts";
import { millisecondNs, renderDuration } from "../../lib/duration.ts";
import type { Log } from "../../lib/log.ts";
import type { MemberPool } from "../../ports/members.ts";
import { quorumOf } from "./autopilot/autopilot-core.ts";
import { serverById, serverMembers } from "../known-servers.ts";

const checkIntervalMs = 2_000;
/** A normal election takes at most this long. */
export const electionMaxMs = 15_000;
/** Delay before the second warning; it doubles after each one. */
const firstRepeatMs = 60_000;
const repeatMaxMs = 3_600_000;

/** Remedy for a server in bootstrap mode that has no configuration, because its former cluster may have data. */
export const skippedBootstrapRemedy =
  'Start its servers, and join them with "proconsul join ADDRESS". To start a new cluster instead, delete known-voters in the data directory, and restart the server without that cluster in retry_join.';

export interface LeaderAbsenceDeps {
  readonly consensus: Pick<Consensus, "status">;
  readonly pool: Pick<MemberPool, "members">;
  readonly clock: Clock;
  readonly log: Log;
  /** `bootstrap_expect`; 1 in bootstrap mode. */
  readonly expect: number;
  /** Asks the other servers for a cause that gossip cannot show. */
  readonly findCause?: () => Promise<string | undefined>;
}

/** The known servers while there is no leader. */
export interface Leaderless {
  readonly configuration: readonly ConsensusServer[];
  /** Servers that are alive in gossip, including this one. */
  readonly present: readonly { readonly id: string; readonly name: string }[];
  /** Member names by ID, regardless of status and role. */
  readonly names: ReadonlyMap<string, string>;
  readonly expect: number;
  readonly externalLog?: ExternalLog | undefined;
}

/** Explains the missing leader from this server's point of view. */
export function leaderlessReason({ configuration, present, names, expect, externalLog }: Leaderless): string {
  if (externalLog !== undefined) {
    const { engine, location, problem } = externalLog;
    return (
      problem ??
      `no server holds the leader key in ${engine} (${location}): is one running that is no read replica?`
    );
  }

  const voters = configuration.filter(({ voter }) => voter);
  if (voters.length === 0) {
    const here = present.map(({ name }) => name).join(", ");
    if (expect > 1) return `${present.length} of ${expect} expected servers are present: ${here}`;
    if (expect === 1) {
      return `this server did not bootstrap, because its former cluster may have data. ${skippedBootstrapRemedy}`;
    }
    return "this server is new and has not joined a cluster: it needs -retry-join, or -bootstrap-expect for a new cluster";
  }

  const missing = voters.filter(({ id }) => !present.some((one) => one.id === id));
  const count = `${missing.length} of ${voters.length} servers`;
  const who = missing.map(({ id, address }) => {
    const name = names.get(id);
    return name === undefined ? address : `${name} (${address})`;
  });
  const list = `${count} ${missing.length === 1 ? "is" : "are"} missing: ${who.join(", ")}`;

  const needed = quorumOf(voters.length);
  if (voters.length - missing.length < needed) return `${list}; ${needed} needed for a quorum`;
  const reach =
    "a quorum of servers is present, but no leader is elected: can each reach the RPC port of the others?";
  return missing.length === 0 ? reach : `${reach} ${list}`;
}

/** Watches until disposed. */
export class LeaderAbsence implements Disposable {
  readonly #deps: LeaderAbsenceDeps;
  #timer: Disposable;
  #sinceMs: number;
  /** Time of the next warning, and the interval after it. */
  #dueMs: number;
  #repeatMs = firstRepeatMs;
  #hasWarned = false;
  #isDisposed = false;
  #gossipDueMs: number | undefined;

  constructor(deps: LeaderAbsenceDeps) {
    this.#deps = deps;
    this.#sinceMs = deps.clock.monotonicMs();
    this.#dueMs = this.#sinceMs + electionMaxMs;
    this.#timer = this.#scheduleCheck();
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#timer[Symbol.dispose]();
  }

  #scheduleCheck(): Disposable {
    return this.#deps.clock.after(checkIntervalMs, () => {
      this.#check();
      this.#timer = this.#scheduleCheck();
    });
  }

  #check(): void {
    const { clock, consensus, log } = this.#deps;
    const nowMs = clock.monotonicMs();
    const { leaderId, leaderAddress } = consensus.status();
    const leader = this.#nameOf(leaderId) ?? leaderAddress ?? leaderId;
    if (leader === undefined) {
      if (nowMs >= this.#dueMs) this.#warn(nowMs);
      return;
    }
    this.#checkGossip(nowMs);
    if (this.#hasWarned) log.info(`Cluster has a leader: ${leader}, after ${this.#age(nowMs)} without one`);
    this.#hasWarned = false;
    this.#sinceMs = nowMs;
    this.#dueMs = nowMs + electionMaxMs;
    this.#repeatMs = firstRepeatMs;
  }

  /** An external log makes this server a follower even without gossip, but the leader then misses its members. */
  #checkGossip(nowMs: number): void {
    const { consensus, log } = this.#deps;
    const status = consensus.status();
    if (serversFormQuorum(status) || this.#nameOf(status.leaderId) !== undefined) {
      this.#gossipDueMs = undefined;
      return;
    }
    this.#gossipDueMs ??= nowMs + electionMaxMs;
    if (nowMs < this.#gossipDueMs) return;
    this.#gossipDueMs = nowMs + firstRepeatMs;
    log.warn(
      `The leader ${status.leaderAddress} is not in this server's gossip pool: the servers need -retry-join`,
    );
  }

  #warn(nowMs: number): void {
    const { clock, consensus, pool, log, expect, findCause } = this.#deps;
    const here = serverMembers(pool).filter(
      ({ member }) => member.status === "alive" || member.status === "leaving",
    );
    const configuration = consensus.status().servers;
    // Read replicas do not count for `bootstrap_expect`.
    const counted = here.filter(({ info }) => configuration.length > 0 || !info.nonVoter);
    const reason = leaderlessReason({
      configuration,
      present: counted.map(({ info, member }) => ({ id: info.id, name: member.name })),
      names: new Map(pool.members().map(({ name, tags }) => [tags["id"] ?? "", name])),
      expect,
      externalLog: consensus.status().externalLog,
    });

    const since = new Date(clock.wallMs() - (nowMs - this.#sinceMs)).toISOString().slice(0, 19);
    const heading = `${codes.noLeader.text} since ${since}Z (${this.#age(nowMs)})`;
    const report = (cause = reason): void => {
      if (this.#hasWarned && !this.#isDisposed) log.warn(`${heading}: ${cause}`);
    };

    this.#hasWarned = true;
    this.#dueMs = nowMs + this.#repeatMs;
    this.#repeatMs = Math.min(repeatMaxMs, 2 * this.#repeatMs);
    if (findCause === undefined) report();
    else findCause().then(report, () => report());
  }

  #nameOf(id: string | undefined): string | undefined {
    if (id === undefined) return undefined;
    return serverById(this.#deps.pool, id)?.info.name;
  }

  #age(nowMs: number): string {
    return renderDuration(Math.round((nowMs - this.#sinceMs) / 1_000) * 1_000 * millisecondNs);
  }
}
