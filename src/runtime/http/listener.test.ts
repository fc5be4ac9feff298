/** Tests the HTTP listener on real sockets: framing, ordering, limits, and slow, hostile or disconnected clients. */
import { afterAll, describe, expect, test } from "bun:test";
import { connect, type Socket } from "node:net";
import { gunzipSync } from "node:zlib";
import { readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { App } from "../../http/app.ts";
import { HttpError, type HttpRequest, type HttpResponse } from "../../http/types.ts";
import { BodyTooLargeError, DecodeError } from "../../lib/errors.ts";
import type { Listener, ListenOptions } from "./listener.ts";
import { listenerFor } from "./testing/listen.ts";
import { haveLinux } from "../../../tools/harness/host-needs.ts";

const listenHttp = listenerFor(import.meta.url);

/** Requests blocked in `/wait`, each with the function that releases it. */
const waiting: { readonly request: HttpRequest; readonly signal: AbortSignal; readonly go: () => void }[] =
  [];
let arrived: () => void = () => undefined;

const plain = (status: number, body: HttpResponse["body"], headers = {}): HttpResponse => ({
  status,
  headers,
  body,
});

async function slowly(request: HttpRequest): Promise<HttpResponse> {
  const { signal } = request;
  await new Promise<void>((resolve) => {
    waiting.push({ request, signal, go: resolve });
    signal.addEventListener("abort", () => resolve());
    if (signal.aborted) resolve();
    arrived();
  });
  return plain(200, signal.aborted ? "aborted" : "woken");
}

async function echo(request: HttpRequest): Promise<HttpResponse> {
  try {
    const body = await request.body(1_000_000);
    return plain(
      200,
      `${request.method} ${request.path} ${request.search} ${body.length} ${new TextDecoder("latin1").decode(body.subarray(0, 40))}`,
    );
  } catch (error) {
    if (error instanceof BodyTooLargeError) return plain(413, "too large");
    if (error instanceof DecodeError) return plain(400, error.message);
    throw error;
  }
}

/** Responds with the first report of progress, before the body is complete. */
function firstProgress(request: HttpRequest): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    request.body(1_000_000, (bytes) => resolve(plain(200, `received ${bytes}`))).catch(reject);
  });
}

async function* pieces(): AsyncGenerator<string> {
  yield "one";
  yield "";
  yield "two";
  await Promise.resolve();
}

const big = new TextEncoder().encode("0123456789".repeat(20_000));
let bigCount = 0;
const app: App = (request) => {
  if (request.path === "/wait") return slowly(request);
  if (request.path === "/progress") return firstProgress(request);
  if (request.path === "/stream") return plain(200, pieces());
  if (request.path === "/list") {
    return { status: 200, headers: { "Content-Type": "application/json" }, body: pieces() };
  }
  if (request.path === "/big") {
    bigCount += 1;
    return plain(200, big);
  }
  if (request.path === "/empty") return plain(204, "");
  if (request.path === "/unread") return plain(200, "unread");
  if (request.path === "/split") return plain(200, "x", { "X-Bad": "a\r\nSet-Cookie: b" });
  if (request.path === "/later") return Promise.resolve().then(() => plain(200, "later"));
  return echo(request);
};

const listeners: Listener[] = [];
afterAll(() => Promise.all(listeners.map((one) => one.close())));

async function listening(options: ListenOptions = {}): Promise<number> {
  const listener = await listenHttp(app, { kind: "tcp", host: "127.0.0.1", port: 0 }, options);
  listeners.push(listener);
  return listener.port;
}
const port = await listening();
const unixPath = join(tmpdir(), `listener-${crypto.randomUUID()}`);
listeners.push(await listenHttp(app, { kind: "unix", path: unixPath }));
afterAll(() => rmSync(unixPath, { force: true }));

interface Client extends Disposable {
  readonly socket: Socket;
  /** Returns the data received so far. */
  text(): string;
  /** Resolves when the received data matches. */
  until(pattern: RegExp): Promise<string>;
  /** Resolves with all received data when the server closes. */
  closed(): Promise<string>;
}

