/** End-to-end tests of every network check type, statsd metrics and an address template. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { createSocket, type Socket } from "node:dgram";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttp2, createSecureServer, type ServerHttp2Stream } from "node:http2";
import { createServer as createHttps } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testCertificates } from "../../src/runtime/testing/certificates.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";

const folder = mkdtempSync(join(tmpdir(), "proconsul-checks-"));
const { authority, leaf } = testCertificates(["127.0.0.1"]);
const strange = testCertificates(["127.0.0.1"]).leaf;
const closers: (() => void)[] = [];
let agent: AgentProcess;
let daemon: Socket;
const received: string[] = [];

interface Listening {
  listen(port: number, host: string, done: () => void): unknown;
  address(): unknown;
  close(): unknown;
}
async function listening(server: Listening): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  closers.push(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** gRPC health handler: every service is healthy except "down". */
function healthy(stream: unknown): void {
  // Server streams always have this type.
  const http2Stream = stream as ServerHttp2Stream;
  const chunks: Uint8Array[] = [];
  http2Stream.on("error", () => undefined);
  http2Stream.on("data", (chunk: Uint8Array) => chunks.push(chunk));
  http2Stream.on("end", () => {
    const isDown = Buffer.concat(chunks).subarray(7).toString() === "down";
    http2Stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
    http2Stream.on("wantTrailers", () => http2Stream.sendTrailers({ "grpc-status": "0" }));
    http2Stream.end(Uint8Array.of(0, 0, 0, 0, 2, 8, isDown ? 2 : 1));
  });
}

beforeAll(async () => {
  const caFile = join(folder, "ca.pem");
  writeFileSync(caFile, authority.cert);
  daemon = createSocket("udp4").on("message", (bytes) => received.push(...bytes.toString().split("\n")));
  await new Promise<void>((resolve) => daemon.bind(0, "127.0.0.1", resolve));
  closers.push(() => daemon.close());
  const settings = {
    enable_agent_tls_for_checks: true,
    tls: { internal_rpc: { ca_file: caFile } },
    telemetry: { statsd_address: `127.0.0.1:${daemon.address().port}`, disable_hostname: true },
    addresses: {
      http: '{{ GetAllInterfaces | include "network" "127.0.0.1/32" | limit 1 | attr "address" }}',
    },
  };
  const file = join(folder, "settings.json");
  writeFileSync(file, JSON.stringify(settings));
  agent = await startAgent(undefined, { extra: [`-config-file=${file}`] });
}, 180_000);

afterAll(async () => {
  await agent[Symbol.asyncDispose]();
  for (const close of closers) close();
  rmSync(folder, { recursive: true });
});

interface Check {
  readonly CheckID: string;
  readonly Status: string;
  readonly Output: string;
}

/** Uses blocking queries to wait until every check has run, then returns the checks. */
async function settled(ids: readonly string[]): Promise<ReadonlyMap<string, Check>> {
  for (let index = "0"; ;) {
    const reply = await fetch(`${agent.httpUrl}/v1/health/node/n1?wait=30s&index=${index}`);
    index = reply.headers.get("x-consul-index") ?? "0";
    const checks = (await reply.json()) as readonly Check[];
    const byId = new Map(checks.map((check) => [check.CheckID, check]));
    if (ids.every((id) => (byId.get(id)?.Output ?? "") !== "")) return byId;
  }
}

describe("a running agent", () => {
  test("runs network checks, trusting the agent's CA", async () => {
    const web = await listening(createHttps({ ...leaf }, (_request, response) => response.end("well")));
    const odd = await listening(createHttps({ ...strange }, (_request, response) => response.end("well")));
    const clear = await listening(createHttp2().on("stream", healthy));
    const secure = await listening(createSecureServer({ ...leaf }).on("stream", healthy));
    const unknown = "tls: failed to verify certificate: x509: certificate signed by unknown authority";
    const rows: readonly [id: string, definition: object, status: string, output: string][] = [
      ["https", { HTTP: `https://${web}/` }, "passing", `HTTP GET https://${web}/: 200 OK Output: well`],
      ["https-odd", { HTTP: `https://${odd}/` }, "critical", `Get "https://${odd}/": ${unknown}`],
      [
        "https-skip",
        { HTTP: `https://${odd}/`, TLSSkipVerify: true },
        "passing",
        `HTTP GET https://${odd}/: 200 OK Output: well`,
      ],
      ["tcp", { TCP: web, TCPUseTLS: true }, "passing", `TCP+TLS connect ${web}: Success`],
      ["grpc", { GRPC: `${clear}/up` }, "passing", `gRPC check ${clear}/up: success`],
      ["grpc-down", { GRPC: `${clear}/down` }, "critical", `gRPC ${clear}/down serving status: NOT_SERVING`],
      ["grpc-tls", { GRPC: secure, GRPCUseTLS: true }, "passing", `gRPC check ${secure}: success`],
      ["h2", { H2PING: clear, H2PingUseTLS: false }, "passing", "HTTP2 ping was successful"],
      ["h2-tls", { H2PING: secure }, "passing", "HTTP2 ping was successful"],
      [
        "udp",
        { UDP: `127.0.0.1:${daemon.address().port}`, Timeout: "50ms" },
        "passing",
        `UDP connect 127.0.0.1:${daemon.address().port}: Success`,
      ],
    ];
    for (const [id, definition] of rows) {
      // No check keeps this initial status. A change of output alone would be synced late.
      const reply = await fetch(`${agent.httpUrl}/v1/agent/check/register`, {
        method: "PUT",
        body: JSON.stringify({ ID: id, Name: id, Interval: "1s", Status: "warning", ...definition }),
      });
      expect(await reply.text()).toBe("");
    }
    const checks = await settled(rows.map(([id]) => id));
    const seen = rows.map(([id]) => [id, checks.get(id)?.Status, checks.get(id)?.Output]);
    expect(seen).toEqual(rows.map(([id, , status, output]) => [id, status, output]));
  }, 180_000);

  test("sends its metrics to statsd", async () => {
    await fetch(`${agent.httpUrl}/v1/kv/a`);
    const wanted = /^consul\.api\.http\.GET\.v1_kv_:\d+\.\d{6}\|ms$/u;
    while (!received.some((line) => wanted.test(line)))
      await new Promise((done) => daemon.once("message", done));
    expect(received.some((line) => /^consul\.runtime\.sys_bytes:\d+\.0{6}\|g$/u.test(line))).toBe(true);
  }, 180_000);
});
