import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { checkFields, proxyFields, serviceFields } from "../../src/config/keys/keys-definitions.ts";
import { allKeys } from "../../src/config/keys/keys.ts";
import { coveredKeys, effectTests, untestedEffects } from "./effects.table.ts";

const keys = [
  ...allKeys.map(({ path }) => path),
  ...checkFields.map(([path]) => `check.${path}`),
  ...serviceFields.map(([path]) => `service.${path}`),
  ...proxyFields.map(([path]) => `service.proxy.${path}`),
];
const listed = [...Object.values(effectTests), untestedEffects].flatMap((rows) => Object.keys(rows));

test("each covered key names a test of its effect, or a reason", () => {
  const covered = keys.filter((key) => coveredKeys.some((pattern) => pattern.test(key)));
  expect(covered.filter((key) => !listed.includes(key))).toEqual([]);
});

test("each entry is a key, and appears once", () => {
  expect(listed.filter((key, at) => !keys.includes(key) || listed.indexOf(key) !== at)).toEqual([]);
});

test("each named test exists", () => {
  const missing = Object.entries(effectTests).flatMap(([file, titles]) => {
    const source = readFileSync(join(import.meta.dirname, "../..", file), "utf8");
    return Object.entries(titles).filter(([, title]) => !source.includes(title));
  });
  expect(missing).toEqual([]);
});
