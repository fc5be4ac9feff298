import { expect, test } from "bun:test";
import { readdirSync, readlinkSync } from "node:fs";
import { silentLog } from "../../lib/log.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import { decodeGrpcMessage, encodeGrpcMessage, grpcStatus } from "../../wire/grpc/framing.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { RpcConnectionError, RpcTimeoutError } from "../../wire/rpc/error-text.ts";
import { openGrpcAcceptor } from "./grpc-acceptor.ts";
import { openGrpcCaller } from "./grpc-caller.ts";
import { systemNet } from "./system-net.ts";

const leadingByte = 8;
const message = new TextEncoder().encode("hello");

/** Responds differently for each path. */
async function respond(call: GrpcCall): Promise<void> {
  const body = decodeGrpcMessage(await call.body(1_000));
  switch (call.path) {
    case "/echo":
      await call.send(encodeGrpcMessage(body));
      return call.end(grpcStatus.ok, "");
    case "/refuse":
      return call.end(grpcStatus.unknown, "cannot find peer: 100 %");
    case "/cut":
      await call.send(Uint8Array.of(0, 0));
      return call.end(grpcStatus.ok, "");
    default:
      // Never responds, so the client must time out.
      return new Promise(() => undefined);
  }
}

/** Counts this process's sockets. Always 0 outside Linux. */
function socketCount(): number {
  if (process.platform !== "linux") return 0;
  return readdirSync("/proc/self/fd").filter((fd) => isSocket(`/proc/self/fd/${fd}`)).length;
}

function isSocket(path: string): boolean {
  try {
    return readlinkSync(path).startsWith("socket:");
  } catch {
    // The descriptor used to read the directory is already closed.
    return false;
  }
}

test("a call yields the message, the status error or the transport error, and leaks no socket", async () => {
  const before = socketCount();
  const accept = openGrpcAcceptor(respond, silentLog);
  let connectionCount = 0;
  const listener = await systemNet.listen({ host: "127.0.0.1", port: 0 }, (connection) => {
    connectionCount += 1;
    connection.handle({
      data: (bytes) => {
        expect(bytes[0]).toBe(leadingByte);
        accept(connection, bytes.subarray(1));
      },
      ended: () => undefined,
      closed: () => undefined,
    });
  });
  const caller = openGrpcCaller(systemNet, leadingByte);
  const server = { rpc: listener.address };
  const call = (path: string, timeoutMs = 10_000): Promise<Uint8Array | Error> =>
    caller.call(server, { path, metadata: { "x-name": "value" }, message, timeoutMs }).then(
      (reply) => reply.message,
      (error: Error) => error,
    );
  expect(await call("/echo")).toEqual(message);
  const refusal = await call("/refuse");
  expect(refusal).toEqual(new GrpcError("unknown", "cannot find peer: 100 %"));
  expect(await call("/cut")).toHaveProperty("message", "grpc: the body ends inside a prefix");
  expect(await call("/silence", 50)).toBeInstanceOf(RpcTimeoutError);
  expect(connectionCount).toBe(1);
  const waiting = call("/silence");
  caller.lost(listener.address);
  expect(await waiting).toBeInstanceOf(RpcConnectionError);
  caller.close();
  await listener.close();
  expect(await call("/echo")).toBeInstanceOf(RpcConnectionError);
  while (socketCount() > before) await new Promise((resolve) => setTimeout(resolve, 5));
});

test("a lost server's connection is reset, so that TCP delivers no call later", async () => {
  const [received, ending] = [Promise.withResolvers<void>(), Promise.withResolvers<unknown>()];
  const listener = await systemNet.listen({ host: "127.0.0.1", port: 0 }, (connection) =>
    connection.handle({
      data: () => received.resolve(),
      ended: () => ending.resolve("an orderly end"),
      closed: ending.resolve,
    }),
  );
  const caller = openGrpcCaller(systemNet, leadingByte);
  const request = { path: "/silence", metadata: {}, message, timeoutMs: 60_000 };
  const waiting = caller.call({ rpc: listener.address }, request).catch((error: unknown) => error);
  await received.promise;

  caller.lost(listener.address);
  expect(await ending.promise).toHaveProperty("errno", "ECONNRESET");
  expect(await waiting).toBeInstanceOf(RpcConnectionError);
  await listener.close();
});
