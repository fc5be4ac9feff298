import { describe, expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { runFake, type FakeWorld } from "../testing/fake-host.ts";
import { announced } from "./progress.ts";
import { monotonicMs, wallMs } from "../../lib/clock.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

const entries = JSON.stringify(Array.from({ length: 300 }, (_, at) => ({ key: `k${at}`, value: "" })));

/** Fake agent with this latency per request. */
function slow(answerMs: number): FakeWorld {
  const clock = new ManualClock();
  const respond = (): { readonly body: string } => {
    clock.advance(answerMs);
    return { body: "true" };
  };
  return { clock, stdin: entries, respond };
}

describe("on a terminal", () => {
  test("shows one progress line and erases it at the end", async () => {
    const { stderr } = await runFake(["kv", "import", "-"], { ...slow(1_000), screenWidth: 81 });
    expect(stderr).toStartWith("\rImporting: 1s\u001B[K");
    expect(stderr).toContain("\rImporting: 128 of 300 keys, 42%, ");
    expect(stderr).toEndWith("\r\u001B[K");
    expect(stderr).not.toContain("\n");
  });

  test("shows nothing for fast operations", async () => {
    expect(await runFake(["kv", "import", "-"], { ...slow(100), screenWidth: 81 })).toMatchObject({
      stderr: "",
    });
  });
});

test("shows no progress without a terminal, and stdout is the same", async () => {
  const quiet = await runFake(["kv", "import", "-"], slow(60_000));
  const shown = await runFake(["kv", "import", "-"], { ...slow(60_000), screenWidth: 81 });
  expect(quiet).toMatchObject({ exit: 0, stderr: "", stdout: shown.stdout });
});

test("kv import to a terminal prints a count instead of 300 lines", async () => {
  const { stdout } = await runFake(["kv", "import", "-"], {
    ...slow(1_000),
    screenWidth: 81,
    isTerminal: true,
  });
  expect(stdout).toBe("Imported 300 keys\n");
});

test.each([
  ["kv delete -recurse a", "Deleting"],
  ["kv purge -recurse a", "Purging the history"],
  ["kv get -recurse a", "Reading"],
  ["health service web", "Reading"],
  ["leave", "Leaving the cluster"],
  ["keyring -list", "Waiting for all nodes"],
  ["migrate check", "Reading the members and Raft peers"],
  ["operator diagnose", "Querying the servers"],
  ["operator may-stop -wait=1m", "Waiting until the agent may stop"],
  ["operator upgrade check", "Waiting for a snapshot of the cluster"],
])("%s shows that it waits", async (line, doing) => {
  const { stdout, stderr } = await runFake(line.split(" "), { ...slow(1_000), screenWidth: 81 });
  expect(stderr).toStartWith(`\r${doing}: 1s\u001B[K`);
  expect(stderr).toContain("\r\u001B[K");
  expect(stdout).not.toContain("\r");
});

test("synchronous work is drawn although no timer fires", () => {
  let [nowMs, screen] = [0, ""];
  const host = {
    clock: {
      monotonicMs: () => monotonicMs(nowMs),
      wallMs: () => wallMs(0),
      slicer: untimedSlicer(),
      after: () => ({ [Symbol.dispose]: () => undefined }),
    },
    stderr: { write: (data: string | Uint8Array) => void (screen += Buffer.from(data).toString()) },
    screenWidth: () => 81,
  };
  announced(host, "Comparing", (progress) => {
    progress.begin("Decoding", "items", 4);
    for (; nowMs <= 600; nowMs += 200) progress.add(1);
  });
  expect(screen).toBe("\rComparing...\u001B[K\rDecoding: 4 of 4 items, 100%, 5/s\u001B[K\r\u001B[K");
});
