import { expect, test } from "bun:test";
import { DatagramQueue } from "./datagram-queue.ts";
import { systemNet } from "./system-net.ts";

/** Fake sender with a limited buffer, which fails on empty datagrams. */
class Narrow {
  readonly sent: number[] = [];
  room = 0;

  sendMany(fields: readonly (Uint8Array | number | string)[]): number {
    let count = 0;
    for (let at = 0; at < fields.length && this.room > 0; at += 3) {
      const bytes = fields[at] as Uint8Array;
      if (bytes.length === 0 && count === 0) throw new Error("EMSGSIZE");
      if (bytes.length === 0) break;
      this.sent.push(bytes[0] as number);
      this.room -= 1;
      count += 1;
    }
    return count;
  }
}

test("queues datagrams in order while the buffer is full, and skips unsendable ones", () => {
  const system = new Narrow();
  const queue = new DatagramQueue(system);
  for (const bytes of [[1], [2], [], [3], [4], [], [], [5]]) {
    queue.add(Uint8Array.from(bytes), 9, "127.0.0.1");
  }
  for (const [room, sent] of [
    [0, []],
    [2, [1, 2]],
    [1, [1, 2, 3]],
    [9, [1, 2, 3, 4, 5]],
  ] as const) {
    system.room = room;
    queue.flush();
    expect(system.sent).toEqual([...sent]);
  }
  expect(queue.isEmpty).toBe(true);
});

test("an unreachable peer causes no loss for other peers", async () => {
  const gone = await systemNet.bindUdp({ host: "127.0.0.1", port: 0 }, () => undefined);
  gone.close();
  const received: number[] = [];
  let settle: () => void = () => undefined;
  const done = new Promise<void>((resolve) => (settle = resolve));
  const to = await systemNet.bindUdp({ host: "127.0.0.1", port: 0 }, ([first]) => {
    if (first === 255) settle();
    else received.push(first as number);
  });
  const from = await systemNet.bindUdp({ host: "127.0.0.1", port: 0 }, () => undefined);
  const expected: number[] = [];
  for (let index = 0; index < 200; index += 1) {
    from.send(gone.address, Uint8Array.of(index));
    if (index % 2 === 0) from.send(gone.address, Uint8Array.of(index));
    from.send(to.address, Uint8Array.of(index));
    expected.push(index);
    // Batches of one, and of many.
    if (index % 7 === 0) await new Promise(setImmediate);
  }
  from.send(to.address, Uint8Array.of(255));
  await done;
  expect(received).toEqual(expected);
  from.close();
  to.close();
});
