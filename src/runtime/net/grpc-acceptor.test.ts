import { expect, test } from "bun:test";
import { once } from "node:events";
import { connect as connectHttp2, type ClientHttp2Session, type ClientHttp2Stream } from "node:http2";
import { connect as connectTcp, createServer, type AddressInfo, type Socket } from "node:net";
import { silentLog } from "../../lib/log.ts";
import type { NetListener } from "../../lib/net.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import { encodeGrpcMessage, GrpcFrames } from "../../wire/grpc/framing.ts";
import { ClientCounts } from "./client-counts.ts";
import { listenGrpc } from "./grpc-listener.ts";
import { openGrpcAcceptor, openGrpcSessions } from "./grpc-acceptor.ts";
import { windowBytes } from "./http2-window.ts";
import { systemNet } from "./system-net.ts";

interface TestServer extends AsyncDisposable {
  readonly session: ClientHttp2Session;
}

/** Starts a plaintext gRPC listener and connects a client. */
async function open(serve: (call: GrpcCall) => Promise<void>): Promise<TestServer> {
  const accept = openGrpcAcceptor(serve, silentLog);
  const listener: NetListener = await systemNet.listen({ host: "127.0.0.1", port: 0 }, (connection) =>
    accept(connection, new Uint8Array(0)),
  );
  const socket = connectTcp(listener.address.port, "127.0.0.1");
  const session = connectHttp2("http://proconsul", { createConnection: () => socket });
  session.on("error", () => undefined);
  return {
    session,
    [Symbol.asyncDispose]: async () => {
      session.destroy();
      await listener.close();
    },
  };
}

interface Answer {
  readonly bytes: Buffer;
  readonly status: unknown;
  readonly message: unknown;
  readonly details: unknown;
}

function call(session: ClientHttp2Session, body: Uint8Array): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const stream = session.request({
      ":method": "POST",
      ":path": "/a.B/C",
      "content-type": "application/grpc",
    });
    const chunks: Buffer[] = [];
    let trailers: Readonly<Record<string, unknown>> = {};
    stream.on("data", (chunk: Buffer) => chunks.push(chunk));
    stream.on("trailers", (given) => (trailers = given));
    stream.on("error", reject);
    stream.on("end", () =>
      resolve({
        bytes: Buffer.concat(chunks),
        status: trailers["grpc-status"],
        message: trailers["grpc-message"],
        details: trailers["grpc-status-details-bin"],
      }),
    );
    stream.end(body);
  });
}

test("reads the body, sends the response in order, and ends with a status trailer", async () => {
  const large = new Uint8Array(300_000).fill(3);
  await using acceptor = await open(async (one) => {
    const body = await one.body(1000);
    await one.send(body);
    await one.send(large);
    one.end(5, `${one.path} sees ${body.length} ü`, Uint8Array.of(1, 2));
  });
  const response = await call(acceptor.session, Uint8Array.of(1, 2));
  expect(response.bytes.length).toBe(2 + large.length);
  expect([...response.bytes.subarray(0, 3)]).toEqual([1, 2, 3]);
  expect(response.status).toBe("5");
  expect(decodeURIComponent(String(response.message))).toBe("/a.B/C sees 2 ü");
  expect(response.details).toBe("AQI");
  expect(acceptor.session.remoteSettings.initialWindowSize).toBe(windowBytes);
});

test("cuts a status message that would not fit the trailers, also within a character", async () => {
  await using acceptor = await open(async (one) => one.end(3, `${"€".repeat(4_095)}${"😀".repeat(100_000)}`));
  const { status, message } = await call(acceptor.session, Uint8Array.of(1));
  expect([status, decodeURIComponent(String(message))]).toEqual(["3", `${"€".repeat(4_095)}\uFFFD`]);
});

