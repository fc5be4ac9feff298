/** Tests client authentication under Node, whose servers trust only root CAs by default. */
import { afterAll, expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { connect, type ConnectionOptions } from "node:tls";
import { testAuthority } from "./testing/authority.ts";

const folder = mkdtempSync(join(tmpdir(), "node-listener-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test("trusts an intermediate CA without its root, and no other CA", async () => {
  const between = await testAuthority(join(folder, "between"), true);
  const others = await testAuthority(join(folder, "others"), true);
  const local = await between.issue(["server.test"]);
  const { outputs } = await Bun.build({
    entrypoints: [join(import.meta.dirname, "testing/node-listener.ts")],
    outdir: folder,
    naming: "listener.mjs",
    target: "node",
  });
  expect(outputs).toHaveLength(1);
  const serverProcess = spawn(
    "node",
    [join(folder, "listener.mjs"), local.certFile, local.keyFile, between.caFile],
    {
      stdio: ["ignore", "pipe", "inherit"],
    },
  );
  const lines = createInterface({ input: serverProcess.stdout })[Symbol.asyncIterator]();
  const next = async (): Promise<string> => String((await lines.next()).value);
  try {
    const port = Number(await next());
    const request = async (pair: ConnectionOptions): Promise<string> => {
      const socket = connect({ ...pair, host: "127.0.0.1", port, rejectUnauthorized: false });
      socket.on("error", () => undefined);
      const [line] = await Promise.all([next(), once(socket, "close")]);
      return line;
    };
    const pairOf = ({ cert, key }: typeof local): ConnectionOptions => ({ cert, key });
    expect(await request(pairOf(await between.issue(["a.test"])))).toBe("secured");
    expect(await request({})).toBe("tls: client didn't provide a certificate");
    expect(await request(pairOf(await between.issue(["a.test"], 30)))).toContain("certificate has expired");
    expect(await request(pairOf(await others.issue(["a.test"])))).toContain("signed by unknown authority");
  } finally {
    serverProcess.kill();
  }
}, 60_000);
