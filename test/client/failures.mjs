/** Checks how the bundle judges failures. Usage: RUNTIME failures.mjs SDK_FOLDER [vm] */
import assert from "node:assert/strict";
import { once } from "node:events";
import { openAsBlob, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { constants, createSecureServer } from "node:http2";
import { createRequire } from "node:module";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { runInNewContext } from "node:vm";
import { gzipSync } from "node:zlib";

const [folder, realm] = process.argv.slice(2);
const require = createRequire(import.meta.url);
const bundle = `${folder}/all.cjs`;

/** Like Jest, gives the bundle its own `Error` and `Object`, and the host's web APIs. */
function loadInContext() {
  const own = new Set(runInNewContext("Object.getOwnPropertyNames(globalThis)"));
  const names = Object.getOwnPropertyNames(globalThis).filter((name) => !own.has(name));
  const context = { module: { exports: {} }, require, __filename: bundle };
  for (const name of names) Object.defineProperty(context, name, { get: () => globalThis[name] });
  context.Math = Math;
  runInNewContext(readFileSync(bundle, "utf8"), context);
  return context.module.exports;
}

const { Consul } = realm === "vm" ? loadInContext() : require(bundle);
const other = await import(`${folder}/client.js`);
const json = { "Content-Type": "application/json" };

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server.address().port;
}
const serve = (handler) => listen(createServer(handler));
const clientOf = async (handler) => new Consul(`127.0.0.1:${await serve(handler)}`);

// Discovery starts at the first port.
Math.random = () => 0;

async function discover(ports, options) {
  const Node = { Node: "n", Address: "127.0.0.1" };
  const rows = ports.map((Port) => ({ Node, Service: { ID: `${Port}`, Address: "", Port } }));
  const service = await new Consul({ fetch: async () => Response.json(rows) }).discover("shop", options);
  service.close();
  return service;
}

const healthy = await serve((request, response) =>
  request.resume().on("end", () => response.writeHead(200, json).end("true")),
);
const resetting = await listen(createServer().on("connection", (socket) => socket.destroy()));

