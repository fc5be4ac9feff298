/** Lists the rows of the sweep. */
import { copyMark, stretchesOf } from "../support/largest-requests.ts";
import { grammarRows } from "./grammars.ts";
import { pairRows } from "./pairs.ts";
import type { Row, Sample, Step } from "./sample.ts";
import { aclSamples } from "./writes/acl.ts";
import { catalogSamples } from "./writes/catalog.ts";
import { clusterSamples } from "./writes/cluster.ts";
import { configSamples } from "./writes/config-entries.ts";
import { keySamples } from "./writes/keys.ts";

export const samples: readonly Sample[] = [
  ...keySamples,
  ...catalogSamples,
  ...aclSamples,
  ...configSamples,
  ...clusterSamples,
];

type Parts = Pick<Sample, "path" | "query" | "body">;

export const titleOf = ({ route, name }: Sample): string => (name === undefined ? route : `${route} ${name}`);

/** Returns the sample's request, or that with other parts. */
export function stepOf(sample: Sample, { path = {}, query = {}, body }: Parts = sample): Step {
  const line = sample.route
    .replace("/v1/", "")
    .replaceAll(/\{(\w+)\}/gu, (_, name: string) => path[name] ?? "");
  const search = Object.entries(query).map(([name, value]) => `${name}=${value.replaceAll(" ", "+")}`);
  const whole = sample.fixed === undefined ? body : { ...(body as object), ...sample.fixed };
  return [
    search.length === 0 ? line : `${line}?${search.join("&")}`,
    typeof whole === "object" ? JSON.stringify(whole).replaceAll(copyMark, "") : whole,
  ];
}

function rowsOf(sample: Sample): readonly Row[] {
  const { path, query, body } = sample;
  return [...stretchesOf({ path, query, body })].map(({ title, make }) => ({
    ...sample,
    title: `${titleOf(sample)}: ${title}`,
    steps: (bytes) => [stepOf(sample, make(bytes) as Parts)],
    mayBeInvalid: true,
  }));
}

export const rows: readonly Row[] = [...samples.flatMap(rowsOf), ...grammarRows, ...pairRows];
