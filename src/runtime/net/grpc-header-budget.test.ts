import { expect, test } from "bun:test";
import { EventEmitter, once } from "node:events";
import { constants, type ClientHttp2Session } from "node:http2";
import { connect } from "node:net";
import { silentLog } from "../../lib/log.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import { until } from "../testing/until.ts";
import { openGrpcSessions } from "./grpc-acceptor.ts";
import { listenGrpc } from "./grpc-listener.ts";
import { grpcHeaders, openSession } from "./http2-client.ts";
import { excessHeaderBytes, HeaderBudget } from "../../wire/grpc/header-budget.ts";

test("counts names, values and 32 bytes a field, beyond 4 KiB", () => {
  expect([0, 4_063, 4_064].map((length) => excessHeaderBytes(["a", "b".repeat(length)]))).toEqual([0, 0, 1]);
});

test("a client gains no share by opening more connections", () => {
  const budget = new HeaderBudget(10);
  const evicted: string[] = [];
  const admit = (address: string, bytes: number): boolean =>
    budget.admit(
      { address, connection: {}, stream: new EventEmitter(), evict: () => evicted.push(address) },
      bytes,
    );

  for (let count = 0; count < 10; count += 1) expect(admit("many", 1)).toBe(true);

  expect([admit("one", 3), admit("many", 1)]).toEqual([true, false]);
  expect(evicted).toEqual(["many", "many", "many"]);
});

test("bounds the metadata of gRPC calls that arrive one by one, and still serves others", async () => {
  const calls = new Set<GrpcCall>();
  const serve = async (call: GrpcCall): Promise<void> => {
    calls.add(call);
    call.signal.addEventListener("abort", () => calls.delete(call));
    await call.send(Uint8Array.of(0));
  };
  const sessions = openGrpcSessions(serve, silentLog, { streamsMax: 2_048 });
  const listener = await listenGrpc({ kind: "tcp", host: "127.0.0.1", port: 0 }, { sessions });
  await using _ = { [Symbol.asyncDispose]: () => listener.close().then(() => sessions.close()) };

  const dial = (): ClientHttp2Session =>
    openSession("http://proconsul", connect(listener.port, "127.0.0.1").setNoDelay()).on(
      "error",
      () => undefined,
    );
  const start = (session: ClientHttp2Session, bytes: number): Promise<unknown> => {
    const stream = session
      .request({ ...grpcHeaders("/a.B/C"), "x-a": "~".repeat(bytes) })
      .on("error", () => undefined);
    return once(stream, "response").then(
      () => "open",
      () => stream.rstCode,
    );
  };

  // The second round needs the bytes of the first one's lost connections.
  for (let round = 0; round < 2; round += 1) {
    const greedy = dial();
    for (let count = 0; count < 298; count += 1) expect(await start(greedy, 60_000)).toBe("open");
    expect(await start(greedy, 60_000)).toBe(constants.NGHTTP2_ENHANCE_YOUR_CALM);
    expect(greedy.localSettings.enablePush).toBe(false);

    expect([await start(greedy, 3_000), await start(dial(), 60_000)]).toEqual(["open", "open"]);
    await until("one call is evicted", () => calls.size === 299);

    sessions.close();
    await until("all calls end", () => calls.size === 0);
  }
}, 30_000);
