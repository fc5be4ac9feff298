import { expect, test } from "bun:test";
import { once } from "node:events";
import { finished } from "node:stream/promises";
import { graceMs, terminate } from "../../lib/async/terminate.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { startProcess, type StartedProcess } from "./start-process.ts";

/** Resolves at the first output. The output ends when the last descendant has exited. */
async function start(line: string): Promise<StartedProcess> {
  const argv = ["sh", "-c", line];
  const started = await startProcess({ argv, stdin: "ignore", output: "merged", tracksDescendants: true });
  await once(started.output, "data");
  return started;
}

test("kills a descendant that ignores SIGTERM and outlives its parent, and spares another child", async () => {
  const { tree, exited, output } = await start(`env -i sh -c 'trap "" TERM; echo runs; sleep 600'; true`);
  const other = await start("echo runs; exec sleep 600");
  const clock = new ManualClock();
  const terminating = terminate(tree, { clock });
  await exited;
  clock.advance(graceMs);
  await finished(output);
  expect(await terminating).toBe(false);
  other.tree.signal("SIGHUP");
  expect((await other.exited).signal).toBe("SIGHUP");
});

test("kills the processes that are forked meanwhile", async () => {
  const { tree, exited, output } = await start(
    "for n in $(seq 200); do env -i sleep 600 & echo runs; done; wait",
  );
  tree.kill();
  await finished(output);
  expect((await exited).signal).toBe("SIGKILL");
});
