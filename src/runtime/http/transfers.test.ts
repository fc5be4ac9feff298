/** Streams snapshot archives through real listeners. */
import { afterEach, describe, expect, test } from "bun:test";
import { once } from "node:events";
import { request, type IncomingHttpHeaders } from "node:http";
import { connect } from "node:http2";
import type { Readable, Writable } from "node:stream";
import { snapshotRoutes } from "../../http/operator/snapshot-routes.ts";
import { testApp } from "../../http/testing/app.ts";
import { must } from "../../lib/assert.ts";
import { byteStream, collectBytes, type ByteSource } from "../../lib/bytes/byte-stream.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { archiveBytesMax, transferStallMs, type SnapshotService } from "../../ports/snapshots.ts";
import { noSnapshots, testService } from "../../rpc/testing/kit.ts";
import { testCertificates } from "../testing/certificates.ts";
import { until } from "../testing/until.ts";
import type { ListenerTls } from "../tls/listener-tls.ts";
import { listenerFor } from "./testing/listen.ts";
import { pause } from "../../lib/async/pause.ts";
import { systemClock } from "../clock.ts";

const listenHttp = listenerFor(import.meta.url);
const { authority, leaf } = testCertificates(["127.0.0.1"]);
const certificate = {
  cert: leaf.cert,
  key: leaf.key,
  verifies: false,
  handshakeTimeout: 60_000,
} as ListenerTls;
const bytes = Buffer.alloc(3_000_000, "a pattern of 23 letters");
const path = "/v1/snapshot";

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
}

type Open = (
  port: number,
  method: string,
  headers: Record<string, string>,
) => { readonly output: Writable; readonly reply: Promise<Reply>; readonly hangUp: () => void };

const openHttp1: Open = (port, method, headers) => {
  const { promise: reply, resolve } = Promise.withResolvers<Reply>();
  const output = request({ host: "127.0.0.1", port, method, path, headers, agent: false }, (body) =>
    resolve({ status: body.statusCode ?? 0, headers: body.headers, body: body.on("error", () => undefined) }),
  );
  output.flushHeaders();
  return { output, reply, hangUp: () => void output.destroy() };
};

const openHttp2: Open = (port, method, fields) => {
  const { promise: reply, resolve } = Promise.withResolvers<Reply>();
  const session = connect(`https://127.0.0.1:${port}`, { ca: authority.cert }).on("error", () => undefined);
  const output = session.request({ ":method": method, ":path": path, ...fields });
  output.on("response", (headers) => resolve({ status: Number(headers[":status"]), headers, body: output }));
  return { output, reply, hangUp: () => session.destroy() };
};

async function serve(open: Open, service: Partial<SnapshotService>, unreadMs = 300_000) {
  const clock = new ManualClock();
  const context = { rpc: testService([]), clock, snapshots: { ...noSnapshots, ...service } };
  const app = testApp({
    routes: snapshotRoutes,
    context,
    responseHeaders: { "Content-Type": "application/json" },
  });

  const tls = { tls: async () => certificate, refused: () => undefined };
  const listener = await listenHttp(
    app,
    { kind: "tcp", host: "127.0.0.1", port: 0 },
    open === openHttp2 ? { tls, unreadMs } : { unreadMs },
  );
  cleanups.push(() => listener.close());

  const send = (method: string, headers = {}) => {
    const sent = open(must(listener.port, "the listener has a port"), method, {
      "accept-encoding": "gzip",
      ...headers,
    });
    sent.output.on("error", () => undefined);
    cleanups.push(sent.hangUp);
    if (method === "GET") sent.output.end();
    return sent;
  };
  return { send, clock };
}

function saving(source: ByteSource, sizeBytes?: number) {
  const { promise: released, resolve } = Promise.withResolvers<true>();
  const archive = byteStream(source, sizeBytes, () => resolve(true));
  return { released, save: async () => ({ archive, index: 1, knownLeader: true, lastContactMs: 0 }) };
}

async function* bytesThen(atEnd: () => Promise<void>): AsyncGenerator<Uint8Array> {
  yield bytes;
  await atEnd();
}

async function summarize(reply: Promise<Reply>): Promise<string> {
  const { status, body } = await reply;
  return `${status} ${Buffer.from(await collectBytes(body)).toString()}`;
}

const protocols = [
  ["HTTP/1", openHttp1],
  ["HTTP/2", openHttp2],
] as const;

