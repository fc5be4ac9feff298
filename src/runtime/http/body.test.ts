/** Tests that the memory of a large body is released without a garbage collection. */
import { expect, spyOn, test } from "bun:test";
import { connect } from "node:net";
import type { App } from "../../http/app.ts";
import { until } from "../testing/until.ts";
import { RequestBody } from "./body.ts";
import { listenerFor } from "./testing/listen.ts";

const listenHttp = listenerFor(import.meta.url);
const mib = 1024 * 1024;

/** Counts the buffers that are detached, each of which has 1 MiB. */
const spyOnReleases = () =>
  spyOn(ArrayBuffer.prototype as ArrayBuffer & { transfer(bytes: number): ArrayBuffer }, "transfer");

test("a large body arrives unchanged, and only its copy stays until the response", async () => {
  using releases = spyOnReleases();
  const sent = Buffer.alloc(5 * mib + 7, "abcdefg");
  const body = new RequestBody({ kind: "length", bytes: sent.length }, () => undefined);
  const reading = body.read(sent.length);
  for (let at = 0; at < sent.length; at += 300_001) body.push(sent.subarray(at, at + 300_001));
  expect(sent.equals(await reading)).toBe(true);
  expect(releases).toHaveBeenCalledTimes(4);
  body.release();
  expect(body.peek(sent.length)).toHaveLength(0);
});

test.each(["is refused", "breaks off"])("an upload that %s releases its memory", async (end) => {
  using releases = spyOnReleases();
  const arrived = Promise.withResolvers<void>();
  const app: App = async (request) => {
    const reading = request.body(80 * mib, (bytes) => bytes > 5.5 * mib && arrived.resolve());
    await Promise.race([reading.catch(() => undefined), ...(end === "is refused" ? [arrived.promise] : [])]);
    return { status: 429, headers: {}, body: "" };
  };
  const listener = await listenHttp(app, { kind: "tcp", host: "127.0.0.1", port: 0 }, {});
  const socket = connect({ host: "127.0.0.1", port: listener.port, allowHalfOpen: true });
  try {
    socket.on("error", () => undefined);
    socket.write(`PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: ${70 * mib}\r\n\r\n`);
    socket.write(Buffer.alloc(6 * mib));
    await arrived.promise;
    if (end === "breaks off") socket.destroy();
    await until("the blocks are released", () => releases.mock.calls.length >= 4);
    expect(releases).toHaveBeenLastCalledWith(0);
  } finally {
    socket.destroy();
    await listener.close();
  }
});
