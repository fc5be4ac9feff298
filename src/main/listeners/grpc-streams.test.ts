/** Tests over real connections that public gRPC streams are released when their client disconnects. */
import { expect, test } from "bun:test";
import { createGrpcDispatcher } from "../../grpc/dispatcher.ts";
import { serverDiscoveryService, type ReadyServer } from "../../grpc/server-discovery.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { openGrpcSessions } from "../../runtime/net/grpc-acceptor.ts";
import { listenGrpc } from "../../runtime/net/grpc-listener.ts";
import { ProtoMessage } from "../../wire/protobuf/testing/raw-message.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { GrpcClient } from "../../../test/support/grpc-client.ts";

const path = "/hashicorp.consul.serverdiscovery.ServerDiscoveryService/WatchServers";
const unused: Rpc = { call: () => Promise.reject(new Error("nothing is asked for")) };
const server = (id: string): ReadyServer => ({ id, address: "10.0.0.1", version: "1.16.4" });

test("hundreds of clients receive each change and leak no watches", async () => {
  let list = [server("a")];
  const watching = new Set<() => void>();
  const service = serverDiscoveryService({
    servers: {
      current: () => list,
      watch: (onChange) => {
        watching.add(onChange);
        return { [Symbol.dispose]: () => void watching.delete(onChange) };
      },
    },
    rpc: unused,
    datacenter: "dc1",
  });
  let connectionCount = 0;
  const inbound = createGrpcDispatcher([service], { log: silentLog, metrics: noMetrics });
  const sessions = openGrpcSessions(inbound, silentLog, {
    streamsMax: 2_048,
    counted: (open) => (connectionCount = open),
  });
  const target = { kind: "tcp", host: "127.0.0.1", port: 0 } as const;
  const listener = await listenGrpc(target, { sessions });
  try {
    const clients = [new GrpcClient(listener.port), new GrpcClient(listener.port)] as const;
    const streams = Array.from({ length: 200 }, (_, at) =>
      clients[at % 2 === 0 ? 0 : 1].stream(path, new Uint8Array(0)),
    );
    const next = async (): Promise<readonly string[]> => {
      const responses = await Promise.all(streams.map((stream) => stream.next()));
      const idOf = (response: Uint8Array): string =>
        new ProtoMessage(new ProtoMessage(response).bytes(1)).text(1);
      return [
        ...new Set(responses.map(({ value }) => (value instanceof Uint8Array ? idOf(value) : "ended"))),
      ];
    };
    expect(await next()).toEqual(["a"]);
    expect(watching.size).toBe(200);
    list = [server("b")];
    for (const onChange of watching) onChange();
    expect(await next()).toEqual(["b"]);
    // Half of them cancel their streams. The others close the connection.
    for (const [at, stream] of streams.entries()) if (at % 2 === 0) await stream.return(undefined);
    while (watching.size > 100) await new Promise((resolve) => setTimeout(resolve, 5));
    for (const client of clients) client[Symbol.dispose]();
    while (watching.size + connectionCount > 0) await new Promise((resolve) => setTimeout(resolve, 5));
  } finally {
    await listener.close();
    sessions.close();
  }
}, 60_000);