describe.each(protocols)("a save over %s", (_, open) => {
  test.each([bytes.length, undefined])("arrives uncompressed, with the length %p", async (sizeBytes) => {
    const { send } = await serve(open, saving([bytes], sizeBytes));
    const { headers, body } = await send("GET").reply;

    expect(headers["content-length"]).toBe(sizeBytes?.toString());
    expect(bytes.equals(await collectBytes(body))).toBe(true);
  });

  test("is aborted if its archive fails or has another size", async () => {
    const failing = () => bytesThen(() => Promise.reject(new Error("lost")));
    for (const service of [
      saving(failing()),
      saving(failing(), bytes.length),
      saving([bytes], bytes.length + 1),
      saving([bytes, bytes], bytes.length),
    ]) {
      const { send } = await serve(open, service);
      expect(await rejection(summarize(send("GET").reply))).toThrow();
    }
  });

  test("releases its archive if the client stalls", async () => {
    const { save, released } = saving(Array.from({ length: 1_000 }, () => bytes));
    const { send } = await serve(open, { save }, 100);
    const { reply } = send("GET");

    await released;
    expect(await rejection(summarize(reply))).toThrow();
  });

  test("releases its archive if the client hangs up before the response", async () => {
    const { save, released } = saving([bytes]);
    const { send } = await serve(open, {
      save: async ({ signal }) => {
        hangUp();
        await once(must(signal, "a save has a signal"), "abort");
        return save();
      },
    });
    const { hangUp } = send("GET");

    expect(await released).toBe(true);
  });
});

describe.each(protocols)("a restore over %s", (_, open) => {
  test.each([0, 10, bytes.length])("passes on %d bytes, however they are framed", async (length) => {
    const sent = bytes.subarray(0, length);
    const { send } = await serve(open, {
      restore: async (archive) => void expect(sent.equals(await collectBytes(archive))).toBe(true),
    });

    for (const headers of [{}, { "content-length": String(length) }]) {
      const { output, reply } = send("PUT", headers);
      output.end(sent);
      expect(await summarize(reply)).toBe("200 ");
    }
  });

  test("takes the padding after an archive before it responds", async () => {
    const { output, reply } = (await serve(open, { restore: async () => undefined })).send("PUT");
    for (let left = 5; left > 0; left -= 1) if (!output.write(bytes)) await once(output, "drain");
    expect(Bun.peek.status(reply)).toBe("pending");

    output.end();
    expect(await summarize(reply)).toBe("200 ");
  });

  test("takes the rest of the upload before it refuses", async () => {
    const { output, reply } = (await serve(open, {})).send("PUT");
    let hasReply = false;
    void reply.then(() => (hasReply = true));
    for (let left = 5; left > 0; left -= 1) if (!output.write(bytes)) await once(output, "drain");
    expect(hasReply).toBe(false);

    output.end();
    expect(await summarize(reply)).toBe("500 no snapshots here");
  });

  test("refuses at once if the length is above the limit, or the client awaits 100 Continue", async () => {
    const { send } = await serve(open, {});

    expect(await summarize(send("PUT", { "content-length": String(archiveBytesMax + 1) }).reply)).toStartWith(
      "413 Request body too large",
    );
    expect(await summarize(send("PUT", { expect: "100-continue" }).reply)).toBe("500 no snapshots here");
  });

  test("fails the server's read if the upload stalls or breaks off", async () => {
    const seen = { bytes: 0, failures: 0 };
    const { send, clock } = await serve(open, {
      restore: async (archive) => {
        try {
          for await (const part of archive) seen.bytes += part.length;
        } catch {
          seen.failures += 1;
          throw new Error("reworded");
        }
      },
    });
    const [stalled, broken] = [send("PUT"), send("PUT")];
    for (const { output } of [stalled, broken]) output.write(bytes);
    await until("the bytes arrive", () => seen.bytes === 2 * bytes.length);

    broken.hangUp();
    await until("the read fails", () => seen.failures === 1);

    clock.advance(transferStallMs);
    expect(await summarize(stalled.reply)).toBe("400 Request decode failed: the upload has stalled for 60s");
  });
});

test("a restore over HTTP/2 holds the client back while the server reads slowly", async () => {
  const seen = { sentBytes: 0, aheadBytesMax: 0 };
  const { send } = await serve(openHttp2, {
    restore: async (archive) => {
      let readBytes = 0;
      for await (const part of archive) {
        seen.aheadBytesMax = Math.max(seen.aheadBytesMax, seen.sentBytes - readBytes);
        readBytes += part.length;
        await pause(systemClock, 2);
      }
    },
  });

  const { output, reply } = send("PUT");
  for (; seen.sentBytes < 6 * bytes.length; seen.sentBytes += bytes.length) {
    if (!output.write(bytes)) await once(output, "drain");
  }
  output.end();

  expect(await summarize(reply)).toBe("200 ");
  expect(seen.aheadBytesMax).toBeLessThan(2 * bytes.length);
});
