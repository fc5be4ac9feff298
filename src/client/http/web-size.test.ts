import { expect, test } from "bun:test";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { readerPlugin } from "../../../tools/build/reader-plugin.ts";

/** Size budget of the client. The UI's whole initial load has 60 kB. */
const sizeMax = 10_000;
const names = ["http/web-client", "watch/follow", "watch/watch", "http/problem", "catalog/health", "kv/kv"];

test("browsers load the client without a runtime, and it is small", async () => {
  const entry = join(import.meta.dirname, "all.ts");
  const { outputs } = await Bun.build({
    entrypoints: [entry],
    files: { [entry]: names.map((name) => `export * from "../${name}.ts";`).join("\n") },
    target: "browser",
    minify: true,
    plugins: [readerPlugin],
  });
  const code = (await outputs[0]?.text()) ?? "";
  const size = gzipSync(code).length;
  console.log(`the client for browsers: ${(size / 1000).toFixed(1)} kB`);
  expect(code).toContain("X-Consul-Token");
  expect(code).not.toMatch(/["']node:/u);
  expect(size).toBeLessThan(sizeMax);
});
