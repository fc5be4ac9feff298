/** Compares docs/reference/metrics.md with the metrics that the sources report. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { knownCounters } from "../../src/agent/metrics/known-counters.ts";
import { absentMetrics } from "../../src/client/migrate/absent-metrics.ts";
import { filesBelow } from "../../tools/check/source-files.ts";

const root = join(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

const sources = filesBelow(root, "src")
  .filter((path) => path.endsWith(".ts") && !/\.test\.ts$|\/testing\/|^src\/(ui|cli)\//u.test(path))
  .map(read)
  .join("\n");

/** Rows of the page. A word in capitals stands for any text. */
const listed = Array.from(
  read("docs/reference/metrics.md").matchAll(/^\| (`consul\..+?) \| (counter|gauge|timer|sample) \|/gmu),
).flatMap(([, names = "", type = ""]) =>
  Array.from(names.matchAll(/`consul\.(.+?)`/gu), ([, name = ""]) => ({
    name,
    // `Metrics.timer` records both.
    type: type === "sample" ? "timer" : type,
    pattern: new RegExp(`^${name.replaceAll(".", "\\.").replaceAll(/[A-Z]{4,}/gu, ".+")}$`, "u"),
  })),
);

/** Declared counters, and every metric whose name is a literal where it is reported. */
const reported = [
  ...knownCounters.map(({ name }) => ({ name, type: "counter" })),
  ...Array.from(
    sources.matchAll(/[mM]etrics\.(count|gauge|timer)\(\s*"([^"]+)"/gu),
    ([, method = "", name = ""]) => ({ name, type: method === "count" ? "counter" : method }),
  ),
];

test("the page lists every reported metric, with its type", () => {
  expect(reported).toContainEqual({ name: "raft.commitTime", type: "timer" });
  const missing = reported.filter(
    ({ name, type }) => !listed.some((row) => row.type === type && row.pattern.test(name)),
  );
  expect(missing).toEqual([]);
});

test("the sources report every metric that the page names in full", () => {
  // Gossip and ACL endpoints add the first segment in a helper.
  const isInSources = (name: string): boolean =>
    [name, name.replace(/^(serf|memberlist|acl)\./u, "")].some((text) => sources.includes(`"${text}"`));
  const unknown = listed
    .map(({ name }) => name)
    .filter((name) => !/[A-Z]{4,}/u.test(name))
    .filter((name) => !reported.some((metric) => metric.name === name) && !isInSources(name));
  expect(listed.length).toBeGreaterThan(100);
  expect(unknown).toEqual([]);
});

test("the page names the same absent metrics as `migrate check`, and none of them is reported", () => {
  for (const { names, replacement } of absentMetrics) {
    const cells = [`\`${names.join("`, `")}\``, replacement === undefined ? "nothing" : `\`${replacement}\``];
    expect(read("docs/reference/metrics.md")).toContain(`| ${cells.join(" | ")} |`);
    const pattern = new RegExp(`^(${names.join("|").replaceAll(".", "\\.").replaceAll("*", ".*")})$`, "u");
    expect(listed.filter(({ name }) => pattern.test(`consul.${name}`))).toEqual([]);
  }
});
