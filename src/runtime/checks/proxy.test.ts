import { afterAll, beforeAll, expect, test } from "bun:test";
import { createServer as createHttp, type Server as HttpServer } from "node:http";
import { createServer as createHttp2, type Http2Server, type ServerHttp2Stream } from "node:http2";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { systemCheckIo } from "./io.ts";

const never = new AbortController().signal;
const seen: string[] = [];
let web: HttpServer;
let health: Http2Server;
let socks: Server;
let tunnels: HttpServer;

function portOf(server: { address(): unknown }): number {
  return (server.address() as AddressInfo).port;
}
async function listening(server: Server | HttpServer | Http2Server): Promise<void> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", () => resolve()));
}
function join(socket: Socket, port: number, greeting: string | Uint8Array): void {
  const beyond = connect({ host: "127.0.0.1", port }, () => {
    socket.write(greeting);
    socket.pipe(beyond).pipe(socket);
  });
  beyond.on("error", () => socket.destroy());
  socket.on("error", () => beyond.destroy());
}

/** Fake SOCKS5 proxy (RFC 1928) that requires authentication and allows only `web.test`. */
function serveSocks(socket: Socket): void {
  const steps = [
    (_methods: Buffer) => socket.write(Uint8Array.of(5, 2)),
    (user: Buffer) => {
      seen.push(user.subarray(2).toString("latin1").replace("\u0001", ":"));
      socket.write(Uint8Array.of(1, 0));
    },
    (wanted: Buffer) => {
      const name = wanted.subarray(5, -2).toString();
      seen.push(`${wanted.subarray(0, 4).join(" ")} ${name}:${wanted.readUInt16BE(wanted.length - 2)}`);
      socket.removeAllListeners("data");
      if (name === "web.test") join(socket, portOf(web), Uint8Array.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0));
      else socket.end(Uint8Array.of(5, 2, 0, 1, 0, 0, 0, 0, 0, 0));
    },
  ];
  socket.on("data", (bytes: Buffer) => {
    steps.shift()?.(bytes);
  });
}

beforeAll(async () => {
  web = createHttp(({ url }, response) => response.end(`${url} behind`));
  health = createHttp2().on("stream", (opened) => {
    // Server streams always have this type.
    const stream = opened as ServerHttp2Stream;
    stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
    stream.end(Uint8Array.of(0, 0, 0, 0, 2, 8, 1));
  });
  socks = createServer(serveSocks);
  tunnels = createHttp().on("connect", ({ url }, socket) => {
    seen.push(String(url));
    // The server's first bytes arrive in the same chunk as the proxy's response.
    const beyond = connect({ host: "127.0.0.1", port: portOf(health) });
    beyond.on("error", () => socket.destroy());
    socket.on("error", () => beyond.destroy());
    beyond.once("data", (settings: Uint8Array) => {
      socket.write(Buffer.concat([Buffer.from("HTTP/1.1 200 OK\r\n\r\n"), settings]));
      socket.pipe(beyond).pipe(socket);
    });
  });
  await Promise.all([web, health, socks, tunnels].map(listening));
});
afterAll(() => {
  for (const server of [web, health, socks, tunnels]) server.close();
});

test.each([
  ["socks5://u:p", "u:p"],
  ["socks5h://u:%E9", "u:\xe9"],
])("the SOCKS proxy %s carries HTTP and resolves the name", async (start, user) => {
  const io = systemCheckIo({ env: { HTTP_PROXY: `${start}@127.0.0.1:${portOf(socks)}` } });
  const send = async (url: string): Promise<string> => {
    const probe = { method: "GET", url, headers: {}, body: "", timeoutMs: 10_000, followRedirects: true };
    const more = { tlsServerName: "", tlsSkipVerify: false, outputBytesMax: 100 };
    try {
      return new TextDecoder().decode((await io.http({ ...probe, ...more }, never)).output.tail);
    } catch (error) {
      return (error as Error).message;
    }
  };
  seen.length = 0;
  expect(await send("http://web.test/a")).toBe("/a behind");
  expect(await send("http://other.test:81/")).toBe(
    `Get "http://other.test:81/": socks connect tcp 127.0.0.1:${portOf(socks)}->other.test:81: connection not allowed by ruleset`,
  );
  expect(seen).toEqual([user, "5 1 0 3 web.test:80", user, "5 1 0 3 other.test:81"]);
});

test("gRPC uses the HTTPS proxy, also for a host that no URL can hold", async () => {
  const io = systemCheckIo({ env: { HTTPS_PROXY: `http://127.0.0.1:${portOf(tunnels)}` } });
  seen.length = 0;
  const probe = { address: "web.1:50051", service: "", timeoutMs: 10_000, tls: undefined };
  expect(await io.grpc(probe, never)).toBe(1);
  expect(seen).toEqual(["web.1:50051"]);
});
