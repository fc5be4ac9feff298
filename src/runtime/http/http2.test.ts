import { afterEach, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect, constants } from "node:http2";
import { connect as connectTls } from "node:tls";
import { gunzipSync } from "node:zlib";
import type { App } from "../../http/app.ts";
import type { HttpBody } from "../../http/types.ts";
import { messageOf } from "../../lib/errors.ts";
import { testCertificates } from "../testing/certificates.ts";
import { until } from "../testing/until.ts";
import type { ListenerTls } from "../tls/listener-tls.ts";
import { streamsMax } from "./http2/server.ts";
import type { ListenOptions } from "./listener.ts";
import { endStream, frame, preface, requestFrame, sendHttp2, uint32 } from "./testing/http2.ts";
import { listenerFor } from "./testing/listen.ts";

const listenHttp = listenerFor(import.meta.url);
const { authority, leaf } = testCertificates(["127.0.0.1"]);
const certificate = {
  cert: leaf.cert,
  key: leaf.key,
  verifies: false,
  handshakeTimeout: 60_000,
} as ListenerTls;
const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

async function serve(app: App, options: ListenOptions = {}) {
  const refusals: string[] = [];
  const listener = await listenHttp(
    app,
    { kind: "tcp", host: "127.0.0.1", port: 0 },
    {
      tls: { tls: async () => certificate, refused: () => undefined },
      refused: (reason) => refusals.push(reason),
      ...options,
    },
  );
  cleanups.push(() => listener.close());
  const open = () => {
    const session = connect(`https://127.0.0.1:${listener.port}`, {
      ca: authority.cert,
      maxSessionMemory: 500,
    });
    cleanups.push(() => session.destroy());
    return session.on("error", () => undefined);
  };
  const openSocket = async (ALPNProtocols = ["h2", "http/1.1"]) => {
    const socket = connectTls({ host: "127.0.0.1", port: listener.port, ca: authority.cert, ALPNProtocols });
    cleanups.push(() => socket.destroy());
    await once(socket, "secureConnect");
    return socket.on("error", () => undefined).resume();
  };
  return { listener, refusals, open, openSocket };
}

const ok = (body: HttpBody, headers = {}) => ({ status: 200, headers, body });
const echo: App = (request) =>
  request.body(4_000_000).then(ok, (error) => ({ status: 400, headers: {}, body: messageOf(error) }));
const cancel = (id: number) => frame("reset", uint32(constants.NGHTTP2_CANCEL), { id });

/** Blocks each request for `/wait` until it is aborted. */
function blockingApp() {
  const waiting = new Set<string>();
  const app: App = async ({ path, search, signal }) => {
    if (path !== "/wait" || signal.aborted) return ok("done");
    waiting.add(search);
    await once(signal, "abort");
    waiting.delete(search);
    return ok("aborted");
  };
  return { app, waiting };
}

test.each([
  [true, "h2,http/1.1", "h2"],
  [true, "http/1.1", "http/1.1"],
  [false, "h2,http/1.1", "http/1.1"],
])("offersHttp2 = %p: a client that offers %s gets %s", async (offersHttp2, offered, chosen) => {
  const { openSocket } = await serve(echo, { offersHttp2 });
  expect((await openSocket(offered.split(","))).alpnProtocol).toBe(chosen);
});

test("passes the raw path, the first of repeated headers and the client's address", async () => {
  const { open } = await serve((request) =>
    ok(
      [
        request.path,
        request.search,
        request.header("x-a"),
        request.header("host"),
        request.remoteAddress,
      ].join(),
    ),
  );
  const { body } = await sendHttp2(open(), "/a/..//%2F?x=1", {
    headers: { "x-a": ["1", "2"], ":authority": "h" },
  });
  expect(String(body)).toBe("/a/..//%2F,x=1,1,h,127.0.0.1");
});

