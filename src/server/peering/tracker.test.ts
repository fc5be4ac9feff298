import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { StreamTracker, toleranceMs, type StreamEvent } from "./tracker.ts";

function track(...events: readonly StreamEvent[]): {
  readonly clock: ManualClock;
  readonly tracker: StreamTracker;
} {
  const clock = new ManualClock();
  const tracker = new StreamTracker(() => clock.wallMs());
  for (const event of events) {
    clock.advance(1);
    tracker.record("a", event);
  }
  return { clock, tracker };
}

const connected = { kind: "connected" } as const;
const acknowledged = { kind: "acknowledged" } as const;
const stored = { kind: "stored" } as const;
const broken = { kind: "disconnected", reason: "reset" } as const;
const refused = { kind: "refused", reason: "full" } as const;
const unstored = { kind: "unstored", reason: "no leader" } as const;

test("a stream reports its status and keeps its data while disconnected", () => {
  const { tracker, clock } = track(
    connected,
    { kind: "imports", services: ["db"] },
    { kind: "heartbeat" },
    broken,
  );
  expect(tracker.stateOf("a")).toMatchObject({
    isConnected: false,
    disconnectError: "reset",
    importedServices: ["db"],
    lastHeartbeatMs: clock.wallMs() - 1,
    lastSendMs: null,
  });
  tracker.keepOnly(new Set(["a"]));
  expect(tracker.stateOf("a")).toBeDefined();
  tracker.keepOnly(new Set(["b"]));
  expect(tracker.stateOf("a")).toBeUndefined();
});

test.each<[string, readonly StreamEvent[], string]>([
  ["why it cannot be reached", [broken, { kind: "unreachable", reason: "refused" }], "refused"],
  ["what the other side does not take", [connected, refused], "full"],
  ["what was not stored", [connected, unstored], "no leader"],
  ["nothing once all is well", [broken, connected, refused, unstored, acknowledged, stored], ""],
  ["nothing of an end on purpose", [connected, { kind: "disconnected", reason: "" }], ""],
])("the last error is %s", (_, events, lastError) => {
  expect(track(...events).tracker.stateOf("a")).toMatchObject({ lastError });
});

test.each<[string, readonly StreamEvent[], readonly [boolean, boolean]]>([
  ["connected", [connected], [true, true]],
  ["away", [connected, broken], [true, false]],
  ["never there", [{ kind: "unreachable", reason: "x" }], [false, false]],
  ["refused by the other side", [connected, acknowledged, refused], [true, false]],
  ["refused, then taken", [connected, refused, acknowledged], [true, true]],
  ["not stored", [connected, stored, unstored], [true, false]],
  ["not stored, then stored", [connected, unstored, stored], [true, true]],
])(
  "health of a stream that is %s: immediately, and after the tolerance",
  (_, events, [isHealthy, isHealthyLater]) => {
    const { clock, tracker } = track(...events);
    expect(tracker.isHealthy("a")).toBe(isHealthy);
    clock.advance(toleranceMs + 10);
    expect(tracker.isHealthy("a")).toBe(isHealthyLater);
  },
);
