import { expect, test } from "bun:test";
import { MessageChannel } from "node:worker_threads";
import { until } from "../../testing/until.ts";
import { BatchPort } from "./batch-port.ts";

test("each batch copies a shared body once, and leaves the original intact", async () => {
  const { port1, port2 } = new MessageChannel();
  using _ = { [Symbol.dispose]: () => port1.close() };
  const received: Uint8Array[] = [];
  const open = (port: typeof port1) =>
    new BatchPort<[Uint8Array], [Uint8Array]>(port, ([bytes]) => void received.push(bytes));
  const sender = open(port1);
  open(port2);

  const whole = Uint8Array.from({ length: 200_000 }, (__, at) => at % 251);
  const shared = whole.subarray(0, 100_000);
  const sent = [shared, whole.subarray(100_000), shared, whole.subarray(5, 12)];
  for (let round = 0; round < 2; round += 1) {
    for (const bytes of sent) sender.send([bytes]);
    await until("the batch arrives", () => received.length === sent.length);

    const batch = received.splice(0);
    expect(batch).toEqual(sent);
    expect(batch[2]).toBe(batch[0]);
    expect(batch.map(({ buffer }) => buffer.byteLength)).toEqual([100_000, 100_000, 100_000, 7]);
  }
});
