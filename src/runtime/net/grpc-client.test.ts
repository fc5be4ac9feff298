/** Tests streaming calls against our own listener on a real port. */
import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLog } from "../../lib/log.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import type { GrpcTarget } from "../../rpc/grpc/grpc-stream.ts";
import { encodeGrpcMessage, grpcStatus } from "../../wire/grpc/framing.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { testAuthority } from "../tls/testing/authority.ts";
import { openGrpcSessions } from "./grpc-acceptor.ts";
import { openGrpcStreamClient } from "./grpc-client.ts";
import { listenGrpc } from "./grpc-listener.ts";
import { systemNet } from "./system-net.ts";

const folder = mkdtempSync(join(tmpdir(), "line-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const lines = openGrpcStreamClient(systemNet);
const text = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes);
const bytes = (value: string): Uint8Array => new TextEncoder().encode(value);

/** Echoes each message in upper case. `stop` ends the call and `refuse` fails it. */
async function echo(call: GrpcCall): Promise<void> {
  for await (const message of call.messages(1_000_000)) {
    const output = text(message);
    if (output === "refuse") return call.end(grpcStatus.failedPrecondition, "not here: ü", Uint8Array.of(1));
    if (output === "stop") break;
    await call.send(encodeGrpcMessage(bytes(output.toUpperCase())));
  }
  call.end(grpcStatus.ok, "");
}

interface TestServer extends AsyncDisposable {
  readonly target: GrpcTarget;
  /** Drops all connections. */
  hangUp(): void;
}

async function startServer(name?: string, handle = echo): Promise<TestServer> {
  const sessions = openGrpcSessions(handle, silentLog, { streamsMax: 10 });
  const authority = name === undefined ? undefined : await testAuthority(join(folder, name));
  const shown = name === undefined ? undefined : await authority?.issue([name]);
  const serverTls = {
    verifies: false,
    handshakeTimeout: 5_000,
    allowPartialTrustChain: true,
    minVersion: "TLSv1.2",
  } as const;
  const listener = await listenGrpc(
    { kind: "tcp", host: "127.0.0.1", port: 0 },
    {
      sessions,
      ...(shown === undefined
        ? {}
        : {
            tls: {
              tls: async () => ({ ...serverTls, cert: shown.cert, key: shown.key }),
              refused: () => undefined,
            },
          }),
    },
  );
  const address = { host: "127.0.0.1", port: listener.port };
  const authorities = authority === undefined ? [] : [readFileSync(authority.caFile, "utf8")];
  return {
    target: name === undefined ? { address } : { address, tls: { serverName: name, authorities } },
    hangUp: () => sessions.close(),
    [Symbol.asyncDispose]: async () => {
      await listener.close();
      sessions.close();
    },
  };
}

for (const name of [undefined, "server.dc1.peering.x.consul"]) {
  test(`both sides talk when they like, ${name === undefined ? "in the clear" : "with TLS"}`, async () => {
    await using serverTls = await startServer(name);
    const line = await lines.open(serverTls.target, "/a.B/C", 10_000);
    const responses = line.messages()[Symbol.asyncIterator]();
    for (const word of ["one", "two", "x".repeat(300_000)]) {
      await line.send(bytes(word));
      expect(text((await responses.next()).value)).toBe(word.toUpperCase());
    }
    line.finish();
    expect((await responses.next()).done).toBe(true);
    line.close();
  }, 60_000);
}

test("the client acknowledges a server's ping, and a ping after the disconnect does nothing", async () => {
  const acknowledged = Promise.withResolvers<GrpcCall>();
  await using server = await startServer(undefined, async (call) =>
    call.ping?.(() => acknowledged.resolve(call)),
  );
  const line = await lines.open(server.target, "/a.B/C", 10_000);
  const call = await acknowledged.promise;
  const gone = new Promise((resolve) => call.signal.addEventListener("abort", resolve));
  line.close();
  await gone;
  expect(() => call.ping?.(() => undefined)).not.toThrow();
}, 60_000);

test("reports a clean end, an error status and a lost connection", async () => {
  await using serverTls = await startServer();
  const endOf = async (word: string): Promise<unknown> => {
    const line = await lines.open(serverTls.target, "/a.B/C", 10_000);
    await line.send(bytes(word));
    const responses = line.messages()[Symbol.asyncIterator]();
    if (word === "wait") {
      await responses.next();
      serverTls.hangUp();
    }
    return responses.next().then(
      ({ done }) => done,
      (error: unknown) => error,
    );
  };
  expect(await endOf("stop")).toBe(true);
  const refusal = await endOf("refuse");
  expect(refusal).toBeInstanceOf(GrpcError);
  expect(refusal).toMatchObject({ status: grpcStatus.failedPrecondition, message: "not here: ü" });
  expect(await endOf("wait")).toBeInstanceOf(RpcConnectionError);
}, 60_000);

test("reports a refused connection", async () => {
  const serverTls = await startServer();
  await serverTls[Symbol.asyncDispose]();
  const { host, port } = serverTls.target.address;
  const output = `dial tcp ${host}:${port}: connect: connection refused`;
  expect(await rejection(lines.open(serverTls.target, "/a.B/C", 10_000))).toThrow(output);
});

test("rejects a server with the wrong name or CA", async () => {
  await using serverTls = await startServer("server.dc1.peering.x.consul");
  await using other = await startServer("server.dc1.peering.y.consul");
  const { address, tls } = serverTls.target;
  const open = (changed: Partial<NonNullable<GrpcTarget["tls"]>>): Promise<unknown> =>
    lines.open({ address, tls: { serverName: "", authorities: [], ...tls, ...changed } }, "/a.B/C", 10_000);
  expect(await rejection(open({ serverName: "server.dc2.peering.x.consul" }))).toThrow("not server.dc2");
  const authorities = other.target.tls?.authorities ?? [];
  expect(await rejection(open({ authorities }))).toThrow("unknown authority");
}, 60_000);

test("a message after the end of a call is dropped, and the status arrives", async () => {
  await using server = await startServer(undefined, async (call) => {
    // More than the window keeps the stream open.
    void call.send(encodeGrpcMessage(new Uint8Array(300_000)));
    call.end(grpcStatus.deadlineExceeded, "too late");
    await call.send(encodeGrpcMessage(bytes("late")));
  });
  const line = await lines.open(server.target, "/a.B/C", 10_000);
  const responses = line.messages()[Symbol.asyncIterator]();
  expect((await responses.next()).value).toHaveLength(300_000);
  expect(await rejection(responses.next())).toThrow("too late");
  line.close();
});
