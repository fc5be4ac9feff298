/** The leader's routine for the mirrors of one namespace: keeps one run for each, and reports their metrics. */
import { mirrorStates } from "../../domain/mirrors.ts";
import { every } from "../../lib/async/pause.ts";
import { secondNs } from "../../lib/duration.ts";
import type { Log } from "../../lib/log.ts";
import { mirrors } from "../../state/mirrors/mirrors.ts";
import { WatchSet } from "../../state/store/watch.ts";
import type { RootContext } from "../context.ts";
import type { Routine } from "../namespaces/per-namespace.ts";
import { mirrorLabels, MirrorRun } from "./run.ts";

const reportIntervalMs = 10_000;

export function mirrorRoutine(context: RootContext, log: Log): Routine {
  const { store, clock, mirrorStatuses } = context;
  const runs = new Map<string, MirrorRun>();
  let watching: Disposable | undefined;
  /** Present while the namespace has a mirror. */
  let reporting: readonly Disposable[] | undefined;
  const endReports = (): void => {
    for (const one of reporting ?? []) one[Symbol.dispose]();
    reporting = undefined;
  };

  const update = (): void => {
    const watch = new WatchSet();
    const all = mirrors.all(store.recording(watch));
    const current = store.watches.watch(watch, () => {
      // A restore may have stopped this leader earlier in the same commit.
      if (watching === current) update();
    });
    watching = current;

    for (const [name, run] of runs) {
      if (mirrors.get(store, name)?.Progress.Generation === run.mirror.Progress.Generation) continue;
      runs.delete(name);
      run.stop();
    }

    for (const mirror of all) {
      if (runs.has(mirror.Name) || mirror.PausedAt !== 0) continue;
      const run = new MirrorRun(context, log, mirror);
      runs.set(mirror.Name, run);
      run.start();
    }

    if (all.length === 0) return endReports();
    reporting ??= [
      mirrorStatuses.register(store.namespace, runs),
      every(clock, reportIntervalMs, () => reportMetrics(context)),
    ];
  };

  const stop = (): void => {
    watching?.[Symbol.dispose]();
    watching = undefined;
    for (const run of runs.values()) run.stop();
    runs.clear();
    endReports();
  };

  return {
    start: () => {
      stop();
      update();
    },
    stop,
  };
}

function reportMetrics({ store, clock, metrics, mirrorStatuses }: RootContext): void {
  for (const mirror of mirrors.all(store)) {
    const { State, Lag, Keys } = mirrorStatuses.of(store, mirror, clock.wallMs());
    const labels = mirrorLabels(store.namespace, mirror.Name);
    metrics.gauge("mirror.lag", Lag / secondNs, labels);
    metrics.gauge("mirror.keys", Keys, labels);
    for (const value of mirrorStates) {
      metrics.gauge("mirror.state", Number(value === State), [...labels, { name: "state", value }]);
    }
  }
}
