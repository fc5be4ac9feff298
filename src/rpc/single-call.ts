import type { Clock } from "../lib/clock.ts";
import type { Connection } from "../lib/net.ts";
import { MsgpackWriter } from "../wire/msgpack/writer.ts";
import { frameHeaderBytes } from "../wire/yamux/frame.ts";
import { ClientStream, type ClientCall } from "./client-stream.ts";
import { ReplyDecoder } from "./replies/reply-decoder.ts";

const responseBytesMax = 16 * 1024 * 1024;

/** Sends one RPC on a dedicated connection and closes it. Rejects like `RpcPool.call`. */
export async function callOnce<Q, R>(
  connection: Connection,
  clock: Clock,
  call: Omit<ClientCall<Q, R>, "seq">,
): Promise<R> {
  const stream = new ClientStream(
    { clock, writer: new MsgpackWriter(), responseBytesMax, replies: new ReplyDecoder(clock) },
    {
      send: (bytes) => connection.write(bytes.subarray(frameHeaderBytes)),
      consume: () => undefined,
      end: () => connection.end(),
      reset: () => connection.destroy(),
    },
    () => undefined,
  );
  connection.handle({
    data: (bytes) => stream.data(bytes),
    ended: () => stream.ended(),
    closed: () => stream.closed(),
  });

  try {
    return await stream.call({ ...call, seq: 1 });
  } finally {
    connection.destroy();
  }
}
