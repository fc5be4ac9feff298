/** The running checks, by kind and id. Starting a check replaces the runner of the same kind. */
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { renderDuration, millisecondNs } from "../../lib/duration.ts";
import type { CheckType } from "../../wire/definitions/check.ts";
import { checkKind, type CheckKind } from "../../wire/definitions/check-kinds.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { LocalState } from "../registry/local-state.ts";
import { DampedChecks } from "./damped-checks.ts";
import { PollRunner } from "./poll-runner.ts";
import type { Poll } from "./poll.ts";
import type { CheckRunner, RunnerDeps } from "./runner.ts";
import { runnerRows } from "./runners.ts";
import type { AgentSettings } from "../settings.ts";
import { StatusCounter } from "./status-counter.ts";
import { TtlRunner } from "./ttl-runner.ts";

const intervalMinMs = 1_000;
/** At startup, first runs are spread over one second, plus a little for each further check. */
const firstSpreadMs = 1_000;
const firstSpreadOfEachMs = 10;

export interface RunnerTableDeps extends RunnerDeps {
  readonly settings: AgentSettings;
  readonly state: LocalState;
  readonly metrics: Metrics;
}
export interface StartCheck {
  readonly checkId: string;
  readonly type: CheckType;
  readonly token: string;
}

export class RunnerTable {
  readonly damped: DampedChecks;
  /** The runners report their results through `damped`. */
  readonly #deps: RunnerDeps & Pick<RunnerTableDeps, "settings">;
  /**
   * A check re-registered as another kind keeps its old runner until it is removed. Consul does the same, and clients
   * can observe that a replaced TTL check still accepts updates.
   */
  readonly #byKind = new Map<CheckKind, Map<string, CheckRunner>>();

  /** Interval checks created during startup. `undefined` afterwards. */
  #first: PollRunner[] | undefined = [];

  constructor(deps: RunnerTableDeps) {
    const { state } = deps;
    this.damped = new DampedChecks(deps);
    this.#deps = {
      ...deps,
      state: {
        check: (id) => state.check(id),
        checksOf: (id, withNodeChecks) => state.checksOf(id, withNodeChecks),
        service: (id) => state.service(id),
        watchService: (id, changed) => state.watchService(id, changed),
        updateCheck: (id, status, output) => this.damped.updateCheck(id, status, output),
      },
    };
  }

  /**
   * Ends startup, so that later checks get a full interval of jitter. Resolves when all startup checks have a result.
   * Returns `undefined` if there are none.
   */
  started(): Promise<void> | undefined {
    const first = this.#first ?? [];
    this.#first = undefined;
    if (first.length === 0) return undefined;
    return Promise.all(first.map((runner) => runner.hasResult)).then(() => undefined);
  }

  ttl(checkId: string): TtlRunner | undefined {
    const runner = this.#byKind.get("ttl")?.get(checkId);
    return runner instanceof TtlRunner ? runner : undefined;
  }

  count(kind: CheckKind): number {
    return this.#byKind.get(kind)?.size ?? 0;
  }

  start(wanted: StartCheck): void {
    const kind = checkKind(wanted.type);
    const runners = getOrCreate(this.#byKind, kind, () => new Map<string, CheckRunner>());
    const before = runners.get(wanted.checkId);
    before?.stop();
    this.damped.configure(wanted.checkId, wanted.type.Damping);
    const runner = this.#create(kind, wanted);
    // Keeps the counters, so that frequent re-registration cannot mask failures.
    if (before instanceof PollRunner && runner instanceof PollRunner) runner.counter.takeOver(before.counter);
    if (runner === undefined) runners.delete(wanted.checkId);
    else runners.set(wanted.checkId, runner);
  }

  /** Stops every runner of a check. */
  stop(checkId: string): void {
    this.damped.remove(checkId);
    for (const runners of this.#byKind.values()) {
      runners.get(checkId)?.stop();
      runners.delete(checkId);
    }
  }

  stopAll(): void {
    for (const runners of this.#byKind.values()) for (const runner of runners.values()) runner.stop();
    this.#byKind.clear();
    this.damped.clear();
  }

  #create(kind: CheckKind, { checkId, type, token }: StartCheck): CheckRunner | undefined {
    if (kind === "") return undefined;
    const { io, settings } = this.#deps;
    const configured = settings.checks.outputBytesMax;
    const outputBytesMax = type.OutputMaxSize > 0 ? Math.min(configured, type.OutputMaxSize) : configured;
    const row = runnerRows[kind];
    return "poll" in row
      ? this.#poller(checkId, type, row.poll(io, type, outputBytesMax))
      : row.start(this.#deps, { checkId, type, token, outputBytesMax });
  }

  #poller(checkId: string, type: CheckType, poll: Poll): CheckRunner {
    const givenMs = type.Interval / millisecondNs;
    const intervalMs = Math.max(givenMs, intervalMinMs);
    if (givenMs < intervalMinMs)
      this.#deps.log.warn("check has interval below minimum", {
        check: checkId,
        minimum_interval: renderDuration(intervalMinMs * millisecondNs),
      });
    const { SuccessBeforePassing, FailuresBeforeWarning, FailuresBeforeCritical } = type;
    const thresholds = {
      successBeforePassing: SuccessBeforePassing,
      failuresBeforeWarning: FailuresBeforeWarning === 0 ? FailuresBeforeCritical : FailuresBeforeWarning,
      failuresBeforeCritical: FailuresBeforeCritical,
    };
    const counter = new StatusCounter(thresholds, this.#deps.state.check(checkId)?.Status ?? "critical");
    const first = this.#first;
    const spreadMs = firstSpreadMs + firstSpreadOfEachMs * (first?.length ?? 0);
    const firstMaxMs = first === undefined ? intervalMs : Math.min(intervalMs, spreadMs);
    const runner = new PollRunner(this.#deps, { checkId, intervalMs, firstMaxMs, counter, poll });
    first?.push(runner);
    return runner;
  }
}
