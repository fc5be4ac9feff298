/** Replays the events of `tools/monitoring/record.ts` through the shipped alerts, with calm hours around each. */
import { expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { openTempDirectory } from "../../src/runtime/data/scratch-folder.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import {
  alertMetrics,
  alertsFile,
  calmSamples,
  decodeSamples,
  recordingFile,
  sampleSeconds,
  type Recording,
  type Samples,
} from "../../tools/monitoring/recording.ts";

const recording = JSON.parse(readFileSync(recordingFile, "utf8")) as Recording;
const scrapeSeconds = 15;
const samplesPerScrape = scrapeSeconds / sampleSeconds;

interface Replay {
  readonly evaluation: string;
  /** The samples at which the first scrape of an event may fall. */
  readonly phases: readonly number[];
  /** Calm minutes before the event. */
  readonly leadMinutes: number;
  readonly totalMinutes: number;
}

/** One replay with the timing of the first and the length of the second would take a minute. */
const replays: readonly Replay[] = [
  { evaluation: "15s", phases: [0, 1, 2], leadMinutes: 1, totalMinutes: 16 },
  { evaluation: "1m", phases: [0], leadMinutes: 60, totalMinutes: 180 },
];

/** Makes one alert pending for two minutes. */
const canary = { series: 'consul_members_failed{datacenter="canary"}', values: "1x8 stale" };

const scrapesIn = (minutes: number): number => (minutes * 60) / scrapeSeconds;

/** Renders the scrapes of a series in promtool's notation. Calm time repeats the first and the last sample. */
function valuesOf(
  samples: Samples,
  { phase, isCounter }: { readonly phase: number; readonly isCounter: boolean },
  { leadMinutes, totalMinutes }: Replay,
): string {
  const [first, last] = [samples[0], samples.at(-1)];
  const lead = scrapesIn(leadMinutes);
  const before = first === undefined ? `_x${lead}` : `${first}x${lead - 1}`;
  const during = samples.filter((_, at) => at % samplesPerScrape === phase).map((value) => value ?? "stale");
  if (last === undefined) return [before, ...during, "stale"].join(" ");

  // A counter that still grows after the recovery keeps growing.
  const growth = isCounter ? last - (samples.at(-calmSamples) ?? last) : 0;
  const step = (growth / (calmSamples - 1)) * samplesPerScrape;
  return [before, ...during, `${last}+${step}x${scrapesIn(totalMinutes - leadMinutes)}`].join(" ");
}

/** Makes each event, with each phase, a datacenter of its own, so that they replay side by side. */
function inputSeries(replay: Replay): { series: string; values: string }[] {
  return Object.entries(recording.events).flatMap(([event, recorded]) =>
    Object.entries(recorded).flatMap(([series, text]) => {
      const isCounter = recording.counters.some((name) => series.startsWith(`${name}{`));
      return replay.phases.map((phase) => ({
        series: series.replace("{", `{job="consul",datacenter="${event} +${phase * sampleSeconds}s",`),
        values: valuesOf(decodeSamples(text), { phase, isCounter }, replay),
      }));
    }),
  );
}

test("the recording covers every metric of the alerts; if not, run tools/monitoring/record.ts", () => {
  expect(alertMetrics().filter((name) => !recording.metrics.includes(name))).toEqual([]);
});

test.if(haveProgram("promtool", ["--version"])).each([...replays])(
  "no alert fires during an ordinary event or after it, evaluated every $evaluation for $totalMinutes minutes",
  (replay) => {
    using folder = openTempDirectory("ordinary-life-");
    const eval_time = `${replay.totalMinutes}m`;
    const ever = (labels: string): string => `max_over_time(ALERTS{${labels}}[${eval_time}])`;
    const promql_expr_test = [
      { eval_time, expr: ever('alertstate="firing"'), exp_samples: [] },
      // Proves that the rules ran, and that the recording has the outage.
      ...[
        ever('datacenter="canary", alertstate="pending"'),
        `rate(consul_client_rpc_unavailable{datacenter="outage +0s"}[${eval_time}])`,
      ].map((expr) => ({ eval_time, expr: `group(${expr} > 0)`, exp_samples: [{ labels: "{}", value: 1 }] })),
    ];
    const input_series = [...inputSeries(replay), canary];
    const tests = [{ interval: `${scrapeSeconds}s`, input_series, promql_expr_test }];
    const file = join(folder.path, "replay.json");
    writeFileSync(
      file,
      JSON.stringify({ rule_files: [alertsFile], evaluation_interval: replay.evaluation, tests }),
    );

    const { stdout, stderr } = spawnSync("promtool", ["test", "rules", file], { encoding: "utf8" });
    expect(stdout + stderr).toContain("SUCCESS");
  },
  300_000,
);
