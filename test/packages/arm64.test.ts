/** Runs the executable for Linux on arm64 under QEMU's user mode. Needs Debian's qemu-user and libc6-arm64-cross. */
import { expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import { Resolver } from "node:dns/promises";
import { existsSync, mkdirSync, mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { httpsCertificates } from "../../tools/harness/http2-proxy.ts";
import { have, haveProgram } from "../../tools/harness/needs.ts";
import { toolCache } from "../../tools/harness/tool-cache.ts";
import { writeExecutable } from "../../tools/packages/content.ts";
import { atEnd } from "../support/at-end.ts";

const root = join(import.meta.dirname, "../..");
const sysroot = "/usr/aarch64-linux-gnu";
const canRun =
  haveProgram("qemu-aarch64", ["--version"]) &&
  have("libc6-arm64-cross", existsSync(join(sysroot, "lib/libc.so.6")) ? undefined : "it is not installed");

const emulator = [
  "qemu-aarch64",
  "-L",
  sysroot,
  // ARMv8.0, the oldest architecture. It also lacks pointer authentication, which is slow to emulate.
  "-cpu",
  "cortex-a53",
  // Keeps the agent from executing itself again, which would leave the emulator.
  "-E",
  "PROCONSUL_RUNTIME_SETTINGS=",
] as const;

test.if(canRun)(
  "the arm64 executable runs a durable server with HTTPS and DNS, and the CLI",
  async () => {
    mkdirSync(join(root, "dist"), { recursive: true });
    const folder = mkdtempSync(join(root, "dist/test-arm64-"));
    atEnd(() => rm(folder, { recursive: true, force: true }));
    // Omits the web UI, which is slow to build and the same on all platforms.
    const ui = { name: "no-ui", setup: () => undefined };
    const sources = { root, cacheFolder: toolCache, version: "0.0.1", ui };
    const command = [...emulator, await writeExecutable(sources, folder, "linux-arm64")] as const;
    await using agent = await startAgent(command, {
      dataDir: join(folder, "data"),
      https: "open",
      wait: { timeoutMs: 400_000, pollMs: 500 },
      extra: ["-hcl=connect { enabled = false }"],
    });

    const tls = { ca: httpsCertificates().authority.cert };
    const url = `https://127.0.0.1:${agent.httpsPort}/v1/kv/arch`;
    await until("a write", async () => (await fetch(url, { method: "PUT", body: "arm64", tls })).ok);
    const argv = [...command.slice(1), "kv", "get", `-http-addr=${agent.httpUrl}`, "arch"];
    expect(execFileSync(command[0], argv, { encoding: "utf8" })).toBe("arm64\n");

    const host = await (await fetch(`${agent.httpUrl}/v1/agent/host`)).json();
    expect(host).toMatchObject({ Host: { kernelArch: "aarch64" } });

    const resolver = new Resolver();
    resolver.setServers([`127.0.0.1:${agent.dnsPort}`]);
    expect(await until("DNS", () => resolver.resolve4("consul.service.consul"))).toEqual(["127.0.0.1"]);
    expect(await agent.end("SIGTERM")).toBe(1);
  },
  600_000,
);
