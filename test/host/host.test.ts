/**
 * The process on its host: signals, PID file, systemd, logs, name resolution, networks and child processes. To check
 * the table against Consul, set PROCONSUL_TEST_PROGRAM to a program named `consul` and run this file with `bun test`.
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { Semaphore } from "../../src/lib/async/semaphore.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { childRows } from "./children.ts";
import { logRows } from "./logs.ts";
import { nameRows } from "./names.ts";
import { networkRows } from "./networks.ts";
import { isConsul, Scene } from "./scene.ts";
import { signalRows } from "./signals.ts";

const slowMs = 180_000;
const table = [...signalRows, ...logRows, ...nameRows, ...networkRows, ...childRows];

describe.skipIf(process.platform !== "linux")("on its host", () => {
  const python = haveProgram("python3", ["--version"]);
  const available = {
    python,
    terminal: haveProgram("script", ["--version"]),
    namespaces: python && haveProgram("unshare", ["-rmn", "ip", "link", "set", "lo", "up"]),
  };
  const slots = new Semaphore(5);
  let shared: Scene;
  let url: string;

  beforeAll(async () => {
    shared = new Scene("");
    ({ url } = await shared.agent({
      connect: { enabled: true },
      enable_script_checks: true,
      disable_remote_exec: false,
    }));
  }, slowMs);
  afterAll(() => shared[Symbol.dispose]());

  for (const row of table) {
    const want = isConsul && "consul" in row ? row.consul : row.want;
    const isSkipped = want === undefined || (row.needs !== undefined && !available[row.needs]);
    test.concurrent.skipIf(isSkipped)(
      row.name,
      () =>
        slots.run(async () => {
          using scene = new Scene(url);
          expect(await row.observe(scene)).toEqual(want);
        }),
      slowMs,
    );
  }
});
