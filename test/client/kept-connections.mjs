/** Checks the client's connections against servers in this process. Prints "ok", and must then exit by itself. */
import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { createServer } from "node:http";
import https, { createServer as createSecureServer } from "node:https";
import { createServer as createRawServer } from "node:net";
import timers from "node:timers";
import { createGzip, gzipSync } from "node:zlib";

const { bundle, pair } = JSON.parse(process.argv[2]);
const stockFetch = globalThis.fetch;
const mocked = async () => Response.json(["mocked"]);
globalThis.fetch = mocked;
// Fake timers may precede the import.
const { setImmediate } = timers;
timers.setImmediate = () => undefined;
const { Consul } = await import(bundle);
timers.setImmediate = setImmediate;

const json = { "Content-Type": "application/json", "X-Consul-Index": "1" };
const gzipped = { ...json, "Content-Encoding": "gzip" };
const large = ["x".repeat(2_000_000)];
const sockets = new Set();
let streamClosed = Promise.resolve();

function handle({ url, method, headers, socket }, response) {
  sockets.add(socket);
  if (url.includes("/moved")) response.writeHead(307, { Location: "/v1/kv/gzip" }).end();
  else if (url.includes("/gzip")) response.writeHead(200, gzipped).end(gzipSync(JSON.stringify(large)));
  else if (url.includes("/corrupt")) response.writeHead(200, gzipped).end("not gzip");
  else if (url.includes("/large")) response.writeHead(200, json).end(JSON.stringify(large));
  else if (url.includes("/monitor")) {
    streamClosed = new Promise((resolve) => socket.on("close", resolve));
    const gzip = createGzip();
    gzip.pipe(response.writeHead(200, gzipped));
    gzip.write("line");
    gzip.flush();
  } else {
    const sender = headers["user-agent"] === "proconsul-client" ? "direct" : "fetch";
    response.writeHead(200, json).end(JSON.stringify(method === "GET" ? [sender] : true));
  }
}

async function listen(server) {
  server.on("connection", (socket) => socket.unref());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server.unref().address().port;
}

const address = `http://127.0.0.1:${await listen(createServer(handle))}`;
const consul = new Consul({ address, retries: 0 });
const expectSender = async (sender, client = consul) => assert.deepEqual(await client.kv.keys(), [sender]);

// A patch applies whether it precedes the import or follows the first request.
await expectSender("mocked");
for (const patch of [mocked, mocked.bind(null), new Proxy(stockFetch, { apply: mocked })]) {
  globalThis.fetch = stockFetch;
  await expectSender("direct");
  globalThis.fetch = patch;
  await expectSender("mocked");
}
globalThis.fetch = stockFetch;

// Clients share connections. A stall of this process may retire some.
for (let count = 0; count < 100; count += 1) await new Consul(address).kv.put("a", "1");
assert.ok(sockets.size < 5);

for (const prefix of ["large", "moved"]) assert.deepEqual(await consul.kv.keys(prefix), large);
await assert.rejects(consul.kv.keys("corrupt"), { code: "NETWORK_ERROR" });
await assert.rejects(consul.kv.keys("", { token: "a\r\nb: c" }), /Invalid character/u);
const chunks = (await consul.open("GET", "/v1/agent/monitor", {})).body[Symbol.asyncIterator]();
assert.equal(new TextDecoder().decode((await chunks.next()).value), "line");
const keepRunning = setInterval(() => undefined, 1_000);
await chunks.return();
await streamClosed;
clearInterval(keepRunning);

// The caller has set NODE_EXTRA_CA_CERTS.
const secure = createSecureServer(pair, handle);
await expectSender("direct", new Consul(`https://localhost:${await listen(secure)}`));

// With TLS settings, mocks and tracers get the requests through `https.request`.
const withTls = new Consul({ address: `https://localhost:${secure.address().port}`, tls: {} });
await expectSender("direct", withTls);
const { request } = https;
const intercepted = [];
https.request = new Proxy(request, {
  apply: (_, self, args) => (intercepted.push(args[1].method), request.apply(self, args)),
});
assert.deepEqual(await withTls.kv.keys("large"), large);
await withTls.kv.put("a", "1");
assert.deepEqual(intercepted, ["GET", "PUT"]);
https.request = request;
await expectSender("direct", withTls);
await withTls.close();
secure.closeAllConnections();

// A write whose reused connection breaks fails, and arrives once.
for (const drop of ["resetAndDestroy", "destroy"]) {
  let [lostCount, reusedCount, latest] = [0, 0, undefined];
  const server = createRawServer((socket) => {
    latest = socket.on("error", () => undefined);
    socket.on("data", (bytes) => {
      if (!bytes.includes("/lost"))
        return void socket.write("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ntrue");
      lostCount += 1;
      if (socket.bytesWritten > 0) reusedCount += 1;
      socket[drop]();
    });
  });
  const { kv } = new Consul(`127.0.0.1:${await listen(server)}`);
  for (const write of [() => kv.put("lost", ""), () => kv.delete("lost")]) {
    await kv.put("a", "");
    await assert.rejects(write(), { code: "ECONNRESET" });
  }
  assert.equal(lostCount, 2);
  assert.ok(reusedCount > 0);
  // The event loop has not yet reported this close when the write begins.
  await kv.put("a", "");
  latest[drop]();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
  await kv.put("a", "");
}

if ("Bun" in globalThis) {
  const proxy = createServer((_, response) => response.writeHead(200, json).end('["proxy"]'));
  process.env.HTTP_PROXY = `http://127.0.0.1:${await listen(proxy)}`;
  await expectSender("proxy");
} else {
  const key = Symbol.for("undici.globalDispatcher.1");
  const latestKey = Symbol.for("undici.globalDispatcher.2");
  const stock = globalThis[latestKey] ?? globalThis[key];
  const wrapper = { dispatch: (...args) => stock.dispatch(...args) };
  for (const dispatcher of [new stock.constructor({ connect: { timeout: 60_000 } }), wrapper]) {
    globalThis[key] = dispatcher;
    await expectSender("fetch");
  }
  // Node 26 has this layout.
  globalThis[latestKey] = stock;
  globalThis[key] = new (class Dispatcher1Wrapper {
    dispatch = wrapper.dispatch;
  })();
  await expectSender("direct");
  const tracer = () => undefined;
  subscribe("undici:request:create", tracer);
  await expectSender("fetch");
  unsubscribe("undici:request:create", tracer);
}
console.log("ok");
