/** npm prints EBADENGINE for each locked package that does not support the running Node. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";

interface Manifest {
  readonly engines?: { readonly node?: string };
}

function readJson(name: string): unknown {
  return JSON.parse(readFileSync(join(import.meta.dirname, "../..", name), "utf8"));
}

const { engines } = readJson("package.json") as Manifest;
const { packages } = readJson("package-lock.json") as { packages: Record<string, Manifest> };
const oldest = Number(/\d+/u.exec(engines?.node ?? "")?.[0]);

test.each([oldest, oldest + 2, oldest + 4])("every locked package supports the latest Node %d", (major) => {
  const unsupported = Object.entries(packages)
    .filter(([, locked]) => !Bun.semver.satisfies(`${major}.999.0`, locked.engines?.node ?? "*"))
    .map(([path]) => path);

  expect(unsupported).toEqual([]);
});
