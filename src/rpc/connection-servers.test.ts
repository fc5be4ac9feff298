import { describe, expect, test } from "bun:test";
import { settled } from "../lib/testing/manual-clock.ts";
import { rpcType } from "../wire/rpc/rpc-type.ts";
import { statusLeader } from "../wire/rpc/methods.ts";
import { encodeFrame, FrameDecoder, frameFlag, frameType } from "../wire/yamux/frame.ts";
import { startTestRpcServer, testMethod, type TestRpcServer } from "./testing/kit.ts";

const call = { method: statusLeader, request: statusLeader.request.zero };
const timedPingId = 0xffff_ffff;

const start = (): Promise<TestRpcServer> =>
  startTestRpcServer({ methods: [testMethod(statusLeader, () => Promise.resolve("here"))] });

/** Opens a multiplexed connection that acknowledges nothing by itself, and records the types of the server's frames. */
async function connect({ pool, server }: TestRpcServer) {
  const connection = await pool.dial(server, rpcType.multiplex);
  const decoder = new FrameDecoder();
  const types: number[] = [];
  connection.handle({
    data: (bytes) => {
      decoder.feed(bytes);
      for (let part = decoder.next(); part !== undefined; part = decoder.next()) {
        if ("header" in part) types.push(part.header.type);
      }
    },
    ended: () => undefined,
    closed: () => undefined,
  });

  const ping = async (id: number, flags: number = frameFlag.syn): Promise<void> => {
    connection.write(encodeFrame({ type: frameType.ping, flags, streamId: 0, length: id }));
    await settled();
  };
  return { connection, types, ping };
}

describe("a go-away", () => {
  test("keeps the pool off the connection, and off its idle streams", async () => {
    const { pool, server, rpcListener } = await start();
    await pool.call(server, call);
    const first = pool.connectionOf(server);

    rpcListener.goAway();
    await settled();
    await pool.call(server, call);

    expect(pool.connectionOf(server)).not.toBe(first);
  });

  test("fails no request that crosses it", async () => {
    const { pool, server, rpcListener } = await start();
    await pool.call(server, call);

    rpcListener.goAway();
    const replies = [pool.call(server, call), pool.call(server, call)];

    expect(await Promise.all(replies)).toEqual(["here", "here"]);
  });

  test("is not sent to Consul, whose pings count up", async () => {
    const rpcServer = await start();
    const { types, ping } = await connect(rpcServer);
    await ping(0);

    rpcServer.rpcListener.goAway();
    await ping(1);

    expect(types).toEqual([frameType.ping, frameType.ping]);
    expect(rpcServer.rpcListener.isGoAwayPending).toBe(false);
  });

  test("reaches an agent that connects later, and is pending until it acknowledges", async () => {
    const rpcServer = await start();
    rpcServer.rpcListener.goAway();
    const { types, ping } = await connect(rpcServer);

    await ping(timedPingId);
    expect(types).toEqual([frameType.ping, frameType.goAway, frameType.ping]);
    expect(rpcServer.rpcListener.isGoAwayPending).toBe(true);

    await ping(timedPingId, frameFlag.ack);
    expect(rpcServer.rpcListener.isGoAwayPending).toBe(false);
  });

  test("is not pending for an agent that has disconnected", async () => {
    const rpcServer = await start();
    const { connection, ping } = await connect(rpcServer);
    await ping(timedPingId);
    rpcServer.rpcListener.goAway();

    connection.destroy();
    await settled();

    expect(rpcServer.rpcListener.isGoAwayPending).toBe(false);
  });

  test("is not pending for a connection whose first bytes have failed it", async () => {
    const { net, server, rpcListener } = await start();
    const connection = await net.connect(server.rpc, { timeoutMs: 1_000 });
    const ping = encodeFrame({
      type: frameType.ping,
      flags: frameFlag.syn,
      streamId: 0,
      length: timedPingId,
    });
    connection.write(Uint8Array.of(rpcType.multiplex, ...ping, ...new Uint8Array(12).fill(0xff)));
    await settled();

    rpcListener.goAway();

    expect(rpcListener.isGoAwayPending).toBe(false);
  });
});