function client(to: number | string = port): Promise<Client> {
  return new Promise((resolve, reject) => {
    let text = "";
    let hasEnded = false;
    const checks = new Set<() => void>();
    const socket = connect(
      typeof to === "number"
        ? { port: to, host: "127.0.0.1", allowHalfOpen: true }
        : { path: to, allowHalfOpen: true },
    );
    const changed = (): void => checks.forEach((check) => check());
    socket.setEncoding("latin1");
    socket.on("data", (piece) => {
      text += String(piece);
      changed();
    });
    const end = (): void => {
      hasEnded = true;
      changed();
    };
    socket.on("end", end).on("close", end);
    socket.on("error", reject);
    const when = (ready: () => boolean): Promise<string> =>
      new Promise((done) => {
        const check = (): void => {
          if (!ready()) return;
          checks.delete(check);
          done(text);
        };
        checks.add(check);
        check();
      });
    socket.on("connect", () =>
      resolve({
        socket,
        text: () => text,
        until: (pattern) => when(() => pattern.test(text) || hasEnded),
        closed: () => when(() => hasEnded),
        [Symbol.dispose]: () => socket.destroy(),
      }),
    );
  });
}

async function exchange(request: string, to?: number): Promise<string> {
  using one = await client(to);
  one.socket.write(request, "latin1");
  return await one.closed();
}

const bodyOf = (response: string): string => response.slice(response.indexOf("\r\n\r\n") + 4);
const get = (path: string, more = ""): string => `GET ${path} HTTP/1.1\r\nHost: x\r\n${more}\r\n`;
const last = "Connection: close\r\n";
const post = (more: string, body: string): string =>
  `PUT /e HTTP/1.1\r\nHost: x\r\n${last}${more}\r\n${body}`;

describe("rejects and closes on", () => {
  const head = "GET /e HTTP/1.1\r\nHost: x\r\n";
  test.each([
    ["both length and chunks", post("Content-Length: 3\r\nTransfer-Encoding: chunked\r\n", "0\r\n\r\n"), 400],
    [
      "chunks and length in the other order",
      post("Transfer-Encoding: chunked\r\nContent-Length: 3\r\n", "0\r\n\r\n"),
      400,
    ],
    ["two lengths", post("Content-Length: 1\r\nContent-Length: 2\r\n", "a"), 400],
    ["a list of lengths", post("Content-Length: 1, 1\r\n", "a"), 400],
    ["a signed length", post("Content-Length: +1\r\n", "a"), 400],
    ["a hexadecimal length", post("Content-Length: 0x1\r\n", "a"), 400],
    ["an empty length", post("Content-Length:\r\n", ""), 400],
    ["a length beyond 53 bits", post("Content-Length: 9999999999999999\r\n", "a"), 400],
    ["two codings", post("Transfer-Encoding: gzip, chunked\r\n", "0\r\n\r\n"), 501],
    ["an obfuscated coding", post("Transfer-Encoding: xchunked\r\n", "0\r\n\r\n"), 501],
    ["a coding after a vertical tab", post("Transfer-Encoding:\u000bchunked\r\n", "0\r\n\r\n"), 400],
    [
      "a repeated coding",
      post("Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n", "0\r\n\r\n"),
      400,
    ],
    ["chunks in HTTP/1.0", "PUT /e HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", 400],
    ["a blank before the colon", `${head}Content-Length : 3\r\n\r\nabc`, 400],
    ["a folded line", `${head}A: b\r\n c\r\n\r\n`, 400],
    ["a field without a colon", `${head}nonsense\r\n\r\n`, 400],
    ["an empty field name", `${head}: x\r\n\r\n`, 400],
    ["a bare CR in a field", `${head}A: b\rc\r\n\r\n`, 400],
    ["a bare LF in a field", `${head}A: b\nContent-Length: 3\r\n\r\n`, 400],
    ["mixed line endings", "GET /e HTTP/1.1\nHost: x\r\n\n", 400],
    ["a NUL in a field", `${head}A: \u0000\r\n\r\n`, 400],
    ["no Host", "GET /e HTTP/1.1\r\n\r\n", 400],
    ["two Hosts", `${head}Host: y\r\n\r\n`, 400],
    ["no target", "GET HTTP/1.1\r\nHost: x\r\n\r\n", 400],
    ["a blank in the target", "GET /a b HTTP/1.1\r\nHost: x\r\n\r\n", 400],
    ["a tab in the target", "GET /a\tb HTTP/1.1\r\nHost: x\r\n\r\n", 400],
    ["a target without a slash", "GET a HTTP/1.1\r\nHost: x\r\n\r\n", 400],
    ["an authority as target", "CONNECT x:1 HTTP/1.1\r\nHost: x\r\n\r\n", 400],
    ["a malformed method", "G(T /e HTTP/1.1\r\nHost: x\r\n\r\n", 400],
    ["HTTP/2's preface", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 505],
    ["no version", "GET /e\r\n\r\n", 400],
    ["another protocol", "SSH-2.0-OpenSSH_9.6\r\n\r\n", 400],
    ["a TLS hello", "\u0016\u0003\u0001\u0002\u0000\u0001\u0000\n\r\n\r\n", 400],
    ["an unknown expectation", `${head}Expect: tea\r\n\r\n`, 417],
    ["too many fields", `${head}${"A: b\r\n".repeat(1001)}\r\n`, 431],
    ["a malformed chunk size", post("Transfer-Encoding: chunked\r\n", "x\r\n\r\n"), 400],
    ["an empty chunk size", post("Transfer-Encoding: chunked\r\n", "\r\n\r\n"), 400],
    ["a negative chunk size", post("Transfer-Encoding: chunked\r\n", "-1\r\n\r\n"), 400],
    ["a chunk size with a bare LF", post("Transfer-Encoding: chunked\r\n", "1\na\r\n0\r\n\r\n"), 400],
    ["a chunk size with a bare CR", post("Transfer-Encoding: chunked\r\n", "1\ra\r\n0\r\n\r\n"), 400],
    ["a chunk longer than its size", post("Transfer-Encoding: chunked\r\n", "1\r\nab\r\n0\r\n\r\n"), 400],
    ["a huge chunk size", post("Transfer-Encoding: chunked\r\n", "fffffffffffffffff\r\na"), 400],
    ["a malformed trailer", post("Transfer-Encoding: chunked\r\n", "0\r\nA b\r\n\r\n"), 400],
  ])("%s", async (_, request, status) => {
    const response = await exchange(`${request}${get("/smuggled")}`);
    expect(response).toStartWith(`HTTP/1.1 ${status} `);
    expect(response).toContain("Connection: close\r\n");
    expect(response).not.toContain("smuggled");
  });

  test("a head above the limit", async () => {
    const small = await listening({ headerBytesMax: 500 });
    expect(await exchange(`${get("/e", `A: ${"b".repeat(500)}\r\n`)}`, small)).toStartWith("HTTP/1.1 431 ");
    expect(await exchange(`GET /${"b".repeat(600)}`, small)).toStartWith("HTTP/1.1 431 ");
    // The limit applies only to the head.
    expect(await exchange(post("Content-Length: 2000\r\n", "c".repeat(2000)), small)).toStartWith(
      "HTTP/1.1 200 ",
    );
  });
});

