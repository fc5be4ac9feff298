import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseAgentArgs } from "../config/agent-flags.ts";
import { testLoad } from "../config/testing/kit.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { until } from "../runtime/testing/until.ts";
import { AutoReload } from "./auto-reload.ts";

const folder = mkdtempSync(join(tmpdir(), "auto-reload-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const load = (tls: object) => testLoad("-server -config-file f.json", { "f.json": { tls } }).config;

test.each(["https", "internal_rpc", "grpc"])(
  "watches the files of tls.%s that a reload names",
  async (stanza) => {
    const files = Object.fromEntries(
      ["cert_file", "key_file", "ca_file"].map((key) => [key, join(folder, `${stanza}-${key}`)]),
    );
    const ca_path = join(folder, stanza);
    mkdirSync(join(ca_path, "a/b"), { recursive: true });
    const authorities = ["ca.pem", "a/b/ca.pem"].map((name) => join(ca_path, name));
    const clock = new ManualClock();
    let changes = 0;
    const hasChanged = (count: number) => () => changes > count;
    using watching = await AutoReload.open({ args: parseAgentArgs([]), config: load({}) }, clock);
    await watching.start(() => (changes += 1));
    await watching.follow(load({ [stanza]: { ...files, ca_path } }));
    for (const [at, path] of [...Object.values(files), ...authorities].entries()) {
      writeFileSync(path, "new");
      await clock.pass(12_000);
      await until("the change is noticed", hasChanged(at));
      expect(changes).toBe(at + 1);
    }
  },
);