test("accepts a call while a large response is unread", async () => {
  await using acceptor = await open(async (one) => {
    const [megabytes = 0] = await one.body(1000);
    await one.send(new Uint8Array(megabytes * 1_000_000 + 1));
    one.end(0, "");
  });
  const { session } = acceptor;
  const unread = session.request({
    ":method": "POST",
    ":path": "/a.B/C",
    "content-type": "application/grpc",
  });
  await once(unread.on("error", () => undefined).end(Uint8Array.of(20)), "readable");
  session.setLocalWindowSize(2 ** 30);
  expect((await call(session, Uint8Array.of(0))).status).toBe("0");
});

test("aborts a call when the client cancels", async () => {
  const gone = Promise.withResolvers<boolean>();
  const started = Promise.withResolvers<void>();
  await using acceptor = await open(async (one) => {
    await one.body(1000);
    await one.send(Uint8Array.of(1));
    started.resolve();
    one.signal.addEventListener("abort", () => gone.resolve(true));
  });
  const stream = acceptor.session.request({
    ":method": "POST",
    ":path": "/a.B/C",
    "content-type": "application/grpc",
  });
  stream.on("error", () => undefined);
  stream.end(Uint8Array.of(1));
  await started.promise;
  stream.close();
  expect(await gone.promise).toBe(true);
});

test("a body beyond the limit is refused", async () => {
  await using acceptor = await open(async (one) => {
    const text = await one.body(10).then(
      () => "taken",
      (error: unknown) => String(error),
    );
    one.end(3, text);
  });
  const response = await call(acceptor.session, new Uint8Array(11));
  expect(decodeURIComponent(String(response.message))).toContain("too large");
});

/** Opens a stream that the test writes messages to. */
async function openStream(
  session: ClientHttp2Session,
  headers: Readonly<Record<string, string>> = {},
): Promise<{ readonly stream: ClientHttp2Stream; readonly trailers: Promise<unknown> }> {
  const stream = session.request(
    { ":method": "POST", ":path": "/a.B/C", "content-type": "application/grpc+proto", ...headers },
    { endStream: false },
  );
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  stream.on("trailers", (given: Readonly<Record<string, unknown>>) => resolve(given["grpc-status"]));
  stream.on("error", reject);
  stream.resume();
  return { stream, trailers: promise };
}

test("streams in both directions until one side ends", async () => {
  await using acceptor = await open(async (one) => {
    for await (const message of one.messages(1_000)) {
      await one.send(encodeGrpcMessage(message));
      if (message[0] === 9) break;
    }
    one.end(0, "");
  });
  const { stream, trailers } = await openStream(acceptor.session);
  const echoes: number[] = [];
  const frames = new GrpcFrames(1_000);
  const received = Promise.withResolvers<void>();
  stream.on("data", (chunk: Buffer) => {
    for (const message of frames.push(chunk)) echoes.push(message[0] ?? -1);
    if (echoes.length === 2) received.resolve();
  });
  stream.write(encodeGrpcMessage(Uint8Array.of(1)));
  stream.write(encodeGrpcMessage(Uint8Array.of(2)));
  await received.promise;
  stream.write(encodeGrpcMessage(Uint8Array.of(9)));
  expect(await trailers).toBe("0");
  expect(echoes).toEqual([1, 2, 9]);
});

test("applies backpressure to a client whose messages are not read", async () => {
  const go = Promise.withResolvers<void>();
  let taken = 0;
  await using acceptor = await open(async (one) => {
    for await (const message of one.messages(100_000)) {
      taken += message.length;
      await go.promise;
    }
    one.end(0, "");
  });
  const { stream, trailers } = await openStream(acceptor.session);
  const message = encodeGrpcMessage(new Uint8Array(65_000));
  const count = 200;
  let sent = 0;
  const finished = Promise.withResolvers<void>();
  const send = (): void => {
    if (sent === count) return finished.resolve();
    stream.write(message, () => {
      sent += 1;
      send();
    });
  };
  send();
  // Ping round trips give the stream time to send whatever flow control allows.
  for (let turn = 0; turn < 5; turn += 1) await new Promise((resolve) => acceptor.session.ping(resolve));
  expect(sent).toBeLessThan(count);
  go.resolve();
  await finished.promise;
  stream.end();
  expect(await trailers).toBe("0");
  expect(taken).toBe(count * 65_000);
});

