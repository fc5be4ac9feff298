/** Tests the direct transport's reuse of connections, against scripted responses and a manual clock. */
import { afterEach, expect, spyOn, test } from "bun:test";
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { ConnectionPool } from "../../client/http/direct/connection-pool.ts";
import { DirectTransport } from "../../client/http/direct/direct-transport.ts";
import { encodeRequest } from "../../client/http/direct/request-bytes.ts";
import { readText } from "../../client/http/http-client.ts";
import { must } from "../../lib/assert.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { until } from "../../runtime/testing/until.ts";
import { Consul } from "../consul.ts";
import { addressesOf } from "./addresses.ts";
import { socketsOf } from "./sockets.ts";
import { isStockFetch } from "./stock-fetch.ts";

const cleanups: (() => void)[] = [];
afterEach(() => cleanups.splice(0).forEach((cleanup) => cleanup()));

const ok = "HTTP/1.1 200 OK\r\n";
const sized = "Content-Length: 2\r\n\r\nhi";
const chunked = "Transfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n";
const request = { method: "PUT", target: "/", headers: {}, body: undefined, signal: undefined };
const put = async (transport: DirectTransport): Promise<string> =>
  readText((await transport.send(request)).body);

async function serve(response = ok + sized, verb: "write" | "end" = "write") {
  const accepted: Socket[] = [];
  const server = createServer((socket) => {
    accepted.push(socket);
    cleanups.push(() => void socket.destroy());
    socket.on("data", () => void socket[verb](response)).on("error", () => undefined);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  cleanups.push(() => void server.close());
  const [address] = addressesOf({ address: `127.0.0.1:${(server.address() as AddressInfo).port}` });
  const clock = new ManualClock();
  const pool = new ConnectionPool(clock, 2);
  const open = (settings?: object) =>
    new DirectTransport(pool, socketsOf(must(address, "an address"), settings));
  const untilOpen = (count: number) =>
    until(`${count} connections`, () => accepted.filter((socket) => !socket.destroyed).length === count);
  return { accepted, clock, open, untilOpen };
}

test.each([
  ["a length", ok + sized, 1],
  ["chunks", `${ok}${chunked}\r\n`, 1],
  ["interim responses", `HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 \r\nLink: a\r\n\r\n${ok}${sized}`, 1],
  ["unfinished trailers", ok + chunked, 2],
  ["two framings", `${ok}Content-Length: 2\r\n${chunked}\r\n`, 2],
  ["surplus bytes", ok + sized + ok, 2],
  ["Connection: close", `${ok}Connection: Close\r\n${sized}`, 2],
  ["a short Keep-Alive", `${ok}Keep-Alive: timeout=1\r\n${sized}`, 2],
  ["HTTP/1.0", `HTTP/1.0 200 OK\r\n${sized}`, 2],
])("decides on reuse after a response with %s", async (_, response, connections) => {
  const { open, accepted } = await serve(response);
  expect([await put(open()), await put(open()), accepted.length]).toEqual(["hi", "hi", connections]);
});

test("only a body without framing may end with the connection", async () => {
  expect(await put((await serve(`${ok}\r\nhi`, "end")).open())).toBe("hi");
  expect(await rejection(put((await serve(ok + sized.slice(0, -1), "end")).open()))).toThrow("hang up");
  expect(await rejection(put((await serve("SSH-2.0\r\n")).open()))).toThrow("malformed HTTP");
});

test("retires idle connections, also if no timer ran or only the wall clock moved", async () => {
  const { open, accepted, clock, untilOpen } = await serve();
  await put(open());
  clock.stepWall(3_000);
  await put(open());
  clock.spend(3_000);
  clock.stepWall(-3_000);
  await put(open());
  expect(accepted).toHaveLength(3);
  clock.advance(4_000);
  await untilOpen(0);
  expect(clock.timerCount).toBe(0);
});

test("idle connections stay within the budget, and serve only equal settings", async () => {
  const { open, accepted, untilOpen } = await serve();
  await Promise.all([1, 2, 3, 4].map(() => put(open())));
  await untilOpen(2);
  await put(open({ servername: "other" }));
  expect(accepted).toHaveLength(5);
  await untilOpen(2);
  accepted.at(-1)?.write("HTTP/1.1 408 Timeout\r\n\r\n");
  await untilOpen(1);
});

test("close lets a request finish, and leaves no connection", async () => {
  const { open, untilOpen } = await serve();
  const transport = open();
  await put(transport);
  const pending = put(transport);
  transport.close();
  expect(await pending).toBe("hi");
  await untilOpen(0);
});

test("an abort closes the connection of an unread body", async () => {
  const { open, untilOpen } = await serve(`${ok}\r\nhi`);
  const stop = new AbortController();
  const { body } = await open().send({ ...request, signal: stop.signal });
  stop.abort();
  expect(await rejection(readText(body))).toThrow("aborted");
  await untilOpen(0);
});

test("normalizes and validates the method", () => {
  const encode = (method: string) =>
    encodeRequest({ ...request, method }, undefined, { host: "[::1]:1", acceptsGzip: false });
  expect(new TextDecoder().decode(encode("put"))).toStartWith("PUT / HTTP/1.1\r\nHost: [::1]:1\r\n");
  expect(() => encode("GET / HTTP/1.1\r\n\r\nPUT")).toThrow("Invalid HTTP method");
});

test("a spy on fetch is not bypassed", () => {
  const spy = spyOn(globalThis, "fetch");
  cleanups.push(() => spy.mockRestore());
  expect(isStockFetch()).toBe(false);
});

test.each([1, 2])("a successful call with %d addresses aborts nothing", async (count) => {
  const signals: RequestInit["signal"][] = [];
  const consul = new Consul({
    address: ["127.0.0.1:1", "127.0.0.1:2"].slice(0, count),
    fetch: async (_, { signal }) => (signals.push(signal), Response.json(true)),
  });
  await consul.kv.put("a", "1");
  expect(signals.map((signal) => signal?.aborted)).toEqual([false]);
});
