import { expect, test } from "bun:test";
import { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { finished } from "node:stream/promises";
import { graceMs, terminate } from "../../lib/async/terminate.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { programRunner } from "../run-program.ts";
import { ProcessGroup } from "./process-group.ts";
import { readOutput } from "./read-output.ts";
import { startProcess } from "./start-process.ts";

test("kills a member that ignores SIGTERM and outlives the group's leader", async () => {
  const argv = ["sh", "-c", `sh -c 'trap "" TERM; echo runs; sleep 600'; true`];
  const { tree, exited, output } = await startProcess({ argv, stdin: "ignore", output: "merged" });
  await once(output, "data");
  const clock = new ManualClock();
  const terminating = terminate(tree, { clock });
  expect((await exited).signal).toBe("SIGTERM");
  clock.advance(graceMs);
  await finished(output);
  expect(await terminating).toBe(false);
});

test("spares the group of a process that has reused the child's PID", async () => {
  const stranger = await startProcess({ argv: ["sleep", "600"], stdin: "ignore", output: "ignore" });
  const reaped = Object.assign(new ChildProcess(), { pid: stranger.child.pid, exitCode: 0 });
  new ProcessGroup(reaped).kill();
  stranger.tree.signal("SIGTERM");
  expect((await stranger.exited).signal).toBe("SIGTERM");
});

test("a program that is run for its output has a process group of its own", async () => {
  const argv = ["sh", "-c", "kill -0 -$$ && echo own"];
  expect(await readOutput({ argv, outputBytesMax: 99 })).toBe("own\n");
  expect(await rejection(readOutput({ argv, outputBytesMax: 99, tracksDescendants: true }))).toThrow(
    "exit status",
  );
});

test.skipIf(process.platform !== "linux")(
  "a remote exec job ends with the agent, although a daemon in its own session holds the output",
  async () => {
    const stopped = Promise.withResolvers<void>();
    const printed = Promise.withResolvers<number>();
    const argv = ["sh", "-c", "setsid sh -c 'echo $$; exec sleep 600' & wait"];
    const print = async (bytes: Uint8Array): Promise<void> =>
      printed.resolve(Number(Buffer.from(bytes).toString()));
    const running = programRunner(stopped.promise)(
      { kind: "program", argv },
      print,
      new AbortController().signal,
    );
    const daemon = await printed.promise;
    using _daemon = { [Symbol.dispose]: () => void process.kill(daemon, "SIGKILL") };
    stopped.resolve();
    expect(await running).toBe(-1);
    expect(process.kill(daemon, 0)).toBe(true);
  },
);
