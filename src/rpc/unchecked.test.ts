import { expect, test } from "bun:test";
import { silentLog as log } from "../lib/log.ts";
import { noMetrics as metrics } from "../lib/metrics.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { MemoryNet } from "../lib/testing/memory-net.ts";
import { rejection } from "../lib/testing/rejection.ts";
import { clusterJoin as method } from "../wire/joining/methods.ts";
import { RpcError } from "../wire/rpc/method.ts";
import { rpcType } from "../wire/rpc/rpc-type.ts";
import { RpcListener } from "./rpc-server.ts";
import type { RpcTls } from "./rpc-tls.ts";
import { callOnce } from "./single-call.ts";
import { noSnapshots as snapshots, testMethod, testService } from "./testing/kit.ts";

const tls: RpcTls = {
  isRequired: true,
  isMutual: true,
  accept: async (connection) => ({ connection, protocol: "", serverProblem: () => "no certificate" }),
};
const service = testService([testMethod(method, () => Promise.reject(new RpcError("arrived")))]);

async function connect() {
  const [net, clock] = [new MemoryNet().host("10.0.0.1"), new ManualClock()];
  const listener = new RpcListener({
    service,
    insecureService: service,
    snapshots,
    tls,
    clock,
    log,
    metrics,
  });
  const { address } = await listener.listen(net, { host: "10.0.0.1", port: 8300 });
  const connection = await net.connect(address, { timeoutMs: 1_000 });
  connection.write(Uint8Array.of(rpcType.uncheckedTls));
  await clock.pass(1);
  return { listener, clock, connection };
}

async function send(bytes: number) {
  const { clock, connection } = await connect();
  const request = { ...method.request.zero, Node: "n".repeat(bytes) };
  return callOnce(connection, clock, {
    method,
    request,
    timeoutMs: 1_000,
    signal: new AbortController().signal,
  });
}

test("a caller without a certificate may send 1 MiB", async () => {
  expect(await rejection(send(1_000_000))).toThrow("arrived");
  expect(await rejection(send(1_100_000))).not.toThrow("arrived");
});

test("a connection without a certificate ends after five minutes", async () => {
  const { listener, clock } = await connect();
  await clock.pass(299_000);
  expect(listener.connectionCount).toBe(1);
  await clock.pass(2_000);
  expect(listener.connectionCount).toBe(0);
});
