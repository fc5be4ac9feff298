import { expect, test } from "bun:test";
import { PassThrough } from "node:stream";
import { writerOf } from "./grpc-messages.ts";

test("blocked writes share their listeners, until the stream drains or closes", async () => {
  const stream = new PassThrough({ highWaterMark: 1 });
  const write = writerOf(stream);
  for (const release of ["resume", "destroy"] as const) {
    stream.pause();
    const writes = Array.from({ length: 500 }, () => write(new Uint8Array(8)));
    expect([stream.listenerCount("drain"), stream.listenerCount("close")]).toEqual([1, 1]);
    stream[release]();
    await Promise.all(writes);
    expect(stream.listenerCount("drain")).toBe(0);
  }
});