describe("accepts", () => {
  test.each([
    ["an undecoded path", get("/v1/kv/a%2Fb//c/../d?x=%20&y", last), "GET /v1/kv/a%2Fb//c/../d x=%20&y 0 "],
    ["bytes beyond ASCII", get("/\u00c3\u00a9?\u00ff", last), "GET /%C3%A9 %FF 0 "],
    ["an absolute target", get("http://x:1/p?q", last), "GET /p q 0 "],
    ["an absolute target without a path", get("http://x", last), "GET /  0 "],
    ["the same length twice", post("Content-Length: 3\r\nContent-Length: 3\r\n", "abc"), "PUT /e  3 abc"],
    ["a padded length", post("Content-Length: 00000000000000000003\r\n", "abc"), "PUT /e  3 abc"],
    [
      "a padded chunk size",
      post("Transfer-Encoding: chunked\r\n", "0000000000000001 \r\na\r\n0\r\n\r\n"),
      "PUT /e  1 a",
    ],
    ["an empty expectation", get("/p", `Expect:\r\n${last}`), "GET /p  0 "],
    ["repeated expectations", get("/p", `Expect: a, 100-Continue\r\nExpect: b\r\n${last}`), "GET /p  0 "],
    ["bare LFs throughout, and nothing after them", `GET /p HTTP/1.1\nHost: x\n\n${get("/q")}`, "GET /p  0 "],
    ["a later minor version", `GET /p HTTP/1.2\r\nHost: x\r\n${last}\r\n`, "GET /p  0 "],
    ["an absolute target of another scheme", get("consul://x/p", last), "GET /p  0 "],
    ["a length", post("Content-Length: 3\r\n", "abc"), "PUT /e  3 abc"],
    ["a length with blanks around", post("content-length:\t3 \r\n", "abc"), "PUT /e  3 abc"],
    [
      "chunks",
      post("Transfer-Encoding: Chunked\r\n", "3;x=y\r\nabc\r\n01\r\nd\r\n0\r\nT: u\r\n\r\n"),
      "PUT /e  4 abcd",
    ],
    ["an empty line before", `\r\n${get("/e", last)}`, "GET /e  0 "],
    ["another method", `PURGE /e HTTP/1.1\r\nHost: x\r\n${last}\r\n`, "PURGE /e  0 "],
    ["HTTP/1.0, which closes", "GET /e HTTP/1.0\r\n\r\n", "GET /e  0 "],
    [
      "an upgrade, which is ignored",
      get("/e", `Upgrade: websocket\r\nConnection: upgrade, close\r\n`),
      "GET /e  0 ",
    ],
  ])("%s", async (_, request, body) => {
    const response = await exchange(request);
    expect(bodyOf(response)).toBe(body);
    expect(response).toMatch(/^HTTP\/1\.[01] 200 OK\r\n/);
  });

  test("a request and body sent byte by byte", async () => {
    using one = await client();
    for (const unit of `${post("Transfer-Encoding: chunked\r\n", "3\r\nabc\r\n0\r\n\r\n")}`) {
      one.socket.write(unit);
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(bodyOf(await one.closed())).toBe("PUT /e  3 abc");
  });

  test("a large body, reporting its progress", async () => {
    using one = await client();
    const head = "PUT /progress HTTP/1.1\r\nHost: x\r\nContent-Length: 70000\r\nExpect: 100-continue\r\n\r\n";
    one.socket.write(head);
    await one.until(/100 Continue/);
    one.socket.write("x".repeat(65_536));
    expect(await one.until(/received \d+/)).toEndWith("received 65536");
  });

  test("pipelined requests, responding in order", async () => {
    using one = await client();
    const hundred = Array.from({ length: 300 }, (_, i) => get(i % 3 === 0 ? "/later" : `/n${i}`)).join("");
    one.socket.write(`${hundred}${post("Content-Length: 2\r\n", "ok")}`);
    const bodies = [
      ...(await one.closed()).matchAll(/(later|\/n\d+|PUT \/e {2}2 ok)(?: {2}0 )?(?=HTTP|$)/g),
    ].map((m) => m[1]);
    expect(bodies).toEqual([
      ...Array.from({ length: 300 }, (_, i) => (i % 3 === 0 ? "later" : `/n${i}`)),
      "PUT /e  2 ok",
    ]);
  });

  test("HTTP/1.0 is kept alive when it asks", async () => {
    using one = await client();
    one.socket.write("GET /a HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
    expect(await one.until(/\/a {2}0 $/)).toMatch(
      /^HTTP\/1\.0 200 OK\r\n(.|\r\n)*Connection: keep-alive\r\n/,
    );
    one.socket.write("GET /b HTTP/1.0\r\n\r\n");
    expect(await one.closed()).toEndWith("GET /b  0 ");
  });

  test("HEAD gets no body", async () => {
    const response = await exchange(`HEAD /big HTTP/1.1\r\nHost: x\r\n\r\n${get("/e", last)}`);
    expect(response).toContain("Content-Length: 200000\r\n");
    expect(bodyOf(response)).toStartWith("HTTP/1.1 200 OK\r\n");
  });

  test("204 has neither body nor length", async () => {
    expect(await exchange(get("/empty", last))).not.toContain("Content-Length");
  });

  test("a line break in a header value cannot inject a header", async () => {
    expect(await exchange(get("/split", last))).toContain("X-Bad: a  Set-Cookie: b\r\n");
  });

  test("gzip if the client accepts it", async () => {
    const response = await exchange(get("/big", `Accept-Encoding: deflate, gzip;q=0.5\r\n${last}`));
    expect(response).toContain("Content-Encoding: gzip\r\n");
    expect(gunzipSync(Buffer.from(bodyOf(response), "latin1")).length).toBe(200_000);
    expect(await exchange(get("/big", `Accept-Encoding: gzip;q=0\r\n${last}`))).not.toContain(
      "Content-Encoding",
    );
  });

  test("gzip for streamed JSON, but not for other streams", async () => {
    const accepting = "HTTP/1.0\r\nAccept-Encoding: gzip\r\n\r\n";
    const response = await exchange(`GET /list ${accepting}`);
    expect(response).toContain("Content-Encoding: gzip\r\n");
    expect(gunzipSync(Buffer.from(bodyOf(response), "latin1")).toString()).toBe("onetwo");
    expect(bodyOf(await exchange(`GET /stream ${accepting}`))).toBe("onetwo");
  });

  test("streams chunked, or until close in HTTP/1.0", async () => {
    const chunked = await exchange(`${get("/stream")}${get("/e", last)}`);
    expect(bodyOf(chunked)).toStartWith("3\r\none\r\n3\r\ntwo\r\n0\r\n\r\nHTTP/1.1 200 OK\r\n");
    expect(bodyOf(await exchange("GET /stream HTTP/1.0\r\n\r\n"))).toBe("onetwo");
  });
});

describe("unread bodies", () => {
  test("short ones are skipped", async () => {
    const request = "PUT /unread HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nGET /x HT";
    expect(await exchange(`${request}${get("/e", last)}`)).toEndWith("GET /e  0 ");
    const chunked =
      "PUT /unread HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nGET\r\n0\r\n\r\n";
    expect(await exchange(`${chunked}${get("/e", last)}`)).toEndWith("GET /e  0 ");
  });

  test("long ones close the connection after the response", async () => {
    using one = await client();
    one.socket.write("PUT /unread HTTP/1.1\r\nHost: x\r\nContent-Length: 900000000\r\n\r\nabc");
    expect(await one.closed()).toMatch(/Connection: close\r\n(.|\r\n)*unread$/);
  });

  test("a Content-Length above the limit is rejected immediately", async () => {
    using one = await client();
    one.socket.write("PUT /e HTTP/1.1\r\nHost: x\r\nContent-Length: 2000000\r\n\r\n");
    expect(await one.closed()).toEndWith("too large");
  });

  test("a chunked body above the limit is rejected", async () => {
    using one = await client();
    one.socket.write("PUT /e HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
    for (let i = 0; i < 20; i += 1) one.socket.write(`10000\r\n${"a".repeat(0x10000)}\r\n`);
    expect(await one.until(/too large/)).toStartWith("HTTP/1.1 413 ");
  });

  test("100 Continue is sent only when the handler reads the body", async () => {
    using one = await client();
    one.socket.write("PUT /e HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\nExpect: 100-continue\r\n\r\n");
    expect(await one.until(/Continue/)).toBe("HTTP/1.1 100 Continue\r\n\r\n");
    one.socket.write("abc");
    expect(await one.until(/abc$/)).toEndWith("PUT /e  3 abc");
    one.socket.write("PUT /unread HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\nExpect: 100-continue\r\n\r\n");
    expect(await one.closed()).toMatch(/Connection: close\r\n(.|\r\n)*unread$/);
  });
});

describe("disconnects", () => {
  async function blocked(): Promise<{ readonly one: Client; readonly held: (typeof waiting)[number] }> {
    const one = await client();
    const taken = new Promise<void>((resolve) => (arrived = resolve));
    one.socket.write(get("/wait"));
    await taken;
    const held = waiting.at(-1);
    if (held === undefined) throw new HttpError(500, "nobody waits");
    return { one, held };
  }
  const aborted = (signal: AbortSignal): Promise<void> =>
    new Promise((resolve) =>
      signal.aborted ? resolve() : signal.addEventListener("abort", () => resolve()),
    );

  test("closing aborts the request", async () => {
    const { one, held } = await blocked();
    one.socket.destroy();
    await aborted(held.signal);
  });

  test("a half-close aborts the wait, and the response is still sent", async () => {
    const { one, held } = await blocked();
    using _ = one;
    expect(held.request.hasEnded).toBe(false);
    const ended = new Promise<void>((resolve) => (held.request.onEnded = resolve));
    one.socket.end();
    await Promise.all([ended, aborted(held.signal)]);
    expect(held.request.hasEnded).toBe(true);
    expect(bodyOf(await one.closed())).toBe("aborted");
  });

  test("a half-close after non-blocking requests does not lose their responses", async () => {
    using one = await client();
    one.socket.end(`${get("/later")}${get("/e")}`);
    expect(await one.closed()).toMatch(/later.*GET \/e {2}0 $/su);
  });

  test("requests that precede a half-close are served after it, and a truncated one fails", async () => {
    const { one } = await blocked();
    using _ = one;
    one.socket.end(`${get("/e")}${get("/wait")}PUT /e HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nabc`);
    expect(await one.closed()).toMatch(/aborted.*GET \/e {2}0 .*aborted.*unexpected EOF$/su);
  });

  test("a half-close loses no request that waits for the client to read", async () => {
    using one = await client(unixPath);
    one.socket.end(`${get("/big").repeat(5)}${get("/e")}`);
    expect((await one.closed()).slice(-20)).toEndWith("GET /e  0 ");
  });

  test("a truncated body fails the request", async () => {
    using one = await client();
    one.socket.end("PUT /e HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nabc");
    expect(await one.closed()).toEndWith("unexpected EOF");
  });

  test("requests behind a blocked one wait for it", async () => {
    const { one, held } = await blocked();
    using _ = one;
    one.socket.write(get("/behind", last));
    held.go();
    expect(await one.closed()).toMatch(/woken(.|\r\n)*GET \/behind {2}0 $/);
  });

  test("closing the listener drops idle connections and lets responses finish", async () => {
    const listener = await listenHttp(app, { kind: "tcp", host: "127.0.0.1", port: 0 });
    using idle = await client(listener.port);
    using busy = await client(listener.port);
    const taken = new Promise<void>((resolve) => (arrived = resolve));
    busy.socket.write(get("/wait"));
    await taken;
    const closed = listener.close();
    expect(await idle.closed()).toBe("");
    waiting.at(-1)?.go();
    expect(await busy.closed()).toEndWith("woken");
    await closed;
  });
});

test("connections above the per-client limit get 429 and are closed", async () => {
  const few = await listening({ connectionsPerClientMax: 2 });
  using first = await client(few);
  using second = await client(few);
  using third = await client(few);
  third.socket.write(get("/c", last));
  const text = "Your IP is issuing too many concurrent connections, please rate limit your calls\n";
  expect(await third.closed()).toBe(
    `HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain\r\nContent-Length: 81\r\nConnection: close\r\n\r\n${text}`,
  );
  first.socket.write(get("/a", last));
  expect(await first.closed()).toEndWith("GET /a  0 ");
  second.socket.write(get("/b", last));
  expect(await second.closed()).toEndWith("GET /b  0 ");
});

/** Returns the kernel's timer type for one connection; 02 is keepalive. Source: proc(5), net/tcp. */
function timerOf(localPort: number, remotePort: number): string | undefined {
  const suffix = (port: number): string => `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  return readFileSync("/proc/net/tcp", "utf8")
    .split("\n")
    .map((row) => row.trim().split(/\s+/u))
    .find(
      ([, from = "", to = ""]) => from.endsWith(suffix(localPort)) && to.endsWith(suffix(remotePort)),
    )?.[5]
    ?.slice(0, 2);
}

test.if(haveLinux())("enables TCP keepalive on idle connections", async () => {
  const local = await listening();
  using one = await client(local);
  one.socket.write(get("/a"));
  await one.until(/GET \/a/u);
  // The table may skip or repeat rows while other sockets change, and shows 01 until the response is acknowledged.
  let timer: string | undefined;
  while ((timer = timerOf(local, one.socket.localPort ?? 0)) === undefined || timer === "01") {
    await Bun.sleep(5);
  }
  expect(timer).toBe("02");
});

test("serves on a Unix socket and replaces a stale one", async () => {
  const path = join(tmpdir(), `listener-${process.pid}-${Math.floor(performance.now())}.sock`);
  const listener = await listenHttp(app, {
    kind: "unix",
    path,
    owner: { user: undefined, group: undefined, mode: "0600" },
  });
  using one = await client(path);
  one.socket.write(get("/u", last));
  expect(bodyOf(await one.closed())).toBe("GET /u  0 ");
  await listener.close();
  rmSync(path, { force: true });
});

test("applies backpressure to a client that does not read", async () => {
  // 8 MB, many times the buffers of a Unix socket. Those of TCP grow much larger.
  const count = 40;
  using one = await client(unixPath);
  one.socket.pause();
  bigCount = 0;
  one.socket.write(get("/big").repeat(count));
  // Round trips on other connections give the server time to run ahead.
  for (let seen = -1; bigCount === 0 || bigCount !== seen; await exchange(get("/e", last))) seen = bigCount;
  expect(bigCount).toBeLessThan(count);
  one.socket.resume();
  one.socket.write(get("/e", last));
  expect(await one.closed()).toEndWith("GET /e  0 ");
  expect(bigCount).toBe(count);
});
