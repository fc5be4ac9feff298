import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

test.each([
  ["a file of the folder", "file.read([])"],
  ["a compressed file", 'file.read(["gzip"])'],
  ["a page", "file.text()"],
  ["a provider script", "files.find(providerScript)"],
])("requests for %s that hangs leave threads for other files", (_, request) => {
  const folder = mkdtempSync(join(tmpdir(), "hung-ui-"));
  // Opening a pipe without a writer blocks like a hung volume.
  const code = `
    import { rmSync, writeFileSync, writeSync } from "node:fs";
    import { stat } from "node:fs/promises";
    import { silentLog } from "../../lib/log.ts";
    import { Retention } from "../../lib/retention/retention.ts";
    import { folderFiles } from "./folder.ts";
    import { providerScript, withProviderScripts } from "./provider-scripts.ts";
    const [folder, path] = ${JSON.stringify([folder, join(folder, "a.js")])};
    writeFileSync(path, "a".repeat(2000));
    const files = withProviderScripts(folderFiles(folder, silentLog, new Retention()), () => [path], silentLog);
    const file = await files.find("a.js");
    rmSync(path);
    Bun.spawnSync(["mkfifo", path]);
    for (let count = 0; count < 20; count += 1) void ${request};
    for (let count = 0; count < 20; count += 1) await stat(folder);
    writeSync(1, "answered");
    process.kill(process.pid, "SIGKILL");`;
  const { stdout, stderr } = Bun.spawnSync([process.execPath, "-e", code], {
    cwd: import.meta.dirname,
    env: { ...process.env, UV_THREADPOOL_SIZE: "4" },
    timeout: 4_000,
  });
  rmSync(folder, { recursive: true });
  expect(`${stderr.toString()}${stdout.toString()}`).toBe("answered");
});