test("sends any configured header in a form that HTTP/2 allows", async () => {
  const given = { Connection: "close", "a b": "c", "X-A": " é→\r\nb", Vary: "Origin", "Content-Length": "9" };
  const { headers } = await sendHttp2((await serve(() => ok("a", given))).open(), "/");
  expect(Object.keys(headers).toSorted()).toEqual([":status", "content-length", "date", "vary", "x-a"]);
  expect(Buffer.from(String(headers["x-a"]), "latin1").toString()).toBe("é→  b");
  expect(headers).toMatchObject({ vary: "Origin, Accept-Encoding", "content-length": "1" });
});

test.each([0, 5, 3_000_000])(
  "carries %d bytes in both directions, with and without a length",
  async (size) => {
    const session = (await serve(echo)).open();
    const body = randomBytes(size);
    for (const headers of [{}, { "content-length": size }]) {
      expect((await sendHttp2(session, "/", { body, headers })).body.equals(body)).toBe(true);
    }
  },
);

test("compresses small, large and streamed bodies, and omits them for HEAD", async () => {
  async function* parts(text: string) {
    yield* [text.slice(0, 7), "", text.slice(7)];
  }
  const { open } = await serve(({ path, search }) => {
    const text = "x".repeat(Number(search));
    return ok(path === "/parts" ? parts(text) : text, { "Content-Type": "application/json" });
  });
  const session = open();
  for (const path of ["/?2000", "/?2000000", "/parts?300000"]) {
    const { body, headers } = await sendHttp2(session, path, { headers: { "accept-encoding": "gzip" } });
    expect([headers["content-encoding"], gunzipSync(body).length]).toEqual([
      "gzip",
      Number(path.split("?")[1]),
    ]);
    expect((await sendHttp2(session, path, { headers: { ":method": "HEAD" } })).body).toHaveLength(0);
  }
});

test("sends 100 Continue when the handler reads the body", async () => {
  const stream = (await serve(echo)).open().request({ ":method": "PUT", expect: "100-continue" });
  await once(stream, "continue");
  expect(String(await once(stream.end("late"), "data"))).toBe("late");
});

test("refuses a large head or body, and keeps the connection", async () => {
  const { open, refusals } = await serve(echo, { headerBytesMax: 500 });
  const session = open();
  expect((await sendHttp2(session, `/${"a".repeat(500)}`)).status).toBe(431);
  expect((await sendHttp2(session, "/", { body: Buffer.alloc(9_000_000) })).status).toBe(400);
  expect((await sendHttp2(session, "/")).status).toBe(200);
  await until("the refusal", () => refusals.join() === "head");
});

test("serves requests without an authority, as HAProxy's checks send them", async () => {
  const hosts: (string | undefined)[] = [];
  const { openSocket } = await serve((request) => {
    hosts.push(request.header("host"));
    return ok("up");
  });
  const socket = await openSocket();
  const bare = { ":authority": undefined };
  const requests = [bare, bare, { ...bare, host: "named" }, {}];
  socket.write(
    Buffer.concat([preface(), ...requests.map((one, at) => requestFrame(2 * at + 1, "GET /", one))]),
  );
  await until("the requests", () => hosts.length === requests.length);
  expect(hosts).toEqual(["invalid", "invalid", "named", "agent"]);
});

const declared = { "content-length": "3" };
test.each<[string, Record<string, string>]>([
  ["cancel", {}],
  ["reset without an error", {}],
  ["close", {}],
  ["half-close", {}],
  ["cancel", declared],
  ["surplus", declared],
])("an upload that ends in a %s is not delivered, with the headers %j", async (how, headers) => {
  const outcomes: Promise<string>[] = [];
  const { openSocket } = await serve((request) => {
    const outcome = request.body(100).then(() => "delivered", messageOf);
    outcomes.push(outcome);
    return outcome.then(ok);
  });
  const socket = await openSocket();
  socket.write(
    Buffer.concat([
      preface(),
      requestFrame(1, "PUT /", headers),
      frame("data", Buffer.from("par"), { id: 1 }),
    ]),
  );
  await until("the request", () => outcomes.length === 1);
  if (how === "close") socket.destroy();
  else if (how === "half-close") socket.end();
  else if (how === "surplus") socket.write(frame("data", Buffer.from("t"), { id: 1, flags: endStream }));
  else socket.write(how === "cancel" ? cancel(1) : frame("reset", uint32(0), { id: 1 }));
  expect(await outcomes[0]).toBe("unexpected EOF");
});

