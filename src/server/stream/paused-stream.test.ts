/** Commits that arrive while a stream pauses. */
import { expect, test } from "bun:test";
import { stateMachine } from "../../fsm/state-machine.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { monotonicMs, type Clock } from "../../lib/clock.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { ensureService } from "../../state/catalog/services.ts";
import { StateStore } from "../../state/store/store.ts";
import { ensureNode } from "../../state/testing/at-once.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { streamRead } from "../../wire/rpc/stream-methods.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { StreamRequest, type StreamReply } from "../../wire/structs/stream.ts";
import { Server } from "../server.ts";
import { streamEndpoints } from "./stream.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { withSlicer } from "../../lib/scheduling/scheduler.ts";

/** Ends each slice after one step, and calls `onPause` between two slices. Long timers never fire. */
function pausingClock(onPause: () => void): Clock {
  const manual = new ManualClock();
  let nowMs = 0;
  return withSlicer({
    wallMs: () => manual.wallMs(),
    monotonicMs: () => monotonicMs((nowMs += 10)),
    after: (delayMs, run) => {
      if (delayMs > 0) return manual.after(delayMs, run);
      const immediate = setImmediate(() => {
        onPause();
        run();
      });
      return { [Symbol.dispose]: () => clearImmediate(immediate) };
    },
  });
}

test("a stream that pauses in a summary replies with the index at its start, and misses no later change", async () => {
  const store = new StateStore();
  const register = (ID: string): void => {
    ensureService(store, store.changes.lastIndex + 1, "a", NodeService.make({ ID, Service: "web" }));
  };
  const lateIds = ["late"];
  const clock = pausingClock(() => {
    for (const id of lateIds.splice(0)) {
      register(id);
      store.commit();
    }
  });
  const context = testContext(store, new InstantConsensus(stateMachine(store)));
  const server = new Server({ ...context, clock }, streamEndpoints());
  const read = (MinQueryIndex: number): Promise<StreamReply> =>
    server.call(
      streamRead,
      StreamRequest.make({
        Datacenter: "dc1",
        Topics: [utf8ByteString("services")],
        Resume: true,
        MinQueryIndex,
      }),
    );
  const seen = ({ Index, Events }: StreamReply): unknown[] => [
    Index,
    ...(Events ?? []).map(({ Data }) => /"InstanceCount":(\d+)/u.exec(Data)?.[1]),
  ];
  ensureNode(store, 1, Node.make({ Node: "a" }));
  for (let at = 0; at < 600; at += 1) register(`s${at}`);
  store.commit();
  register("next");
  store.commit();
  const [first, concurrent] = await Promise.all([read(1), read(1)]);
  expect([seen(first), lateIds]).toEqual([[2, "601"], []]);
  expect(concurrent.Events).toBe(first.Events);
  expect(seen(await read(first.Index))).toEqual([3, "602"]);
});
