import { afterEach, expect, test } from "bun:test";
import { connect } from "node:net";
import type { App } from "../../http/app.ts";
import { RequestJob } from "../../http/scheduling/request-job.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";
import { until } from "../testing/until.ts";
import { listenerFor } from "./testing/listen.ts";
import { defaultScheduling } from "../../http/scheduling/route-scheduling.ts";
import { OpenWrites } from "../../http/scheduling/open-writes.ts";

const listenHttp = listenerFor(import.meta.url);
const mebibyte = 1024 * 1024;
const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

/** Asks for more than the kernel buffers, in `count` replies, and reads nothing. */
async function leaveUnread(count: number) {
  const slicer = untimedSlicer();
  const body = new Uint8Array((32 * mebibyte) / count);
  const served = { count: 0 };
  const app: App = (request) => {
    const running = new RequestJob(slicer, request, {
      writes: new OpenWrites(undefined, () => Infinity),
      scheduling: defaultScheduling,
    });
    void running.job.reserve();
    served.count += 1;
    return running.finish({ status: 200, headers: {}, body });
  };
  const listener = await listenHttp(app, { kind: "tcp", host: "127.0.0.1", port: 0 });
  const socket = connect(listener.port, "127.0.0.1").pause();
  cleanups.push(
    () => listener.close(),
    () => socket.destroy(),
  );
  socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n".repeat(count));
  await until("a held reply", () => slicer.claimCount === 1);
  return { slicer, socket, served };
}

test.each([1, 32])("a reply holds its room until the socket has taken it (%d pipelined)", async (count) => {
  const { slicer, socket, served } = await leaveUnread(count);
  socket.resume();
  await until("free room", () => served.count === count && slicer.claimCount === 0);
  expect(socket.destroyed).toBe(false);
});

test("an unread reply frees its room when the client leaves", async () => {
  const { slicer, socket, served } = await leaveUnread(1);
  socket.destroy();
  await until("free room", () => slicer.claimCount === 0);
  expect(served.count).toBe(1);
});
