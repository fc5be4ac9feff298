import { expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { readEnvoySchema } from "../../runtime/envoy/schema.ts";
import { EnvoyDescriptors } from "./descriptors.ts";

const folder = join(import.meta.dirname, "../../mesh/envoy/testdata");

test("the common descriptors cover all proxy config without extensions", async () => {
  const { baseRegistry, all } = new EnvoyDescriptors(await readEnvoySchema());
  const files = readdirSync(folder).filter((file) => !file.startsWith("extensions-"));
  const names = files.flatMap((file) =>
    [...readFileSync(join(folder, file), "utf8").matchAll(/"@type": "type.googleapis.com\/([^"]+)"/gu)].map(
      ([, name = ""]) => name,
    ),
  );
  expect(names.length).toBeGreaterThan(0);
  expect([...new Set(names)].filter((name) => baseRegistry.getMessage(name) === undefined)).toEqual([]);
  expect([...baseRegistry.files].length).toBeLessThan([...all.files].length / 2);
});
