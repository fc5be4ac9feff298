/**
 * Restart interlock: delays the stop of a server while that would cost the quorum.
 *
 * A server announces `granted` first and surveys the others afterwards. Of two servers that do so concurrently, at
 * least one sees the other, and falls back to `waiting`. This needs neither a leader nor a log entry, and the
 * announcement ends with the process.
 */
import { pause } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { renderGoDurationMs } from "../../lib/go/duration.ts";
import type { Log } from "../../lib/log.ts";
import type { ServerReport, StopVerdict, SurveyedServer } from "../../wire/structs/quorum.ts";
import { highestCommitIndex } from "./cluster-facts.ts";
import { judgeStop, type StopQuery, type StopState } from "./stop-rules.ts";

const pollMs = 200;

export interface StopRequest {
  /**
   * `check` only asks. `reserve` makes the others count this server as stopped for `holdMs`. `signal` and `leave`
   * precede a shutdown, which only `leave` gives up when the wait is over.
   */
  readonly kind: "check" | "reserve" | "signal" | "leave";
  /** The server also leaves the Raft configuration. */
  readonly leaves: boolean;
  /** Defaults to `quorum_wait_time`. */
  readonly waitMs?: number;
  readonly holdMs?: number;
  /** Ends the wait with a refusal. */
  readonly signal?: AbortSignal | undefined;
}

export interface InterlockDeps {
  readonly ownId: string;
  readonly clock: Clock;
  readonly log: Log;
  /** `quorum_wait_time`; 0 lets shutdowns proceed unchecked. */
  readonly waitMs: number;
  /** Returns the reason if the local state alone allows a stop. */
  exemption(query: Pick<StopQuery, "leaves" | "shutsDown">): string | undefined;
  /** Surveys all servers, including this one. Never rejects. */
  survey(): Promise<readonly SurveyedServer[]>;
}

interface Announcement {
  state: StopState | undefined;
  readonly shutsDown: boolean;
  readonly leaves: boolean;
  /** End of a reservation, in monotonic milliseconds. */
  endMs: number;
}

export class Interlock {
  readonly #deps: InterlockDeps;
  readonly #announcements = new Set<Announcement>();

  constructor(deps: InterlockDeps) {
    this.#deps = deps;
  }

  /** Drops expired announcements, and returns the fields of this server's report that announce a stop. */
  refreshAnnouncements(): Pick<ServerReport, "Stop" | "ShuttingDown" | "Leaves"> {
    const nowMs = this.#deps.clock.monotonicMs();
    for (const one of this.#announcements) if (one.endMs <= nowMs) this.#announcements.delete(one);
    const all = [...this.#announcements];
    const strongest = ["granted", "waiting"].find((state) => all.some((one) => one.state === state));
    return {
      Stop: strongest ?? "",
      ShuttingDown: all.some(({ shutsDown }) => shutsDown),
      Leaves: all.some(({ leaves }) => leaves),
    };
  }

  /** Resolves once the server may stop, or with a refusal when the wait is over. Never rejects. */
  async request(request: StopRequest): Promise<StopVerdict> {
    const { clock, log } = this.#deps;
    const { kind, leaves, holdMs = 0 } = request;
    const shutsDown = kind === "signal" || kind === "leave";
    const announcement: Announcement = { state: undefined, shutsDown, leaves, endMs: Infinity };
    if (kind !== "check") this.#announcements.add(announcement);
    const verdict = await this.#wait(request, announcement);
    if (!verdict.MayStop && kind === "signal") {
      log.warn("stopping although that costs the quorum", { reason: verdict.Reason });
    }
    if (verdict.MayStop || kind === "signal") announcement.state = "granted";
    else this.#announcements.delete(announcement);
    if (kind === "reserve") announcement.endMs = clock.monotonicMs() + holdMs;
    return verdict;
  }

  async #wait(request: StopRequest, announcement: Announcement): Promise<StopVerdict> {
    const { clock, log, ownId } = this.#deps;
    const { leaves, signal, waitMs = this.#deps.waitMs } = request;
    const { shutsDown } = announcement;
    if (shutsDown && waitMs === 0) return { MayStop: true, Reason: "the interlock is disabled" };
    const exemption = this.#deps.exemption({ leaves, shutsDown });
    if (exemption !== undefined) return { MayStop: true, Reason: exemption };

    const deadline = new Deadline(clock, waitMs);
    let committedIndex: number | undefined;
    announcement.state = "granted";
    for (let round = 0; ; round += 1) {
      const servers = await this.#deps.survey();
      // Under load a healthy follower trails a little, so later rounds compare with the round before.
      const latest = highestCommitIndex(servers);
      const verdict = judgeStop(servers, {
        ownId,
        leaves,
        shutsDown,
        committedIndex: committedIndex ?? latest,
      });

      if (signal?.aborted === true) return { MayStop: false, Reason: "the request was cancelled" };
      if (verdict.MayStop && (announcement.state === "granted" || request.kind === "check")) return verdict;
      if (shutsDown) deadline.observe(servers);
      if (!verdict.MayStop && round > 0 && deadline.isOver) return verdict;

      announcement.state = verdict.MayStop ? "granted" : "waiting";
      if (verdict.MayStop) continue;
      committedIndex = latest;
      if (round === 1 && shutsDown) {
        log.warn("waiting until the quorum can do without this server", {
          reason: verdict.Reason,
          timeout: renderGoDurationMs(waitMs),
        });
      }
      await pause(clock, pollMs, signal);
    }
  }
}

/** Restarts once when a missing server returns: it may need a stabilization time to become a voter again. */
class Deadline {
  readonly #clock: Clock;
  readonly #waitMs: number;
  readonly #missingIds = new Set<string>();
  #endMs: number;
  #isRestarted = false;

  constructor(clock: Clock, waitMs: number) {
    this.#clock = clock;
    this.#waitMs = waitMs;
    this.#endMs = clock.monotonicMs() + waitMs;
  }

  get isOver(): boolean {
    return this.#clock.monotonicMs() >= this.#endMs;
  }

  observe(servers: readonly SurveyedServer[]): void {
    for (const { ID, Report } of servers) {
      if (Report === null) this.#missingIds.add(ID);
      else if (this.#missingIds.has(ID) && !this.#isRestarted) {
        this.#isRestarted = true;
        this.#endMs = this.#clock.monotonicMs() + this.#waitMs;
      }
    }
  }
}
