/** The TLS settings and limits of each listener, from the configuration file to the socket. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect as connectTls, type ConnectionOptions } from "node:tls";
import { testLoad } from "../../src/config/testing/kit.ts";
import { messageOf } from "../../src/lib/errors.ts";
import { silentLog } from "../../src/lib/log.ts";
import { callOnce } from "../../src/rpc/single-call.ts";
import { systemClock } from "../../src/runtime/clock.ts";
import { systemNet } from "../../src/runtime/net/system-net.ts";
import { AgentTls } from "../../src/runtime/tls/agent-tls.ts";
import { testAuthority, tlsConfig } from "../../src/runtime/tls/testing/authority.ts";
import { autoEncryptSign } from "../../src/wire/rpc/auto-encrypt-methods.ts";
import { CaSignRequest } from "../../src/wire/structs/connect-ca.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";

const host = "127.0.0.1";
const folder = mkdtempSync(join(tmpdir(), "listeners-"));
const authority = await testAuthority(folder);
const { cert, key, certFile, keyFile } = await authority.issue(["server.dc1.consul"]);
const ca_path = mkdtempSync(join(folder, "trusted-"));
renameSync(authority.caFile, join(ca_path, "ca.pem"));
let agent: AgentProcess;
let ports: Readonly<Record<"https" | "grpc" | "internal_rpc", number>>;

function writeConfig(limits: object): string {
  const stanza = { ca_path, ...limits, tls_ecdh_curves: "P-256" };
  const defaults = { cert_file: certFile, key_file: keyFile };
  const config = {
    tls: {
      defaults,
      https: { ...stanza, verify_incoming: true },
      grpc: { ...stanza, verify_incoming: true },
      internal_rpc: stanza,
    },
    auto_encrypt: { allow_tls: true },
    http_config: { enable_http2: false, read_timeout: "2s" },
    limits: { https_handshake_timeout: "2s", request_limits: { mode: "enforcing", write_rate: 1 } },
  };
  const file = join(folder, "agent.json");
  writeFileSync(file, JSON.stringify(config));
  return file;
}

beforeAll(async () => {
  const file = writeConfig({ tls_cipher_suites: "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256" });
  agent = await startAgent(undefined, { https: "open", extra: [`-config-file=${file}`] });
  const leader = (await (await fetch(`${agent.httpUrl}/v1/status/leader`)).json()) as string;
  ports = { https: agent.httpsPort, grpc: agent.grpcPort + 1, internal_rpc: Number(leader.split(":")[1]) };
}, 120_000);
afterAll(async () => {
  await agent[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

const dial = (port: number, options: ConnectionOptions) =>
  connectTls({ host, port, rejectUnauthorized: false, ...options });

/** Reports whether `event` comes before the socket closes. */
function reaches(socket: Socket, event: string): Promise<boolean> {
  return new Promise<boolean>((resolve) => {
    socket.on(event, () => resolve(true));
    socket.on("error", () => resolve(false)).on("close", () => resolve(false));
  }).finally(() => socket.destroy());
}

const protocols = [
  ["https", "http/1.1"],
  ["grpc", "h2"],
  ["internal_rpc", "consul/rpc-single"],
] as const;

test.each(protocols)("%s negotiates within its own stanza", async (name, protocol) => {
  const offers: readonly ConnectionOptions[] = [
    { maxVersion: "TLSv1.2" },
    { maxVersion: "TLSv1.2", ciphers: "ECDHE-ECDSA-AES256-GCM-SHA384" },
    { minVersion: "TLSv1.3", ecdhCurve: "P-256" },
    { minVersion: "TLSv1.3", ecdhCurve: "X25519" },
  ];
  const results = offers.map((offer) =>
    reaches(dial(ports[name], { cert, key, ALPNProtocols: [protocol], ...offer }), "secureConnect"),
  );
  expect(await Promise.all(results)).toEqual([true, false, true, false]);
});

test.each([
  ["https", "GET /v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n"],
  ["grpc", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"],
] as const)("%s serves only clients of its CAs, and HTTPS only HTTP/1.1", async (name, request) => {
  const isServed = (options: ConnectionOptions): Promise<boolean> => {
    const socket = dial(ports[name], { ...options, ALPNProtocols: ["h2", "http/1.1"] });
    socket.on("secureConnect", () => {
      if (name === "https" && socket.alpnProtocol === "h2") socket.destroy();
      else socket.write(request);
    });
    return reaches(socket, "data");
  };
  expect([await isServed({ cert, key }), await isServed({})]).toEqual([true, false]);
});

test("slow clients are dropped before the default timeouts", async () => {
  const httpPort = Number(new URL(agent.httpUrl).port);
  const msUntilClose = async (port: number, text: string): Promise<number> => {
    const startMs = performance.now();
    const socket = connect(port, host).resume();
    socket.write(text);
    await reaches(socket, "end");
    return performance.now() - startMs;
  };
  const [handshakeMs, bodyMs] = await Promise.all([
    msUntilClose(ports.https, ""),
    msUntilClose(httpPort, "PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\n"),
  ]);
  expect(handshakeMs).toBeLessThan(4_950);
  expect(bodyMs).toBeLessThan(15_000);
}, 30_000);

test("request_limits count the certificate requests of auto_encrypt", async () => {
  const tls = new AgentTls(tlsConfig({ ca_path, verify_outgoing: true }, ""), silentLog);
  const timeoutMs = 30_000;
  const calls = Array.from({ length: 25 }, async () => {
    const connection = await tls.connectUncertified(
      systemNet,
      { host, port: ports.internal_rpc },
      { timeoutMs },
    );
    const request = CaSignRequest.make({ Datacenter: "other" });
    const signal = AbortSignal.timeout(timeoutMs);
    return callOnce(connection, systemClock, { method: autoEncryptSign, request, timeoutMs, signal }).then(
      () => "",
      messageOf,
    );
  });
  const errors = (await Promise.all(calls)).join();
  expect(errors).toContain("mismatched datacenter");
  expect(errors).toContain("rate limit");
}, 60_000);

test("a reload raises the minimum version of each listener", async () => {
  writeConfig({ tls_min_version: "TLSv1_3" });
  expect((await fetch(`${agent.httpUrl}/v1/agent/reload`, { method: "PUT" })).status).toBe(200);
  for (const [name, protocol] of protocols) {
    const results = (["TLSv1.2", "TLSv1.3"] as const).map((maxVersion) =>
      reaches(dial(ports[name], { cert, key, ALPNProtocols: [protocol], maxVersion }), "secureConnect"),
    );
    expect([name, ...(await Promise.all(results))]).toEqual([name, false, true]);
  }
}, 60_000);

test("each stanza inherits from tls.defaults", () => {
  const defaults = {
    ca_file: "a",
    cert_file: "b",
    key_file: "c",
    verify_incoming: true,
    verify_outgoing: true,
  };
  const { tls } = testLoad("-config-file f.json", { "f.json": { tls: { defaults } } }).config;
  for (const stanza of [tls.https, tls.grpc, tls.internalRpc])
    expect(stanza).toMatchObject({ caFile: "a", certFile: "b", keyFile: "c", verifyIncoming: true });
  expect(tls.internalRpc.verifyOutgoing).toBe(true);
});