test("ends a call at its deadline", async () => {
  const gone = Promise.withResolvers<void>();
  await using acceptor = await open(async (one) => {
    one.signal.addEventListener("abort", () => gone.resolve());
    await gone.promise;
    one.end(0, "too late");
  });
  const { trailers } = await openStream(acceptor.session, { "grpc-timeout": "20m" });
  expect(await trailers).toBe("4");
});

test("rejects non-gRPC requests with an HTTP status", async () => {
  await using acceptor = await open(async (one) => one.end(0, ""));
  const statusOf = async (headers: Readonly<Record<string, string>>): Promise<unknown> => {
    const stream = acceptor.session.request({ ":path": "/a.B/C", ...headers });
    const { promise, resolve } = Promise.withResolvers<unknown>();
    stream.on("response", (given) => resolve(given[":status"]));
    stream.resume();
    return promise;
  };
  expect(await statusOf({ ":method": "GET" })).toBe(405);
  expect(await statusOf({ ":method": "POST", "content-type": "text/html" })).toBe(415);
});

test("closes a silent connection, even before the preface", async () => {
  const keepalive = { intervalMs: 20, timeoutMs: 20 };
  const sessions = openGrpcSessions(() => Promise.resolve(), silentLog, { streamsMax: 1, keepalive });
  const server = createServer((socket) => sessions.accept(socket));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const silent = connectTcp(port, "127.0.0.1");
  silent.on("error", () => undefined).resume();
  await new Promise((resolve) => silent.on("close", resolve));
  expect(silent.destroyed).toBe(true);
  server.close();
});

test("rejects a client at its connection limit until it closes one", async () => {
  const sessions = openGrpcSessions(() => Promise.resolve(), silentLog, { streamsMax: 1 });
  let away = 0;
  const listener = await listenGrpc(
    { kind: "tcp", host: "127.0.0.1", port: 0 },
    { sessions, clients: new ClientCounts(1), onRejected: () => (away += 1) },
  );
  const closed = (socket: Socket): Promise<unknown> =>
    new Promise((resolve) => socket.once("close", resolve));
  const dial = async (): Promise<Socket> => {
    const socket = connectTcp(listener.port, "127.0.0.1").on("error", () => undefined);
    await new Promise((resolve) => socket.once("connect", resolve));
    return socket.resume();
  };
  const first = await dial();
  await closed(await dial());
  expect(away).toBe(1);
  first.destroy();
  // The listener sees the close slightly later. An accepted connection receives SETTINGS.
  for (let isTaken = false; !isTaken;) {
    const socket = await dial();
    isTaken = await Promise.race([
      closed(socket).then(() => false),
      new Promise<boolean>((resolve) => socket.once("data", () => resolve(true))),
    ]);
    socket.destroy();
  }
  await listener.close();
  sessions.close();
});

test("calls keep their metadata while the client's header table fills and evicts", async () => {
  await using acceptor = await open(async (one) => {
    one.end(0, `${one.metadata("x-consul-token")} ${one.metadata("x-large").length}`);
  });
  for (let turn = 0; turn < 200; turn += 1) {
    const [token, large] = [`token-${turn % 70}`, "Z".repeat(turn % 50 === 49 ? 30_000 : turn % 3)];
    const stream = acceptor.session.request({
      ":method": "POST",
      ":path": "/a.B/C",
      "content-type": "application/grpc",
      "x-consul-token": token,
      "x-large": large,
    });
    const [trailers] = (await once(stream.end().resume(), "trailers")) as [Record<string, string>];
    expect(decodeURIComponent(trailers["grpc-message"] ?? "")).toBe(`${token} ${large.length}`);
  }
});
