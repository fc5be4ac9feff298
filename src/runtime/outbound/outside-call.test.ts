import { afterEach, expect, test } from "bun:test";
import { createServer as createHttp, type RequestListener } from "node:http";
import { createSecureServer, type ServerHttp2Stream } from "node:http2";
import { createServer, type AddressInfo, type Server } from "node:net";
import { gzipSync } from "node:zlib";
import { pause } from "../../lib/async/pause.ts";
import { withRetries } from "../../lib/http-retry.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { systemCheckIo } from "../checks/io.ts";
import { systemClock } from "../clock.ts";
import { testCertificates } from "../testing/certificates.ts";
import { callOutside, transferOutside } from "./outside-call.ts";

const { leaf } = testCertificates(["127.0.0.1"]);
const limits = { tls: {}, env: {}, timeoutMs: 10_000, responseBytesMax: 1_000 };
const get = (url: string, headers = {}) => ({ method: "GET", url, headers, body: "", tlsSkipVerify: true });

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

async function listen(server: Server, scheme = "http"): Promise<string> {
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const serve = (respond: RequestListener): Promise<string> => listen(createHttp(respond));
const serveGzipped = (text: string): Promise<string> =>
  serve((_request, response) => response.writeHead(200, { "Content-Encoding": "gzip" }).end(gzipSync(text)));

function serveHttp2(respond: (stream: ServerHttp2Stream) => void): Promise<string> {
  const server = createSecureServer(leaf).on("stream", (stream: ServerHttp2Stream) => {
    respond(stream.on("error", () => undefined));
  });
  return listen(server, "https");
}

function serveBytes(reply: string, scheme?: string): Promise<string> {
  return listen(
    createServer((socket) => socket.on("error", () => undefined).once("data", () => socket.end(reply))),
    scheme,
  );
}

test("sends one User-Agent: the caller's, or the default", async () => {
  const url = await serve(({ rawHeaders }, response) =>
    response.end(rawHeaders.filter((_value, at) => /^user-agent$/iu.test(rawHeaders[at - 1] ?? "")).join()),
  );

  expect((await callOutside(get(url), limits)).body).toBe("proconsul");
  expect((await callOutside(get(url, { "user-agent": "signed" }), limits)).body).toBe("signed");
});

test("sends a User-Agent with CONNECT", async () => {
  let head = "";
  const proxy = await listen(
    createServer((socket) =>
      socket.once("data", (bytes) => {
        head = String(bytes);
        socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
      }),
    ),
  );

  expect(await rejection(callOutside(get("https://id.test"), { ...limits, proxy }))).toThrow("Forbidden");
  expect(head).toMatch(/^CONNECT id\.test:443 .*\r\nUser-Agent: proconsul\r\n/su);
});

test("decompresses a text that comes gzipped, but not a stored object", async () => {
  const url = await serveGzipped('{"keys":[]}');

  expect((await callOutside(get(url), limits)).body).toBe('{"keys":[]}');
  expect((await transferOutside(get(url), limits)).body).toEqual(gzipSync('{"keys":[]}'));
});

test("refuses a gzipped text that is cut short", async () => {
  const cut = gzipSync("a secret key").subarray(0, -10);
  const url = await serve((_request, response) =>
    response.writeHead(200, { "Content-Encoding": "gzip" }).end(cut),
  );

  expect(await rejection(callOutside(get(url), limits))).toThrow("unexpected end of file");
});

test("limits the size after decompression", async () => {
  const url = await serveGzipped("a".repeat(100_000));
  expect(await rejection(callOutside(get(url), limits))).toThrow("the response is too large");
});

test("a download has an HTTP/2 window of 4 MiB, and a check the default", async () => {
  const body = Buffer.alloc(9 * 1024 * 1024, "a");
  const windows: unknown[] = [];
  const url = await serveHttp2((stream) => {
    const { remoteSettings, state } = stream.session ?? {};
    windows.push([remoteSettings?.initialWindowSize, state?.remoteWindowSize]);
    stream.respond({ ":status": 200 });
    stream.end(windows.length === 1 ? body : "");
  });

  const download = await transferOutside(get(url), { ...limits, responseBytesMax: body.length });
  const probe = {
    ...get(url),
    timeoutMs: 10_000,
    followRedirects: true,
    outputBytesMax: 9,
    tlsServerName: "",
  };
  await systemCheckIo({ env: {} }).http(probe, new AbortController().signal);

  expect(download.body.equals(body)).toBe(true);
  expect(windows).toEqual([
    [4 * 1024 * 1024, 4 * 1024 * 1024],
    [65_535, 65_535],
  ]);
});

async function closedPort(): Promise<string> {
  const url = await listen(createServer());
  await new Promise((resolve) => servers.pop()?.close(resolve));
  return url;
}

test.each<[string, number, () => Promise<string>]>([
  ["a refusal", 2, closedPort],
  ["a close before the response", 2, () => serveBytes("")],
  ["a close in the handshake", 2, () => serveBytes("", "https")],
  ["a close in the body", 2, () => serveBytes("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nab")],
  ["a reset", 2, () => listen(createServer((socket) => socket.once("data", () => socket.resetAndDestroy())))],
  ["a close of HTTP/2", 2, () => serveHttp2((stream) => stream.session?.destroy())],
  ["a reset of the stream", 2, () => serveHttp2((stream) => stream.close(2))],
  ["a malformed response", 1, () => serveBytes("SSH-2.0\r\n\r\n")],
  ["a response without TLS", 1, () => serveBytes("HTTP/1.1 400 Bad Request\r\n\r\n", "https")],
])("after %s, a policy for broken connections makes %d attempts", async (_name, expected, start) => {
  const url = await start();
  let attempts = 0;
  const send = () => {
    attempts += 1;
    return callOutside(get(url), limits);
  };
  const policy = {
    retriesMax: 1,
    firstMs: 0,
    maxMs: 0,
    retriesBrokenConnection: true,
    isTransient: () => false,
  };

  await rejection(withRetries(send, policy, { clock: systemClock, rng: { below: () => 0 } }));

  expect(attempts).toBe(expected);
});

test("a timeout is no broken connection", async () => {
  const url = await serve(() => undefined);
  const failure = await callOutside(get(url), { ...limits, timeoutMs: 20 }).catch((error: unknown) => error);
  expect(failure).toMatchObject({ message: "the request timed out", errno: "" });
});

test("the timeout excludes a slow lookup", async () => {
  const url = (await serve((_request, response) => response.end("ok"))).replace("127.0.0.1", "slow.test");
  const resolveHost = (): Promise<readonly string[]> => pause(systemClock, 2_500).then(() => ["127.0.0.1"]);
  expect((await callOutside(get(url), { ...limits, timeoutMs: 2_000, resolveHost })).body).toBe("ok");
}, 20_000);
