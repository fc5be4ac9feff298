/** Tests failover, credentials and sockets against servers on loopback. */
import { afterEach, expect, test } from "bun:test";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execFileSync } from "node:child_process";
import { program } from "../../../tools/harness/program.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { until } from "../../runtime/testing/until.ts";
import { Consul } from "../consul.ts";
import { Exchange } from "../exchange.ts";
import { freePortRun } from "../free-ports.ts";
import { TransportError } from "../../client/http/errors.ts";
import { addressesOf } from "./addresses.ts";

const cleanups: (() => void)[] = [];
afterEach(() => cleanups.splice(0).forEach((cleanup) => cleanup()));

const withCode = (code: string): Error => expect.objectContaining({ code }) as Error;
type Handler = (request: IncomingMessage, response: ServerResponse) => void;
const succeed: Handler = ({ method }, response) =>
  void response
    .writeHead(200, { "Content-Type": "application/json", "X-Consul-Index": "1" })
    .end(method === "GET" ? "[]" : "true");

async function serve(
  handle = succeed,
  path?: string,
): Promise<{ address: string; seen: string[]; tokens: unknown[] }> {
  const seen: string[] = [];
  const tokens: unknown[] = [];
  const server = createServer((request, response) => {
    if (request.url !== "/v1/agent/version") seen.push(`${request.method} ${request.url}`);
    tokens.push(request.headers["x-consul-token"]);
    handle(request, response);
  });
  await once(path === undefined ? server.listen(0, "127.0.0.1") : server.listen(path), "listening");
  cleanups.push(() => server.close().closeAllConnections());
  const address =
    path === undefined ? `http://127.0.0.1:${(server.address() as AddressInfo).port}` : `unix://${path}`;
  return { address, seen, tokens };
}

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), "connection-"));
  cleanups.push(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

function setVariable(name: string, value: string): void {
  process.env[name] = value;
  cleanups.push(() => void Reflect.deleteProperty(process.env, name));
}

test("a write that was refused goes to the next agent, and events report that", async () => {
  const dead = `http://127.0.0.1:${await freePortRun(1)}`;
  const live = await serve();
  const events: string[] = [];
  const consul = new Consul([dead, `${live.address}/under`])
    .on("disconnect", ({ address, error }) => events.push(`down ${address} ${error.code}`))
    .on("failover", ({ to }) => events.push(`to ${to}`))
    .on("connect", ({ address }) => events.push(`up ${address}`));
  await consul.kv.put("a", "1");
  await consul.kv.put("b", "1");
  expect(live.seen).toEqual(["PUT /under/v1/kv/a", "PUT /under/v1/kv/b"]);
  expect(events).toEqual([`down ${dead} ECONNREFUSED`, `to ${consul.address}`, `up ${live.address}/under`]);
  // Another agent would register the service on another node.
  expect(await rejection(consul.register({ name: "web" }))).toThrow(withCode("ECONNREFUSED"));
  expect(live.seen).toHaveLength(2);
});

test.each(["tcp", "unix"])("a write whose reused %s connection breaks is sent only once", async (kind) => {
  const broken = await serve(
    (request, response) =>
      request.method === "PUT" ? void request.socket.destroy() : succeed(request, response),
    kind === "unix" ? join(scratch(), "http.sock") : undefined,
  );
  const live = await serve();
  const consul = new Consul([broken.address, live.address]);
  await consul.kv.keys();
  expect(await rejection(consul.kv.put("a", "1"))).toThrow(expect.objectContaining({ retryable: true }));
  expect([broken.seen.slice(1), live.seen]).toEqual([["PUT /v1/kv/a"], []]);
  expect(consul.address).toBe(live.address);
});

test("a read leaves an agent that hangs or has no leader, but not one that is slow", async () => {
  const hung = await serve(() => undefined);
  const cutOff = await serve((_, response) => void response.writeHead(500).end("No cluster leader"));
  const consul = new Consul({
    address: [hung.address, cutOff.address, (await serve()).address],
    pingTimeoutMs: 200,
  });
  expect(await consul.kv.keys("", { retries: 10 })).toEqual([]);

  let finish = (): void => undefined;
  const slow = await serve((request, response) => {
    if (request.url !== "/v1/agent/version") finish = () => succeed(request, response);
    else response.end("", finish);
  });
  const patient = new Consul([slow.address, hung.address]);
  expect(await patient.kv.keys("", { retries: 0 })).toEqual([]);
  expect(patient.address).toBe(slow.address);
});

test("an agent that would ignore a parameter does not get the write", async () => {
  const old = await serve((_, response) => void response.writeHead(404).end("Invalid URL path"));
  const untyped = new Consul(old.address).put as (path: string, parameters: object) => Promise<unknown>;
  expect(await rejection(untyped("/v1/kv/{key}", { key: "a", add: 1 }))).toThrow(withCode("NOT_SUPPORTED"));
  expect(old.seen).toEqual(["GET /v1/status/coordination"]);
});

test("watches retry within 1.5 s, at different times", () => {
  const policy = new Exchange({}).retryPolicy();
  const delays = Array.from({ length: 50 }, () => policy.recordFailure(new TransportError("")).retryMs);
  expect(Math.max(...delays)).toBeLessThanOrEqual(1_500);
  expect(new Set(delays.slice(10)).size).toBeGreaterThan(1);
  policy.succeeded();
  expect(policy.recordFailure(new TransportError("")).retryMs).toBeLessThanOrEqual(100);
  expect(new Exchange({ backoff: { maxMs: 60_000 } }).retryMs(20)).toBeGreaterThanOrEqual(30_000);
});

test("reads the token file, with the CLI's precedence, and again when it changes", async () => {
  const folder = scratch();
  const { address, tokens } = await serve(succeed, join(folder, "http.sock"));
  const file = join(folder, "token");
  setVariable("CONSUL_HTTP_ADDR", address);
  setVariable("CONSUL_HTTP_TOKEN", "variable");
  setVariable("CONSUL_HTTP_TOKEN_FILE", file);
  const consul = new Consul();
  expect(await rejection(consul.kv.keys())).toThrow(`cannot read ${file}`);
  writeFileSync(file, "\ufefffirst\r\n");
  await consul.kv.keys();
  await consul.kv.keys("", { token: "call" });
  await new Consul({ token: "option" }).kv.keys();
  expect(tokens).toEqual(["first", "call", "option"]);
  writeFileSync(file, "second");
  await until("the new token is sent", async () => (await consul.kv.keys(), tokens.at(-1) === "second"));
  const missing = new Consul(`unix://${folder}/none.sock`);
  expect(await rejection(missing.kv.put("a", ""))).toThrow(withCode("ECONNREFUSED"));
});

test("verifies the agent's certificate, and presents its own", async () => {
  const cwd = scratch();
  for (const words of ["ca create", "cert create -server", "cert create -cli"]) {
    execFileSync(program, ["tls", ...words.split(" ")], { cwd });
  }
  const [caFile, certFile, keyFile] = ["consul-agent-ca", "dc1-cli-consul-0", "dc1-cli-consul-0-key"].map(
    (name) => join(cwd, `${name}.pem`),
  ) as [string, string, string];
  const [ca, cert, key] = (await Promise.all(
    ["consul-agent-ca", "dc1-server-consul-0", "dc1-server-consul-0-key"].map((name) =>
      Bun.file(join(cwd, `${name}.pem`)).text(),
    ),
  )) as [string, string, string];
  using server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    tls: { ca, cert, key, requestCert: true, rejectUnauthorized: true },
    fetch: () => Response.json(true),
  });
  const address = `https://127.0.0.1:${server.port}`;
  const put = (tls?: object): Promise<boolean> => new Consul({ address, tls }).kv.put("a", "1");
  expect(await put({ ca, certFile, keyFile, serverName: "server.dc1.consul" })).toBe(true);
  expect(await put({ certFile, keyFile, verify: false })).toBe(true);
  for (const tls of [{ caFile }, { certFile, keyFile }, { caFile, certFile, keyFile, serverName: "other" }]) {
    expect(await rejection(put(tls))).toThrow(expect.objectContaining({ code: "NETWORK_ERROR" }));
  }
  expect(await rejection(put({ caFile: keyFile }))).toThrow("Error loading CA File");
  setVariable("CONSUL_CACERT", caFile);
  setVariable("CONSUL_CLIENT_CERT", certFile);
  setVariable("CONSUL_CLIENT_KEY", keyFile);
  expect(await put()).toBe(true);
  expect(() => new Consul({ address: "127.0.0.1:8501", tls: { ca } })).toThrow("needs an https:// address");
});

test("CONSUL_HTTP_SSL also secures an http:// address of the environment, but no option", () => {
  setVariable("CONSUL_HTTP_ADDR", "http://127.0.0.1:8501");
  expect(addressesOf({})).toMatchObject([{ endpoint: { secure: false } }]);

  setVariable("CONSUL_HTTP_SSL", "1");
  expect(addressesOf({})).toMatchObject([{ origin: "https://127.0.0.1:8501", endpoint: { secure: true } }]);
  expect(addressesOf({ address: "http://127.0.0.1:8500" })).toMatchObject([{ endpoint: { secure: false } }]);
});
