import { expect, test } from "bun:test";
import { fillProposals } from "../testing/backlog.ts";
import { ManualClock } from "../testing/manual-clock.ts";
import type { ReadCaller } from "./slicer.ts";

const present = { signal: undefined };
const closed = { signal: AbortSignal.abort(), mayStillRead: true };

/** Two of the default requests fill a caller's share. */
function setUp() {
  const clock = new ManualClock();
  const send = (sender: ReadCaller = present, principal = "app", bytes = 500_000) => {
    const job = clock.slicer.startJob("", principal);
    const admission = job.admit(bytes, sender);
    const request = { state: "waiting", end: admission.end, job };
    admission.ready.then(
      () => (request.state = "started"),
      () => (request.state = "dropped"),
    );
    return request;
  };
  const statesOf = async (requests: { state: string }[], afterMs = 10) => {
    await clock.pass(afterMs);
    return requests.map(({ state }) => state).join(" ");
  };
  return { clock, send, statesOf };
}

test("a caller's requests start in order as earlier ones end, and others go ahead", async () => {
  const { clock, send, statesOf } = setUp();
  const requests = [send(), send(), send(), send(), send(present, "other")];
  expect(await statesOf(requests)).toBe("started started waiting waiting started");

  requests[1]!.end(false);
  requests[1]!.end(false);
  expect(await statesOf(requests)).toBe("started started started waiting started");

  for (const { end } of requests) end(true);
  expect(clock.slicer.claimCount).toBe(0);
});

test("timers run between two requests that both have memory", async () => {
  const clock = new ManualClock();
  const events: string[] = [];
  for (const principal of ["a", "b"]) {
    void clock.slicer
      .startJob("", principal)
      .admit(10_000, present)
      .ready.then(() => {
        events.push(principal);
        clock.spend(50);
        clock.after(0, () => events.push("timer"));
      });
  }
  await clock.pass(200);
  expect(events).toEqual(["a", "timer", "b", "timer"]);
});

test("a backlog and the same caller's writes of keys do not wait for each other", async () => {
  const { clock, send, statesOf } = setUp();
  const job = clock.slicer.startJob("", "app");
  const backlog = fillProposals(job);
  expect(await statesOf([send(), send(), send()])).toBe("started started waiting");

  backlog[Symbol.dispose]();
  expect(job.claimProposal().acquire(500_000)).toBeUndefined();
});

test("forwarded requests delay no other caller, and only those over HTTP their own", async () => {
  const { clock, send, statesOf } = setUp();
  const overHttp = { signal: undefined, mayStillRead: true };
  const forwarded = ["a", "a", "b", "b", "c", "c", "d", "d"].map((name) =>
    send(name === "a" ? present : overHttp, name),
  );
  const later = [
    send(present, "a"),
    send(overHttp, "b"),
    send(overHttp, "e"),
    send(overHttp, "f"),
    send(overHttp, "g"),
  ];
  expect(await statesOf(later)).not.toContain("started");
  expect(clock.slicer.startJob("", "keys").claimProposal().acquire(500_000)).toBeUndefined();

  for (const { job } of forwarded) job.callRemote();
  expect(await statesOf(later)).toBe("started waiting started started started");
});

test("a backlog waits as long as its requests succeed", async () => {
  const { send, statesOf } = setUp();
  const requests = Array.from({ length: 20 }, () => send());
  for (let at = 0; at < 10; at += 1) {
    expect(await statesOf([requests[at + 1]!, requests[at + 2]!], 2_000)).toBe("started waiting");
    requests[at]!.end(true);
  }
});

test("without a success for 7 s, the whole backlog starts, so that timeouts do not add up", async () => {
  const { send, statesOf } = setUp();
  const requests = Array.from({ length: 100 }, () => send());
  await statesOf([], 3_000);
  requests[0]!.end(false);

  expect(await statesOf(requests.slice(-1), 3_900)).toBe("waiting");
  expect(await statesOf(requests, 200)).not.toContain("waiting");
  expect(await statesOf([send(), send(), send()])).toBe("started started waiting");
  expect(await statesOf(requests)).not.toContain("dropped");
});

test("a request is dropped as soon as its sender has gone", async () => {
  const { send, statesOf } = setUp();
  const sender = new AbortController();
  const requests = [send(), send(), send(sender)];
  sender.abort();
  expect(await statesOf(requests)).toBe("started started dropped");
});

test.each([
  ["starts after a short wait", undefined, "started started"],
  ["is dropped when its caller's later write passes it", "app", "dropped started"],
  ["is kept when another caller's write passes it", "other", "started started"],
])("the request of a half-closed connection %s", async (_, passing, expected) => {
  const { clock, send, statesOf } = setUp();
  const first = [send(closed), send(closed)];
  const waiting = [send(closed), send()];
  if (passing !== undefined) clock.slicer.startJob("", passing).overtake("");
  expect(await statesOf(first)).toBe("started started");

  for (const { end } of first) end(true);
  expect(await statesOf(waiting)).toBe(expected);
});

test("the request of a half-closed connection is dropped after the hold timeout", async () => {
  const { send, statesOf } = setUp();
  const requests = Array.from({ length: 10 }, () => send(closed));
  expect(await statesOf([requests[0]!, requests[9]!, send()], 7_100)).toBe("started dropped started");
});
