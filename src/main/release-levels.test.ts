import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { dataFormat } from "../runtime/data/data-format.ts";
import { ownFeatureLevel, releaseLevels } from "../wire/gossip/features.ts";

const lastRelease = { name: "1.0", level: 15, format: 17 };

test("a release adds at most one feature level and one data format", () => {
  expect(ownFeatureLevel - lastRelease.level).toBeOneOf([0, 1]);
  expect(dataFormat - lastRelease.format).toBeOneOf([0, 1]);
});

test("the changelog's last release is in `lastRelease` and in `releaseLevels`", () => {
  const changelog = readFileSync(new URL("../../CHANGELOG.md", import.meta.url), "utf8");
  expect(/^## (\d+\.\d+)\./mu.exec(changelog)?.[1]).toBe(lastRelease.name);
  expect(releaseLevels.get(lastRelease.name)).toBe(lastRelease.level);
});

test("the upgrade guide or its reference has a row for each release", () => {
  const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
  const guide = read("docs/operate/upgrades.md") + read("docs/reference/earlier-releases.md");
  const releases = [...read("CHANGELOG.md").matchAll(/^## (\d+\.\d+)\./gmu)].map(([, name = ""]) => name);

  expect(releases).toContain("0.1");
  const rows = guide.replaceAll(/^\| (\S+) (?:up to|and later)[^|]*/gmu, "| $1 ");
  for (const [name, level] of releaseLevels) {
    if (level > 0) expect(rows).toContain(`\n| ${name} | ${level} | `);
  }
  for (const name of releases) expect(releaseLevels.has(name)).toBe(true);
  expect(rows).toContain(`\n| ${lastRelease.name} | ${lastRelease.level} | ${lastRelease.format} | `);
});
