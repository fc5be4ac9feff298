import { expect, test } from "bun:test";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import { until } from "../../../runtime/testing/until.ts";
import { runFake, type FakeOutcome, type FakeReply, type FakeWorld } from "../../testing/fake-host.ts";

const AccessorID = "3f2a9c1e-0000-4000-8000-000000000001";
const caller = {
  AccessorID,
  Description: "billing",
  Node: "app-7",
  Address: "10.0.0.7",
  Operation: "KVS.List",
};
const report = {
  Agents: [
    { Name: "s1", Busy: 0.934, SlowThresholdMs: 500 },
    { Name: "s2", Error: "timeout" },
    { Name: "s3", SlowThresholdMs: 0 },
  ],
  Callers: [
    { ...caller, Requests: 900, Errors: 2, Bytes: 2048, ThreadMs: 41_230.5, Watches: 3 },
    { Address: "10.0.0.8", ViaNode: "lb", Operation: "KVS.Get", Requests: 5, ThreadMs: 1.2 },
    { Address: "(other)", Operation: "(other)", Requests: 1 },
  ],
  Slow: [
    {
      ...caller,
      TimeMs: 1_700_000_000_000,
      Agent: "s1",
      Namespace: "team",
      Key: "app/",
      Failed: true,
      DurationMs: 2_504,
      Phases: { RoomMs: 300, DiskMs: 2_200, OtherMs: 4 },
      TraceID: "abc",
    },
  ],
};
const reply = { body: JSON.stringify(report) };
const terminal = { isTerminal: true, screenHeight: 7 };
const top = (line: string, world: FakeWorld = {}): Promise<FakeOutcome> =>
  runFake(`top ${line}`.trim().split(" "), { respond: () => reply, ...world });
const rowsOf = (text: string): string[] => text.replaceAll(/ {2,}/gu, "|").trimEnd().split("\n");

/** Runs in a terminal, and interrupts after the last reply. The agent is frozen for an `undefined` one. */
async function watch(replies: (FakeReply | undefined)[]): Promise<FakeOutcome & { frames: string[] }> {
  const clock = new ManualClock();
  const interrupt = new AbortController();
  const respond = (): FakeReply | Promise<FakeReply> => {
    if (replies.length === 0) interrupt.abort();
    return replies.shift() ?? Promise.withResolvers<FakeReply>().promise;
  };
  let hasEnded = false;
  const running = top("", { ...terminal, clock, respond, interrupt: interrupt.signal }).finally(() => {
    hasEnded = true;
  });
  await until("top ends", async () => {
    await clock.pass(5_000);
    return hasEnded;
  });
  const outcome = await running;
  expect(clock.timerCount).toBe(0);
  return { ...outcome, frames: outcome.stdout.split("\u001B[H").slice(1) };
}

test("prints once in a pipe, and names the server that did not answer", async () => {
  const { exit, stdout, stderr } = await top("");
  expect(rowsOf(stdout)).toEqual([
    "Main thread busy: s1 93%, s2 ?, s3 0%",
    "",
    "Thread|Requests|Errors|Bytes|Watches|Operation|Node|Token",
    `41.2s|900|2|2KB|3|KVS.List|app-7|${AccessorID} billing`,
    "1ms|5|0|0|0|KVS.Get|10.0.0.8 via lb|-",
    "0ms|1|0|0|0|(other)|(other)|(other)",
  ]);
  expect({ exit, stderr }).toEqual({ exit: 0, stderr: "Warning: s2 did not answer: timeout\n" });
});

test("asks the agent to group, and drops the other columns", async () => {
  const { stdout, sent } = await top("-local -by=token -limit=3 -once", terminal);
  expect(sent.map(({ target }) => target)).toEqual(["/v1/agent/load?by=token&top=3"]);
  expect(rowsOf(stdout)[2]).toBe("Thread|Requests|Errors|Bytes|Watches|Token");
});

test("-slow puts the longest phase first, and names a server that records none", async () => {
  const { stdout, stderr } = await top("-slow");
  expect(rowsOf(stdout)[3]).toBe(
    `2023-11-14 22:13:20|s1|2.5s|disk=2.2s room=300ms|KVS.List (failed)|app-7|${AccessorID} billing|app/ (team)|abc`,
  );
  expect(stderr).toContain("s3 records no slow requests");
});

test("-format=json prints one document in a terminal too", async () => {
  expect(JSON.parse((await top("-format=json", terminal)).stdout)).toMatchObject(report);
});

test.each(["-by=key", "-by=node -slow", "-local -datacenter=dc2", "-limit=0", "-interval=1ms", "slow"])(
  "%s fails before any request",
  async (line) => {
    expect(await top(line)).toMatchObject({ exit: 1, stdout: "", sent: [] });
  },
);

test.each([
  [404, "This agent does not record its load"],
  [501, "Use -local"],
  [403, "Error reading the load: Unexpected response code: 403"],
])("explains the status %d", async (status, message) => {
  const { exit, stdout, stderr } = await top("", { ...terminal, respond: () => ({ status }) });
  expect({ exit, stdout }).toEqual({ exit: 1, stdout: "" });
  expect(stderr).toContain(message);
});

test("refreshes within the screen, and keeps the last report while the agent fails", async () => {
  const { exit, frames } = await watch([reply, { status: 500 }, undefined, { body: "{}" }]);
  expect(exit).toBe(0);
  expect(frames).toHaveLength(4);
  expect(frames[0]).toMatch(/s2 did not answer.*41\.2s +3f2a9c1e billing +app-7/su);
  expect(frames[0]?.split("\n")).toHaveLength(terminal.screenHeight);
  expect(frames[1]).toMatch(/Out of date.*500.*s1 93%/su);
  expect(frames[2]).toContain("did not answer within 15s");
  expect(frames[3]).toContain("No requests in the last minute.");
  expect(frames[3]).not.toContain("Out of date");
});

test("no text controls the screen, and a revoked token ends the command", async () => {
  const text = "\u001B]0;x\nFORGED";
  const body = JSON.stringify({ Agents: [{ Name: text, Error: text }], Callers: [{ Description: text }] });
  const { exit, stdout } = await watch([{ body }, { status: 500, body: text }, { status: 403 }]);
  expect(exit).toBe(1);
  expect(stdout).toContain(String.raw`]0;x\nFORGED`);
  expect(stdout).not.toContain("\u001B]");
  expect(stdout).not.toMatch(/(?<!\\n)FORGED/u);
});

test("q quits, and only the screen leaves out top's own requests", async () => {
  const respond = (): FakeReply => ({
    body: JSON.stringify({ Callers: [{ Operation: "Operator.Load" }, caller] }),
  });
  const { exit, stdout } = await top("", { ...terminal, respond, pressesQuit: true });
  expect(exit).toBe(0);
  expect(stdout).toContain("KVS.List");
  expect(stdout).not.toContain("Operator.Load");
  expect((await top("", { respond })).stdout).toContain("Operator.Load");
});
