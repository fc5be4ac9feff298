/** A reset must reach the TCP socket below TLS, or the kernel would go on sending. */
import { afterAll, expect, test } from "bun:test";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServer, type TLSSocket } from "node:tls";
import { testAuthority } from "./testing/authority.ts";

const folder = mkdtempSync(join(tmpdir(), "tls-reset-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test.each([
  ["Bun", process.execPath],
  ["Node", "node"],
])(
  "%s resets a TLS connection with unsent bytes",
  async (_, program) => {
    const { cert, key } = await (await testAuthority(folder)).issue(["server.test"]);
    const entrypoints = [join(import.meta.dirname, "testing/resetting-client.ts")];
    await Bun.build({ entrypoints, outdir: folder, naming: "client.mjs", target: "node" });
    const server = createServer({ cert, key }).listen(0, "127.0.0.1");
    await once(server, "listening");

    const port = String((server.address() as AddressInfo).port);
    const client = Bun.spawn([program, join(folder, "client.mjs"), port]);
    const [socket] = (await once(server, "secureConnection")) as [TLSSocket];
    socket.resume().write("hello");
    const ending = await once(socket, "end").then(
      () => "an orderly end",
      (error: NodeJS.ErrnoException) => error.code,
    );

    expect([ending, await client.stdout.text(), await client.exited]).toEqual(["ECONNRESET", "closed", 0]);
    server.close();
  },
  60_000,
);
