import { expect, test } from "bun:test";
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { connect, type SecureContextOptions } from "node:tls";
import { widenOffer } from "./client-offer.ts";

/** Returns the `signature_algorithms` of a ClientHello in hexadecimal. */
async function offeredSchemes(options: SecureContextOptions): Promise<string> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = connect({ ...options, host: "127.0.0.1", port: (server.address() as AddressInfo).port });
  const [socket] = (await once(server, "connection")) as [Socket];
  const [hello] = (await once(socket, "data")) as [Buffer];
  client.destroy();
  socket.destroy();
  server.close();

  // Skips the session ID, the cipher suites, the compression methods and other extensions.
  let at = 44 + hello.readUInt8(43);
  at += 2 + hello.readUInt16BE(at);
  at += 3 + hello.readUInt8(at);
  while (hello.readUInt16BE(at) !== 13) at += 4 + hello.readUInt16BE(at + 2);
  return hello.toString("hex", at + 6, at + 6 + hello.readUInt16BE(at + 4));
}

test("offers the runtime's signature schemes, and then ECDSA with SHA-1", async () => {
  expect(await offeredSchemes(widenOffer("HIGH"))).toBe(`${await offeredSchemes({})}0203`);
});
