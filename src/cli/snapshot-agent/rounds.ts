/** Schedules the backups of each destination, and reports their outcome. */
import { send } from "../../client/http/api.ts";
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import { backoffMs } from "../../lib/async/backoff.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { millisecondNs, renderDuration } from "../../lib/duration.ts";
import { attempt, requestMsMax, type AgentDeps } from "./deps.ts";
import { storeVerified, takeSnapshot, type TakenSnapshot, type Target } from "./backup.ts";
import { Rotation } from "./rotation.ts";

interface Schedule {
  readonly target: Target;
  readonly rotation: Rotation;
  /** Monotonic time. */
  dueMs: number;
  /** Consecutive failures of the destination itself. */
  failureCount: number;
}

export interface RoundOutcome {
  /** The snapshot's ID, if every destination now has a verified backup. */
  readonly verifiedId: string | undefined;
  /** Failures of saving and of rotating. */
  readonly problems: readonly string[];
}

const firstRetryMs = 5_000;
/** Asking the servers again is cheap, and a backup should follow soon after their outage. */
const serverRetryMsMax = 60_000;

/** Each destination has its own schedule: retries for a failing one must not rotate away the history of the others. */
export class Rounds {
  readonly #deps: AgentDeps;
  readonly #schedules: readonly Schedule[];
  #serverFailureCount = 0;
  #hasWarned = false;

  constructor(deps: AgentDeps) {
    this.#deps = deps;
    this.#schedules = deps.targets.map((target) => ({
      target,
      rotation: new Rotation(target, deps.config.snapshot.retain),
      dueMs: deps.clock.monotonicMs(),
      failureCount: 0,
    }));
  }

  /** Time until the next destination is due. */
  get waitMs(): number {
    return Math.max(
      0,
      Math.min(...this.#schedules.map(({ dueMs }) => dueMs)) - this.#deps.clock.monotonicMs(),
    );
  }

  /** Saves one snapshot to the destinations that are due. */
  async run(): Promise<RoundOutcome> {
    const { clock, config, log, login, stop, load } = this.#deps;
    const startMs = clock.monotonicMs();
    const due = this.#schedules.filter(({ dueMs }) => dueMs <= startMs);
    const source = { clock, stale: config.snapshot.stale, signal: stop, load };
    const snapshot = await attempt(takeSnapshot(login.client, source));
    if (snapshot instanceof ProconsulError) {
      if (!stop.aborted) log.error("Failed to take a snapshot", { error: snapshot.message });
      const delayMs = Math.min(serverRetryMsMax, this.#backoffMs(this.#serverFailureCount));
      this.#serverFailureCount += 1;
      for (const schedule of due) schedule.dueMs = clock.monotonicMs() + delayMs;
      return { verifiedId: undefined, problems: [snapshot.message] };
    }
    this.#serverFailureCount = 0;
    const problems = (
      await Promise.all(due.map((schedule) => this.#save(schedule, snapshot, startMs)))
    ).flat();
    if (this.#schedules.some(({ failureCount }) => failureCount > 0)) {
      return { verifiedId: undefined, problems };
    }
    await this.#report();
    return { verifiedId: snapshot.id, problems };
  }

  #backoffMs(failureCount: number): number {
    return backoffMs({ firstMs: firstRetryMs, maxMs: this.#deps.config.snapshot.interval }, failureCount);
  }

  async #save(schedule: Schedule, snapshot: TakenSnapshot, startMs: number): Promise<readonly string[]> {
    const { clock, config, log } = this.#deps;
    const { target } = schedule;
    const destination = target.label;
    const failure = await attempt(storeVerified(target, snapshot));
    if (failure instanceof ProconsulError) {
      log.error("Failed to save a snapshot", { destination, error: failure.message });
      schedule.dueMs = clock.monotonicMs() + this.#backoffMs(schedule.failureCount);
      schedule.failureCount += 1;
      return [`${destination}: ${failure.message}`];
    }
    schedule.dueMs = startMs + config.snapshot.interval;
    schedule.failureCount = 0;
    log.info(`Saved snapshot ${snapshot.id}`, {
      destination,
      index: snapshot.origin.index,
      bytes: snapshot.archive.length,
    });
    return this.#rotate(schedule, snapshot);
  }

  async #rotate({ target, rotation }: Schedule, snapshot: TakenSnapshot): Promise<readonly string[]> {
    const { log } = this.#deps;
    const destination = target.label;
    const outcome = await attempt(rotation.run(snapshot));
    const { deleted, spared, failures } =
      outcome instanceof ProconsulError ? { deleted: [], spared: [], failures: [outcome.message] } : outcome;
    for (const name of deleted) log.debug("Deleted an old snapshot", { destination, name });
    for (const [reason, names] of spared) {
      log.warn(`Some snapshots are not rotated, since ${reason}`, {
        destination,
        count: names.length,
        newest: names.at(-1) ?? "",
      });
    }
    const [error] = failures;
    if (error === undefined) return [];
    log.error("Failed to delete old snapshots", { destination, failures: failures.length, error });
    return [`${destination}: old snapshots were not deleted: ${error}`];
  }

  /** Tells the servers, which export the backup's age even after this process is gone. */
  async #report(): Promise<void> {
    const { clock, config, log, login, stop } = this.#deps;
    using timeout = new RequestTimeout(clock, stop, requestMsMax);
    const json = { MaxAge: renderDuration(config.snapshot.max_age * millisecondNs) };
    const reply = await attempt(
      send(login.client, "PUT /v1/operator/backup", { json, signal: timeout.signal }),
    );
    const hasFailed = reply instanceof ProconsulError;
    if (hasFailed && !this.#hasWarned) {
      log.warn(
        "The servers did not record the backup, so the metric of its age is not updated. Consul's servers cannot record it",
        { error: reply.message },
      );
    }
    this.#hasWarned = hasFailed;
  }
}
