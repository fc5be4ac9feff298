/** Cuts downloads short over each kind of HTTP/1 connection. `transfers.test.ts` covers HTTP/2. */
import { afterEach, describe, expect, test } from "bun:test";
import { once } from "node:events";
import { readdirSync, readlinkSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { haveLinux } from "../../../tools/harness/host-needs.ts";
import { openTempDirectory } from "../data/scratch-folder.ts";
import { testCertificates } from "../testing/certificates.ts";
import { until } from "../testing/until.ts";
import type { ListenerTls } from "../tls/listener-tls.ts";
import { setAbortiveClose } from "./abortive-close.ts";
import { listenerFor } from "./testing/listen.ts";

const listenHttp = listenerFor(import.meta.url);
const { authority, leaf } = testCertificates(["127.0.0.1"]);
const certificate = { ...leaf, verifies: false, handshakeTimeout: 60_000 } as unknown as ListenerTls;
const piece = Buffer.alloc(1_000_000, "a pattern of 23 letters");
/** More than the kernel buffers. */
const pieceCount = 16;
const whole = Buffer.concat(Array.from({ length: pieceCount }, () => piece));

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

type Transport = "TCP" | "TLS" | "a Unix socket";

interface Download {
  readonly transport: Transport;
  readonly version: string;
  readonly sizeBytes: number | undefined;
  /** Runs after the first piece. */
  readonly midway?: () => Promise<void>;
  readonly unreadMs?: number;
  readonly agent?: string;
}

/** Sends the request. The client reads once `receive` is called. */
async function start({
  transport,
  version,
  sizeBytes,
  midway,
  unreadMs = 300_000,
  agent = "curl",
}: Download) {
  async function* body(): AsyncGenerator<Uint8Array> {
    yield piece;
    await midway?.();
    for (let left = pieceCount - 1; left > 0; left -= 1) yield piece;
  }

  const folder = openTempDirectory("proconsul-");
  const [host, path] = ["127.0.0.1", `${folder.path}/http`];
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  const { promise: dropped, resolve: refused } = Promise.withResolvers<string>();
  const tls = { tls: async () => certificate, refused: () => undefined };
  const listener = await listenHttp(
    () => ({ status: 200, headers: {}, body: body(), download: { sizeBytes, release } }),
    transport === "a Unix socket" ? { kind: "unix", path } : { kind: "tcp", host, port: 0 },
    transport === "TLS" ? { tls, unreadMs, refused } : { unreadMs, refused },
  );

  const { port } = listener;
  const socket: Socket = {
    TCP: () => connect({ host, port }),
    TLS: () => connectTls({ host, port, ca: authority.cert }),
    "a Unix socket": () => connect({ path }),
  }[transport]();
  cleanups.push(
    () => folder[Symbol.dispose](),
    () => listener.close(),
    () => socket.destroy(),
  );
  socket.write(
    `GET / ${version}\r\nHost: a\r\nUser-Agent: ${agent}\r\nAccept-Encoding: gzip\r\nConnection: close\r\n\r\n`,
  );

  const parts: Buffer[] = [];
  const ending = once(socket, "close").then(
    () => false,
    () => true,
  );
  const receive = async () => {
    socket.on("data", (part: Buffer) => parts.push(part));
    const isReset = await ending;
    return { isReset, ...parseResponse(Buffer.concat(parts)) };
  };
  return { listener, socket, released, dropped, receive };
}

/** `framing` follows RFC 9112 section 6.3. */
function parseResponse(bytes: Buffer) {
  const headEnd = bytes.indexOf("\r\n\r\n") + 4;
  const [head, body] = [bytes.toString("latin1", 0, headEnd), bytes.subarray(headEnd)];
  const length = /Content-Length: (\d+)/u.exec(head)?.[1];
  const isChunked = head.includes("chunked");
  const hasEnded = isChunked ? body.subarray(-7).includes("\r\n0\r\n\r\n") : body.length === Number(length);
  const framing = hasEnded ? "complete" : "incomplete";

  if (!head.includes(" 200 ")) return { body, length, framing: "refused" };
  return { body, length, framing: length === undefined && !isChunked ? "close" : framing };
}

function spoolFiles(): string[] {
  return readdirSync("/proc/self/fd")
    .map((fd) => {
      try {
        return readlinkSync(`/proc/self/fd/${fd}`);
      } catch {
        return "closed";
      }
    })
    .filter((path) => path.includes("proconsul-download-"));
}

const downloads = (["TCP", "TLS", "a Unix socket"] as const).flatMap((transport) =>
  ["HTTP/1.0", "HTTP/1.1"].flatMap((version) =>
    [whole.length, undefined].map((sizeBytes) => [version, transport, sizeBytes] as const),
  ),
);

describe.each(downloads)("a download by %s over %s with the size %p", (version, transport, sizeBytes) => {
  const download = { transport, version, sizeBytes };
  const resets = transport === "TCP" && process.platform === "linux";
  const expectVisiblyCut = ({ isReset, framing }: { isReset: boolean; framing: string }): void => {
    expect(resets ? ["close", "incomplete", "refused"] : ["incomplete", "refused"]).toContain(framing);
    if (resets) expect(isReset).toBe(true);
  };

  test("arrives whole, and closes in order", async () => {
    const { receive, released, socket } = await start(download);
    // The server then closes without waiting for the client.
    if (transport === "TCP") socket.end();
    const { isReset, framing, body, length } = await receive();

    await released;
    expect(isReset).toBe(false);
    expect(["complete", "close"]).toContain(framing);
    const isSpooled = version === "HTTP/1.0" && !resets;
    expect(length).toBe((isSpooled ? whole.length : sizeBytes)?.toString());
    if (version === "HTTP/1.0") expect(body.equals(whole)).toBe(true);
  });

  test("fails visibly if its source fails", async () => {
    const { receive, released } = await start({
      ...download,
      midway: () => Promise.reject(new Error("lost")),
    });
    expectVisiblyCut(await receive());
    await released;
  });

  test("fails visibly if the agent stops", async () => {
    const { listener, receive } = await start({
      ...download,
      midway: () => new Promise(() => void listener.close()),
    });
    expectVisiblyCut(await receive());
  });

  test("fails visibly after the write timeout", async () => {
    const { receive, released, dropped } = await start({ ...download, unreadMs: 50 });
    await Promise.all([dropped, released]);
    expectVisiblyCut(await receive());
  });
});

test.each([
  ["HTTP/1.1", "TLS", false],
  ["HTTP/1.1", "a Unix socket", false],
  ["HTTP/1.1", "TCP", process.platform === "linux"],
  ["HTTP/1.0", "TLS", true],
] as const)("Python gets a length by %s over %s: %p", async (version, transport, hasLength) => {
  const { receive } = await start({
    transport,
    version,
    sizeBytes: whole.length,
    agent: "Python-urllib/3.11",
  });
  const { length, framing } = await receive();
  expect([length !== undefined, framing]).toEqual([hasLength, "complete"]);
});

test.if(haveLinux())("a temporary file has no name, and closes when its client leaves", async () => {
  // A thread that stops with its listener may end before it has closed its file.
  const earlier = new Set(spoolFiles());
  const ownFiles = (): string[] => spoolFiles().filter((file) => !earlier.has(file));
  const [reached, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const { socket, released } = await start({
    transport: "a Unix socket",
    version: "HTTP/1.0",
    sizeBytes: undefined,
    midway: () => {
      reached.resolve();
      return resumed.promise;
    },
  });

  await reached.promise;
  expect(ownFiles()).toEqual([expect.stringMatching(/ \(deleted\)$/u)]);
  socket.destroy();
  resumed.resolve();
  await released;
  await until("the file closes", () => ownFiles().length === 0);
});

test("a stop releases the stalled source of a temporary file", async () => {
  const { promise: midway, resolve } = Promise.withResolvers<void>();
  const { socket, listener, released } = await start({
    transport: "a Unix socket",
    version: "HTTP/1.0",
    sizeBytes: undefined,
    midway: () => new Promise(() => resolve()),
  });

  await midway;
  socket.destroy();
  await Promise.all([listener.close(), released]);
  expect(spoolFiles().filter((file) => !file.endsWith(" (deleted)"))).toEqual([]);
});

test("a closed socket that remembers its peer has no option to set", () => {
  const closed = { remoteAddress: "127.0.0.1", _handle: null } as unknown as Socket;
  expect(setAbortiveClose(closed, false)).toBe(false);
});