const checks = {
  async "an unsent write moves on, and a sent one does not"() {
    assert.equal(
      await new Consul([`https://127.0.0.1:${resetting}`, `127.0.0.1:${healthy}`]).kv.put("a", "1"),
      true,
    );
    const dropping = await serve(({ socket }) => socket.destroy());
    const put = new Consul([`127.0.0.1:${dropping}`, `127.0.0.1:${healthy}`]).kv.put("a", "1");
    await assert.rejects(put, (error) => error.code === "ECONNRESET" && error instanceof other.ConsulError);
  },
  async "instanceof holds across copies, but not for subclasses"() {
    assert.ok(new Consul() instanceof other.Consul);
    assert.ok(!(new Consul() instanceof class extends Consul {}));
  },
  async "a reset of a connection or an HTTP/2 stream moves only a read"() {
    const tls = { ...JSON.parse(process.env.PAIR), allowHTTP1: true };
    const reset = ({ stream, socket }) =>
      stream ? stream.close(constants.NGHTTP2_INTERNAL_ERROR) : socket.destroy();
    const ports = [
      await listen(createSecureServer(tls, reset)),
      await listen(createSecureServer(tls, (_, response) => response.end())),
    ];
    assert.ok((await (await discover(ports, { scheme: "https" })).fetch("/")).ok);
    await assert.rejects((await discover(ports, { scheme: "https" })).fetch("/", { method: "POST" }));
  },
  async "the caller's timeout counts against a frozen instance"() {
    const service = await discover([await serve(() => {}), healthy]);
    for (let count = 0; count < 3; count += 1) {
      await assert.rejects(service.fetch("/", { signal: AbortSignal.timeout(20) }), { name: "TimeoutError" });
      service.pick();
    }
    assert.deepEqual([service.pick().port, service.pick().port], [healthy, healthy]);
  },
  async "the caller's mistakes count against no instance"() {
    const post = (body) => ({ method: "POST", duplex: "half", body });
    async function* failing() {
      yield new Uint8Array(1);
      throw new Error("mine");
    }
    const service = await discover([healthy, await serve(() => {})]);
    for (const init of [
      () => ({ body: "in a GET" }),
      () => ({ headers: { "a b": "c" } }),
      () => post(failing()),
      () => post(Readable.from(failing())),
      () => post(new ReadableStream({ pull: (stream) => stream.error(new Error("mine")) })),
    ]) {
      for (let count = 0; count < 6; count += 1) await assert.rejects(service.fetch("/", init()));
      assert.notEqual(service.pick(), service.pick(), String(init));
    }
  },
  async "a streamed body arrives whole, or not at all"() {
    const echo = (request, response) =>
      request.toArray().then(
        (parts) => response.end(parts.join("")),
        () => {},
      );
    const service = await discover([await serve(echo), await serve(echo)]);
    const post = async (body) => (await service.fetch("/", { method: "POST", duplex: "half", body })).text();
    async function* buffers() {
      yield Uint8Array.of(65).buffer;
    }
    assert.equal(await post(buffers()), "A");
    assert.equal(await post(new Blob(["B"]).stream()), "B");
    const [web, node, path] = [new Blob(["a"]).stream(), Readable.from(["a"]), `${folder}/upload`];
    await web.pipeTo(new WritableStream());
    await node.toArray();
    writeFileSync(path, "a");
    const file = await openAsBlob(path);
    rmSync(path);
    for (const body of "Bun" in globalThis ? [web, file] : [web, file, node]) {
      for (let count = 0; count < 3; count += 1) {
        await assert.rejects(post(body));
        service.pick();
      }
      assert.notEqual(service.pick(), service.pick());
    }
  },
  async "a blob's stream has the headers that fetch gives it"() {
    const port = await serve(({ headers }, response) =>
      response.end(`${headers["content-length"]} ${headers["content-type"]}`),
    );
    const init = () => ({
      method: "POST",
      duplex: "half",
      body: new Blob(["abc"], { type: "a/b" }).stream(),
    });
    const expected = await (await fetch(`http://127.0.0.1:${port}`, init())).text();
    assert.equal(await (await (await discover([port])).fetch("/", init())).text(), expected);
  },
  async "a reset during an upload counts against the instance"() {
    const service = await discover([await serve(({ socket }) => socket.destroy()), healthy]);
    for (let count = 0; count < 3; count += 1) {
      const body = new ReadableStream({ start: (stream) => stream.enqueue(new Uint8Array(1)) });
      await assert.rejects(service.fetch("/", { method: "POST", duplex: "half", body }));
      service.pick();
    }
    assert.deepEqual([service.pick().port, service.pick().port], [healthy, healthy]);
  },
  async "a redirect to another scheme counts against no instance"() {
    const port = await serve((_, response) => response.writeHead(302, { Location: "app://x" }).end());
    const service = await discover([port, healthy]);
    for (let count = 0; count < 4; count += 1) {
      await assert.rejects(service.fetch("/"));
      service.pick();
    }
  },
  async "a denial names an empty token file"() {
    const tokenFile = `${folder}/token`;
    writeFileSync(tokenFile, "\n");
    const { kv } = new Consul({
      tokenFile,
      fetch: async () => new Response("Permission denied", { status: 403 }),
    });
    await assert.rejects(kv.get("a"), ({ message }) => message.endsWith(`token file ${tokenFile} is empty`));
    await assert.rejects(kv.get("a", { token: "own" }), /denied\)$/u);
    writeFileSync(tokenFile, "filled");
    await assert.rejects(kv.get("a"), /denied\)$/u);
  },
  async "a shared signal aborts a body, and keeps no finished request"() {
    if ("Bun" in globalThis) return;
    const caller = new AbortController();
    const init = { signal: caller.signal, tryTimeoutMs: 60_000 };
    const service = await discover([
      await serve(({ url }, response) => (url === "/" ? response.end("a") : response.write("a"))),
    ]);
    const reading = (await service.fetch("/open", init)).text();
    const stock = fetch;
    let sent;
    globalThis.fetch = (url, given) => {
      sent = new WeakRef(given.signal);
      return stock(url, given);
    };
    await service.fetch("/", init).then((response) => response.text());
    globalThis.fetch = stock;
    for (let count = 0; sent.deref() !== undefined; count += 1) {
      assert.ok(count < 50);
      await sleep(100);
      globalThis.gc();
    }
    // Node records the signals of `AbortSignal.any` in a set.
    const recordsOf = (signal) =>
      signal[Reflect.ownKeys(signal).find((key) => String(key).includes("Dependant"))];
    const joined = new AbortController().signal;
    AbortSignal.any([joined]);
    assert.deepEqual([recordsOf(joined).size, recordsOf(caller.signal)], [1, undefined]);
    caller.abort();
    await assert.rejects(reading);
  },
  async "a truncated gzip body fails, and an empty one does not"() {
    const consul = await clientOf(({ url }, response) =>
      response
        .writeHead(200, { "Content-Type": "text/plain", "Content-Encoding": "gzip" })
        .end(url.includes("cut") ? gzipSync("some value").subarray(0, -12) : ""),
    );
    const read = (key) => consul.get("/v1/kv/{key}", { key, raw: true }, { retries: 0 });
    await assert.rejects(read("cut"), { code: "NETWORK_ERROR" });
    assert.equal(await read("empty"), "");
  },
  async "Retry-After delays a retry, or ends a call that cannot wait"() {
    const times = [];
    const delays = ["1", new Date(Date.now() + 3_600_000).toUTCString(), "Sun Nov  6 08:49:37 2994"];
    const consul = await clientOf((_, response) => {
      times.push(performance.now());
      response.writeHead(429, { "Retry-After": delays.shift() ?? "0" }).end();
    });
    await assert.rejects(consul.kv.get("a"), { code: "RATE_LIMITED" });
    assert.ok(times.length === 2 && times[1] - times[0] >= 1_000);
    await assert.rejects(consul.kv.get("a"), { code: "RATE_LIMITED" });
    assert.equal(times.length, 3);
  },
};

for (const [name, check] of Object.entries(checks)) await check().catch((error) => console.log(name, error));
process.exit();
