/**
 * Measures the way from an empty directory to the first response, for `proconsul-client` and npm's `consul`.
 *
 *     bun bench/client-install.ts [ROUNDS]
 *
 * Each round installs both from a local tarball with a warm npm cache, in alternating order, and runs a Node script
 * that reads one key from a running agent. Prints medians.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert } from "../src/lib/assert.ts";
import { startAgent } from "../src/sdk/testing.ts";
import { buildClient } from "../tools/build/client.ts";

const rounds = Number(process.argv[2] ?? 7);
const folder = mkdtempSync(join(tmpdir(), "client-install-"));

function run(cwd: string, command: string, ...args: readonly string[]): string {
  return execFileSync(command, args, { cwd, encoding: "utf8", stdio: "pipe" }).trim();
}

function measure({ tarball, script }: { readonly tarball: string; readonly script: string }) {
  const project = mkdtempSync(join(folder, "project-"));
  writeFileSync(join(project, "package.json"), "{}");
  writeFileSync(join(project, "first.mjs"), script);
  const startMs = performance.now();
  run(project, "npm", "install", "--prefer-offline", "--no-audit", "--no-fund", tarball);
  const installedMs = performance.now();
  assert(run(project, "node", "first.mjs") === "blue", "the script prints the value");
  const endMs = performance.now();
  const modules = join(project, "node_modules");
  const files = readdirSync(modules, { recursive: true, encoding: "utf8" }).map((path) =>
    statSync(join(modules, path)),
  );
  return {
    packages: readdirSync(modules).filter((name) => !name.startsWith(".")).length,
    "tarball kB": statSync(tarball).size / 1000,
    "installed kB": files.reduce((sum, file) => sum + (file.isFile() ? file.size : 0), 0) / 1000,
    "install s": (installedMs - startMs) / 1000,
    "script s": (endMs - installedMs) / 1000,
    "total s": (endMs - startMs) / 1000,
  };
}

try {
  await using agent = await startAgent();
  await agent.consul.kv.put("color", "blue");
  await buildClient(join(folder, "client"));
  const pack = (source: string): string =>
    join(folder, run(folder, "npm", "pack", "--silent", "--ignore-scripts", source));
  const ours = {
    tarball: pack(join(folder, "client")),
    script: `import { Consul } from "proconsul-client";
      console.log(await new Consul("${agent.address}").kv.get("color"));`,
    samples: [] as ReturnType<typeof measure>[],
  };
  const theirs: typeof ours = {
    tarball: pack(join(import.meta.dirname, "../node_modules/consul")),
    script: `import Consul from "consul";
      console.log((await new Consul({ port: ${new URL(agent.address).port} }).kv.get("color")).Value);`,
    samples: [],
  };
  // Warms the cache.
  const columns = Object.keys(measure(theirs)) as (keyof ReturnType<typeof measure>)[];
  for (let round = 0; round < rounds; round += 1)
    for (const client of round % 2 === 0 ? [ours, theirs] : [theirs, ours])
      client.samples.push(measure(client));
  console.log("| | proconsul-client | consul | ratio |\n|---|---|---|---|");
  for (const column of columns) {
    const [a = 0, b = 0] = [ours, theirs].map(
      ({ samples }) => samples.map((sample) => sample[column]).sort((x, y) => x - y)[rounds >> 1],
    );
    console.log(`| ${column} | ${a.toFixed(2)} | ${b.toFixed(2)} | ${(a / b).toFixed(2)} |`);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
