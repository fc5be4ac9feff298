/** The recorded metrics of a cluster's ordinary events, which `test/monitoring/ordinary-life.test.ts` replays. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";

export const alertsFile: string = join(import.meta.dirname, "../../deploy/monitoring/alerts.yml");
export const recordingFile: string = join(import.meta.dirname, "../../test/monitoring/ordinary-life.json");

/** Divides the shipped scrape interval of 15 seconds, and is below the gauges' interval of 10. */
export const sampleSeconds = 5;
/** Samples at the end of each event in which the cluster has recovered. */
export const calmSamples = 4;

export interface Recording {
  /** The metrics that were looked for. */
  readonly metrics: readonly string[];
  /** The names among them that only grow. */
  readonly counters: readonly string[];
  /** Encoded samples by event and series. */
  readonly events: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** `undefined` marks a scrape that lacks the series. */
export type Samples = readonly (number | undefined)[];

/** Returns the agents' metrics that the shipped alerts read, in name order. */
export function alertMetrics(): readonly string[] {
  const { groups } = parse(readFileSync(alertsFile, "utf8")) as { groups: { rules: { expr: string }[] }[] };
  const names = groups.flatMap(({ rules }) =>
    rules.flatMap(({ expr }) => expr.match(/\bconsul_\w+/gu) ?? []),
  );
  return [...new Set(names)].toSorted();
}

/** Renders runs of equal samples as `VALUE*COUNT`, and an absent value as `_`. */
export function encodeSamples(samples: Samples): string {
  const runs: { value: number | undefined; count: number }[] = [];
  for (const value of samples) {
    const last = runs.at(-1);
    if (last !== undefined && last.value === value) last.count += 1;
    else runs.push({ value, count: 1 });
  }
  return runs.map(({ value = "_", count }) => (count === 1 ? value : `${value}*${count}`)).join(" ");
}

export function decodeSamples(text: string): Samples {
  return text.split(" ").flatMap((run) => {
    const [value, count = "1"] = run.split("*");
    return Array.from({ length: Number(count) }, () => (value === "_" ? undefined : Number(value)));
  });
}
