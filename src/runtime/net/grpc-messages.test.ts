import { expect, test } from "bun:test";
import type { Http2Stream } from "node:http2";
import { PassThrough } from "node:stream";
import { encodeGrpcMessage } from "../../wire/grpc/framing.ts";
import { messagesOf, writerOf } from "./grpc-messages.ts";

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

test("the start of a message stays charged when its chunk completes another", async () => {
  const message = encodeGrpcMessage(new Uint8Array(100));
  const stream = new PassThrough().end(Buffer.concat([message, message.subarray(0, 60)]));
  let heldBytes = 0;

  await messagesOf(stream as unknown as Http2Stream, 100, (change) => (heldBytes += change)).next();

  expect(heldBytes).toBe(60);
});
