import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { dataFormat } from "../runtime/data/data-format.ts";
import { features, ownFeatureLevel, releaseLevels } from "../wire/gossip/features.ts";

const lastRelease = { name: "1.0.0-rc.5", level: 16, format: 17 };

test("a release adds at most one feature level and one data format", () => {
  expect(ownFeatureLevel - lastRelease.level).toBeOneOf([0, 1]);
  expect(dataFormat - lastRelease.format).toBeOneOf([0, 1]);
});

test("no feature needs a higher level than the release advertises", () => {
  expect(Object.values(features).filter(({ level }) => level > ownFeatureLevel)).toEqual([]);
});

test("a cluster can go back to the last release, and the upgrade guide has its row", () => {
  const guide = readFileSync(new URL("../../docs/operate/upgrades.md", import.meta.url), "utf8");
  expect(releaseLevels.get(lastRelease.name)).toBe(lastRelease.level);
  expect(guide).toContain(`\n| ${lastRelease.name} | ${lastRelease.level} | ${lastRelease.format} |`);
});
