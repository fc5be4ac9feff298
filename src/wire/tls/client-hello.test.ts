import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { createServer, type AddressInfo } from "node:net";
import { connect } from "node:tls";
import { readClientHello } from "./client-hello.ts";

/** Captures the ClientHello of this runtime's TLS client. */
function helloOf(servername: string): Promise<Uint8Array> {
  return new Promise((resolve) => {
    const server = createServer((socket) => {
      socket.once("data", (bytes: Uint8Array) => {
        resolve(Uint8Array.from(bytes));
        socket.destroy();
        server.close();
      });
    });
    server.listen(0, "127.0.0.1", () => {
      const { port } = server.address() as AddressInfo;
      const client = connect({ host: "127.0.0.1", port, servername, rejectUnauthorized: false });
      client.on("error", () => undefined);
    });
  });
}

const name = "server.dc1.peering.11111111-2222-3333-4444-555555555555.consul";
const [named, unnamed] = [await helloOf(name), await helloOf("")];

test("extracts the SNI from a ClientHello", () => {
  expect(readClientHello(named)).toEqual({ kind: "whole", serverName: name });
  expect(readClientHello(unnamed)).toEqual({ kind: "whole", serverName: "" });
});

test("detects an incomplete ClientHello, in one record or several", () => {
  for (let length = 0; length < named.length; length += 1) {
    expect(readClientHello(named.subarray(0, length))).toEqual({ kind: "partial" });
  }
  const body = named.subarray(5);
  const half = Math.floor(body.length / 2);
  const records = [body.subarray(0, half), body.subarray(half)].flatMap((part) => [
    22,
    3,
    1,
    part.length >> 8,
    part.length & 255,
    ...part,
  ]);
  expect(readClientHello(Uint8Array.from(records))).toEqual({ kind: "whole", serverName: name });
});

test("never throws on arbitrary input", async () => {
  expect(readClientHello(new TextEncoder().encode("PRI * HTTP/2.0"))).toEqual({
    kind: "whole",
    serverName: "",
  });
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat(named.length), (noise, at) => {
      const broken = Uint8Array.from(named);
      broken.set(noise.subarray(0, Math.max(0, named.length - at)), at);
      for (const bytes of [noise, broken]) {
        expect(["partial", "whole"]).toContain(readClientHello(bytes).kind);
      }
    }),
  );
});