test("a response whose source fails does not pass as complete", async () => {
  async function* failing() {
    yield "first";
    throw new Error("broken");
  }
  const session = (await serve(() => ok(failing()))).open();
  expect(await sendHttp2(session, "/").catch(messageOf)).toContain("INTERNAL_ERROR");
});

test("a cancelled stream ends its own request, and a closed connection all of them", async () => {
  const { app, waiting } = blockingApp();
  const socket = await (await serve(app)).openSocket();
  socket.write(Buffer.concat([preface(), ...[1, 3, 5].map((id) => requestFrame(id, `GET /wait?${id}`))]));
  await until("three requests", () => waiting.size === 3);
  socket.write(cancel(3));
  await until("one is aborted", () => [...waiting].join() === "1,5");
  socket.destroy();
  await until("all are aborted", () => waiting.size === 0);
});

test("a cancelled stream ends the source of its response", async () => {
  let hasEnded = false;
  async function* endless() {
    try {
      for (;;) yield "x".repeat(50_000);
    } finally {
      hasEnded = true;
    }
  }
  const stream = (await serve(() => ok(endless()))).open().request();
  await once(stream, "readable");
  stream.close(constants.NGHTTP2_CANCEL);
  await until("the source has ended", () => hasEnded);
});

test("a client may fill its streams and cancel them all, but not reset without end", async () => {
  const { app, waiting } = blockingApp();
  const { openSocket, refusals } = await serve(app);
  const socket = await openSocket();
  let lastId = -1;
  const nextIds = (length: number) => Array.from({ length }, () => (lastId += 2));
  const request = (id: number) => requestFrame(id, `GET /wait?${id}`);
  socket.write(preface());
  for (let round = 0; round < 2; round += 1) {
    const ids = nextIds(streamsMax);
    socket.write(Buffer.concat(ids.map(request)));
    await until("all block", () => waiting.size === streamsMax);
    socket.write(Buffer.concat(ids.map(cancel)));
    await until("all are aborted", () => waiting.size === 0);
  }
  expect(refusals).toEqual([]);
  await until("the connection closes", () => {
    socket.write(Buffer.concat(nextIds(1_000).flatMap((id) => [request(id), cancel(id)])));
    return socket.destroyed;
  });
  await until("the refusal", () => refusals.join() === "resets");
});

test("responses beyond the budget all arrive, and delay no small one", async () => {
  const large = Buffer.alloc(4_000_000);
  let count = 0;
  const { open, refusals } = await serve(({ path }) => {
    count += 1;
    return ok(path === "/large" ? large : "small");
  });
  const session = open();
  session.on("connect", () => session.setLocalWindowSize(2 ** 30));
  const unread = Array.from({ length: 12 }, () => session.request({ ":path": "/large" }).pause());
  expect(String((await sendHttp2(session, "/")).body)).toBe("small");
  const sizes = await Promise.all(unread.map(async (stream) => Buffer.concat(await stream.toArray()).length));
  expect(new Set(sizes)).toEqual(new Set([large.length]));
  expect({ count, refusals }).toEqual({ count: 13 + 4, refusals: [] });
});

test.each([
  ["index=7", "index=7&wait=1ms"],
  ["wait=9m&hash=a&await", "hash=a&await&wait=1ms"],
  ["recurse", "recurse"],
])("a postponed read of ?%s runs again as ?%s", async (query, repeated) => {
  const large = Buffer.alloc(8_000_000);
  const queries: string[] = [];
  const { open } = await serve(({ search }) => {
    queries.push(search);
    return ok(large);
  });
  const session = open();
  const streams = Array.from({ length: 5 }, () =>
    session
      .request({ ":path": `/?${query}` })
      .on("error", () => undefined)
      .pause(),
  );
  await sendHttp2(session, "/", { headers: { ":method": "HEAD" } });
  streams[0]?.close(constants.NGHTTP2_CANCEL);
  await until("the second run", () => queries.length === 7);
  expect(queries.at(-1)).toBe(repeated);
});

