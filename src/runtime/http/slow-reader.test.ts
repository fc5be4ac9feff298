/** Tests large responses to clients that read slowly or not at all. */
import { afterAll, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import type { App } from "../../http/app.ts";
import type { Listener } from "./listener.ts";
import { listenerFor } from "./testing/listen.ts";
import { testCertificates } from "../testing/certificates.ts";

const listenHttp = listenerFor(import.meta.url);

const bodyBytes = 24_000_000;
const bytes = new Uint8Array(bodyBytes).fill(97);
const text = "b".repeat(bodyBytes);

async function* parts(): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bodyBytes; at += 1_000_000) yield await Promise.resolve(bytes.subarray(0, 1_000_000));
}

let lastSignal: AbortSignal | undefined;
const app: App = ({ path, signal }) => {
  lastSignal = signal;
  const body = path === "/text" ? text : path === "/parts" ? parts() : bytes;
  return { status: 200, headers: {}, body };
};

const socketPath = join(tmpdir(), `slow-reader-${process.pid}`);
const { cert, key } = testCertificates(["localhost"]).leaf;
const local = { kind: "tcp", host: "127.0.0.1", port: 0 } as const;
const tls = {
  cert,
  key,
  minVersion: "TLSv1.2",
  allowPartialTrustChain: true,
  verifies: false,
  handshakeTimeout: 10_000,
} as const;
const listeners: Listener[] = [
  await listenHttp(app, local),
  await listenHttp(app, local, { tls: { tls: () => Promise.resolve(tls), refused: () => undefined } }),
  await listenHttp(app, { kind: "unix", path: socketPath }),
];
afterAll(async () => {
  await Promise.all(listeners.map((one) => one.close()));
  rmSync(socketPath, { force: true });
});

const transports: Readonly<Record<string, () => Socket>> = {
  plain: () => connect(listeners[0]?.port ?? 0, "127.0.0.1"),
  TLS: () => connectTls({ port: listeners[1]?.port ?? 0, host: "127.0.0.1", rejectUnauthorized: false }),
  unix: () => connect(socketPath),
};

/** Starts reading only after the linger time has passed, and returns the number of body bytes received. */
function readLate(socket: Socket, head: string): Promise<number> {
  return new Promise((resolve, reject) => {
    let length = 0;
    let bodyAt = 0;
    socket.on("data", (piece: Buffer) => {
      if (length === 0) {
        bodyAt = piece.indexOf("\r\n\r\n") + 4;
        socket.pause();
        setTimeout(() => socket.resume(), 800);
      }
      length += piece.length;
    });
    socket.on("error", reject);
    socket.on("end", () => resolve(length - bodyAt));
    socket.write(head);
  });
}

const cases = Object.keys(transports).flatMap((transport) => [
  { transport, head: "GET /bytes HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n" },
  { transport, head: "GET /text HTTP/1.0\r\n\r\n" },
  { transport, head: "GET /parts HTTP/1.0\r\n\r\n" },
]);

// Concurrent, because the cases mostly wait.
test.concurrent.each(cases)(
  "the whole response arrives before the connection closes: $transport, $head",
  async (one) => {
    const socket = (transports[one.transport] as () => Socket)();
    expect(await readLate(socket, one.head)).toBe(bodyBytes);
    socket.destroy();
  },
);

test("large parts arrive as valid chunks", async () => {
  const response = await fetch(`http://127.0.0.1:${listeners[0]?.port}/parts`);
  expect(response.headers.get("transfer-encoding")).toBe("chunked");
  expect(Buffer.from(await response.arrayBuffer()).equals(bytes)).toBe(true);
});

test("drops a client that reads nothing", async () => {
  const refusals: string[] = [];
  const refused = (reason: string): void => void refusals.push(reason);
  const listener = await listenHttp(app, local, { unreadMs: 50, refused });
  listeners.push(listener);
  for (const connection of ["close", "keep-alive"]) {
    lastSignal = undefined;
    const socket = connect(listener.port, "127.0.0.1");
    socket.on("error", () => undefined);
    socket.pause();
    socket.write(`GET /bytes HTTP/1.1\r\nHost: x\r\nConnection: ${connection}\r\n\r\n`);
    while (lastSignal === undefined) await new Promise(setImmediate);
    const signal = lastSignal as AbortSignal;
    if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve));
    socket.destroy();
  }
  expect(refusals).toEqual(["unread", "unread"]);
});
