/**
 * Reports protocol violations by peers. Counts each one, but logs at most once per second per peer, so that a peer
 * cannot fill the disk with log lines.
 */
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { Header } from "../core/messages.ts";

const logIntervalMs = 1_000;
/** Maximum number of peers tracked for rate limiting. */
const peersMax = 1_024;

export interface ProtocolViolation {
  /** Sender's host, if known. Omits the port, because a peer has many connections. */
  readonly from: string | undefined;
  /** Sender's claimed identity, if the message could be decoded. */
  readonly header?: Header;
  /** Message kind, also used as the metric label. */
  readonly message: string;
  readonly problem: string;
}

export interface ViolationReporterDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
}

export class ViolationReporter {
  readonly #deps: ViolationReporterDeps;
  /** Per peer: the time of the last log line and the number of lines suppressed since. */
  readonly #lastLogged = new Map<string, { readonly atMs: number; suppressed: number }>();
  #lastEvictionMs = -Infinity;

  constructor(deps: ViolationReporterDeps) {
    this.#deps = deps;
  }

  add(violation: ProtocolViolation): void {
    const { header, message, problem } = violation;
    const peer = header?.id ?? header?.address;
    const from = violation.from ?? peer ?? "unknown";
    const { clock, log, metrics } = this.#deps;
    metrics.count("raft.peer.refused", 1, [{ name: "message", value: message }]);

    const nowMs = clock.monotonicMs();
    const before = this.#lastLogged.get(from);
    if (before !== undefined && nowMs - before.atMs < logIntervalMs) {
      before.suppressed += 1;
      return;
    }
    if (before === undefined && this.#lastLogged.size >= peersMax && !this.#evictExpired(nowMs)) return;

    this.#lastLogged.set(from, { atMs: nowMs, suppressed: 0 });
    const suppressed = before?.suppressed === 0 ? undefined : before?.suppressed;
    log.error("rejected an invalid message from a peer", {
      from,
      peer,
      message,
      problem,
      suppressed,
    });
  }

  /** Evicts expired peers, at most once per second. Returns true if that freed space. */
  #evictExpired(nowMs: number): boolean {
    if (nowMs - this.#lastEvictionMs < logIntervalMs) return false;
    this.#lastEvictionMs = nowMs;
    for (const [from, { atMs }] of this.#lastLogged) {
      if (nowMs - atMs >= logIntervalMs) this.#lastLogged.delete(from);
    }
    return this.#lastLogged.size < peersMax;
  }
}