test("an unread response or a slow upload ends only its stream", async () => {
  const app: App = (request) => (request.path === "/large" ? ok(Buffer.alloc(4_000_000)) : echo(request));
  const { open, refusals } = await serve(app, {
    unreadMs: 300,
    sweepMs: 50,
    readTimeouts: { idleMs: 600_000 },
  });
  const session = open();
  session
    .request({ ":path": "/large" })
    .on("error", () => undefined)
    .pause();
  const [headers] = await once(session.request({ ":method": "PUT" }), "response");
  expect(headers[":status"]).toBe(400);
  await until("both refusals", () => refusals.includes("unread") && refusals.includes("slow_body"));
  expect((await sendHttp2(session, "/")).status).toBe(200);
});

test("closes an idle connection, but not one with a blocking query", async () => {
  const { app, waiting } = blockingApp();
  const { open } = await serve(app, { sweepMs: 20, readTimeouts: { idleMs: 100, readHeaderMs: 600_000 } });
  const busy = open();
  busy.request({ ":path": "/wait" }).on("error", () => undefined);
  await until("the query blocks", () => waiting.size === 1);
  const idle = open();
  await sendHttp2(idle, "/");
  await until("the idle connection closes", () => idle.destroyed);
  expect([busy.closed, waiting.size]).toEqual([false, 1]);
});

test("closing the listener sends GOAWAY and ends blocking queries", async () => {
  const { app, waiting } = blockingApp();
  const { open, listener } = await serve(app);
  const session = open();
  session.request({ ":path": "/wait" }).on("error", () => undefined);
  await until("the query blocks", () => waiting.size === 1);
  await Promise.all([once(session, "goaway"), listener.close()]);
  await until("the query ends", () => waiting.size === 0);
});

test("uploads that wait for their handler block no other, and are safe to repeat beyond the budget", async () => {
  const admission = Promise.withResolvers<void>();
  const { open, refusals } = await serve(async (request) => {
    if (request.path === "/wait") await admission.promise;
    return request.body(4_000_000).then(
      ({ length }) => ok(String(length)),
      () => ok("unread"),
    );
  });
  const session = open();
  const send = (path: string, bytes: number) =>
    sendHttp2(session, path, { body: new Uint8Array(bytes) }).then(({ body }) => String(body), messageOf);
  const paused = send("/wait", 3_000_000);
  expect(await send("/", 4_000_000)).toBe("4000000");
  const waiting = Array.from({ length: 70 }, () => send("/wait", 1_000_000));
  await until("a full budget", () => refusals.includes("buffers"));
  admission.resolve();
  await paused;
  const failures = (await Promise.all(waiting)).filter((outcome) => outcome !== "1000000");
  expect([...new Set(failures)]).toEqual([expect.stringContaining("REFUSED_STREAM")]);
});

test("connections share a budget for held headers, and the largest holder makes room", async () => {
  const { app, waiting } = blockingApp();
  const { open, refusals } = await serve(app);
  const sessions = [open(), open()];
  const headers = { "x-large": "~".repeat(60_000) };

  for (let count = 0; count < 1_240;) {
    for (const end = count + 40; count < end; count += 1) {
      sessions[count % 2]?.request({ ":path": `/wait?${count}`, ...headers }).on("error", () => undefined);
    }
    await until("each blocks or is reset", () => waiting.size + refusals.length === count);
  }
  expect(waiting.size).toBeWithin(1_190, 1_200);

  expect(String((await sendHttp2(open(), "/", { headers })).body)).toBe("done");
  for (const session of sessions) expect(String((await sendHttp2(session, "/")).body)).toBe("done");
}, 30_000);
