/** Tests how a client gets its first configuration, from its data directory or from servers. */
import { afterAll, expect, test } from "bun:test";
import { createPublicKey } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { connect, createServer, type AddressInfo, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServer as createTlsServer } from "node:tls";
import type { Config } from "../../config/config.ts";
import { Settings } from "../../config/settings.ts";
import { testLoad } from "../../config/testing/kit.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { hostPort, type Net } from "../../lib/net.ts";
import { listeningLog } from "../../lib/testing/listening-log.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { until } from "../../runtime/testing/until.ts";
import { testAuthority, tlsConfig } from "../../runtime/tls/testing/authority.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { autoConfigInitial as method } from "../../wire/rpc/auto-config-methods.ts";
import { PairReader, readRequestHeader, writeErrorReply, writeReply } from "../../wire/rpc/framing.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { AutoConfigResponse, type AutoConfigRequest } from "../../wire/structs/auto-config.ts";
import { readRequest } from "../../wire/x509/requests.ts";
import { getConfigured } from "./auto-config.ts";

const folder = mkdtempSync(join(tmpdir(), "auto-config-"));
const authority = await testAuthority(folder);
const { cert, key } = await authority.issue(["server.dc1.consul"]);
const base = testLoad("-node=n1 -bind=127.0.0.1").config;
const startMs = new ManualClock().wallMs();
const servers: Server[] = [];
afterAll(() => {
  for (const server of servers) server.close();
  rmSync(folder, { recursive: true });
});

async function listen(server: Server): Promise<number> {
  servers.push(server);
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

function responseText(CertPEM: string, validMs: number): string {
  const ValidBefore = new Date(startMs + validMs).toISOString();
  return JSON.stringify({ Config: { Datacenter: "dc1" }, Certificate: { CertPEM, ValidBefore } });
}

/** Decides the next reply. A string is an error, and `undefined` is silence. */
type Serve = (request: AutoConfigRequest) => AutoConfigResponse | string | undefined;
let serve: Serve;

const tlsPort = await listen(
  createTlsServer({ cert, key }, (socket) => {
    const pairs = new PairReader(1 << 20);
    socket.on("error", () => socket.destroy());
    socket.on("data", (bytes: Buffer) => {
      pairs.push(bytes);
      const pair = pairs.take();
      if (pair === undefined) return;
      const [reader, writer] = [new MsgpackReader(pair), new MsgpackWriter()];
      const { Seq, ServiceMethod } = readRequestHeader(reader);
      const reply = serve(method.request.decode(reader));
      if (reply === undefined) return;
      if (typeof reply === "string") writeErrorReply(writer, { Seq, ServiceMethod, Error: reply });
      else writeReply(writer, { seq: Seq, method, reply });
      socket.write(writer.take());
    });
  }),
);

/** Drops the byte that selects the protocol. */
const rpcPort = await listen(
  createServer((socket) => {
    socket.once("data", (bytes: Buffer) => {
      const inner = connect(tlsPort, "127.0.0.1");
      for (const side of [socket, inner]) side.on("error", () => side.destroy());
      inner.write(bytes.subarray(1));
      socket.pipe(inner).pipe(socket);
    });
  }),
);

const parse = (text: string): AutoConfigResponse =>
  AutoConfigResponse.json.parse(JSON.parse(text), "") as AutoConfigResponse;
const issued = parse(responseText("new", 3_600_000));
const never = (): Promise<never> => new Promise(() => undefined);

/** A client whose network leads only to this file's server. */
class Client {
  readonly dataDir = mkdtempSync(join(folder, "data-"));
  readonly file = join(this.dataDir, "auto-config.json");
  readonly tokenFile = join(this.dataDir, "token");
  readonly clock = new ManualClock();
  readonly stopping = new AbortController();
  /** Log lines, as `level: message fields`. */
  readonly lines: string[] = [];
  readonly lookups: string[] = [];
  readonly dialed: string[] = [];
  readonly dialOptions: unknown[] = [];
  readonly requests: AutoConfigRequest[] = [];
  /** Replies to the first requests. Later ones get `issued`. */
  replies: ReturnType<Serve>[] = [];
  refusesDials = false;
  token = "";
  random = (): number => 0;

  readonly net: Net = {
    ...systemNet,
    resolve: async (host) => {
      this.lookups.push(host);
      if (host === "unknown.test") throw new RpcError("no such host");
      if (host === "bug.test") throw new TypeError("a bug");
      if (host === "silent.test") return never();
      return host === "two.test" ? ["192.0.2.1", "192.0.2.2"] : [host];
    },
    connect: async (to, options) => {
      this.dialed.push(hostPort(to));
      this.dialOptions.push(options);
      if (to.port === 2) return never();
      if (to.port === 1 || this.refusesDials) throw new RpcError("connection refused");
      return systemNet.connect({ host: "127.0.0.1", port: rpcPort }, options);
    },
  };

  constructor() {
    writeFileSync(this.tokenFile, "jwt-of-file\n");
  }

  start(configServers = ["192.0.2.9"], more: Partial<Config> = {}): Promise<AutoConfigResponse | undefined> {
    serve = (request) => {
      this.requests.push(request);
      return this.replies.length > 0 ? this.replies.shift() : issued;
    };
    const settings = new Settings({
      auto_config: { intro_token: this.token, intro_token_file: this.tokenFile },
    });
    const config = {
      ...base,
      dataDir: this.dataDir,
      join: { ...base.join, configServers },
      settings,
      ...more,
    };
    const log = listeningLog((level, message, fields) => {
      this.lines.push(`${level}: ${message} ${Object.values(fields ?? {}).join(" ")}`);
    });
    const { clock, net, random } = this;
    return getConfigured({ config, clock, log, net, random }, this.stopping.signal);
  }

  logged(level: string): string {
    return this.lines.filter((line) => line.startsWith(level)).join("\n");
  }

  /** Waits until the client has logged an error and paused, and returns the length of the pause. */
  async paused(): Promise<number> {
    await until("a pause", () => this.logged("error") !== "" && this.clock.timerCount > 0);
    return this.clock.nextMs - this.clock.monotonicMs();
  }
}

test("a stored response with a valid certificate needs no token and no server", async () => {
  const client = new Client();
  const text = responseText("stored", 1_000);
  writeFileSync(client.file, text);
  rmSync(client.tokenFile);

  expect(await client.start()).toEqual(parse(text));
  expect([client.lookups, client.dialed, readFileSync(client.file, "utf8")]).toEqual([[], [], text]);
  expect(client.logged("info")).toContain(client.file);
});

test.each([responseText("secret", 0), '{"Config":secret', '{"Config":"secret"}', "null", "{}", ""])(
  "replaces the stored response %p, with a warning that does not quote it",
  async (text) => {
    const client = new Client();
    writeFileSync(client.file, text);

    expect((await client.start())?.Certificate?.CertPEM).toBe("new");
    expect(parse(readFileSync(client.file, "utf8")).Certificate?.CertPEM).toBe("new");
    expect(client.logged("warn")).toContain(client.file);
    expect(client.logged("")).not.toContain("secret");
  },
);

test("rejects if the stored file exists but cannot be read", async () => {
  const client = new Client();
  mkdirSync(client.file);

  expect(await rejection(client.start())).toThrow(ProconsulError);
  expect(client.dialed).toEqual([]);
});

test("requests a certificate, and stores the response with the key for the next start", async () => {
  const client = new Client();
  const response = await client.start();
  const privateKey = response?.Certificate?.PrivateKeyPEM ?? "";
  expect(response).toEqual({
    ...issued,
    Certificate: { ...issued.Certificate, PrivateKeyPEM: privateKey },
  } as never);
  expect(client.requests).toMatchObject([{ Datacenter: "dc1", Node: "n1", JWT: "jwt-of-file" }]);
  expect(client.dialOptions).toMatchObject([{ timeoutMs: 30_000, localHost: "127.0.0.1" }]);

  const csr = client.requests[0]?.CSR ?? "";
  const der = Buffer.from(csr.replaceAll(/-----.*-----/gu, ""), "base64");
  expect(der.includes(createPublicKey(privateKey).export({ type: "spki", format: "der" }))).toBe(true);
  expect(readRequest(csr).uris).toEqual(["spiffe://unknown/agent/client/dc/dc1/id/n1"]);
  expect(client.logged("")).not.toMatch(/jwt-of-file|PRIVATE KEY|^warn|^error/mu);

  if (process.platform !== "win32") expect(statSync(client.file).mode & 0o777).toBe(0o600);
  expect(await client.start()).toEqual(response);
  expect([client.requests.length, client.clock.timerCount]).toEqual([1, 0]);
});

test("works without a data directory", async () => {
  expect((await new Client().start(undefined, { dataDir: undefined }))?.Certificate?.CertPEM).toBe("new");
});

test("sends its token only to a server that its CA has signed", async () => {
  const trusting = (ca_file: string): Partial<Config> => ({
    tls: tlsConfig({ ca_file, verify_outgoing: true, verify_server_hostname: true }, "").tls,
  });
  expect((await new Client().start(undefined, trusting(authority.caFile)))?.Certificate?.CertPEM).toBe("new");

  const client = new Client();
  const starting = client.start(undefined, trusting((await testAuthority(join(folder, "other"))).caFile));
  await client.paused();
  client.stopping.abort();
  expect([await starting, client.requests]).toEqual([undefined, []]);
});

test("prefers the configured token to the file", async () => {
  const client = new Client();
  client.token = " given ";
  await client.start();
  expect(client.requests).toMatchObject([{ JWT: "given" }]);
});

test.each([undefined, " \n", "a\nb"])(
  "reports a token file with %p, and waits for a usable one",
  async (text) => {
    const client = new Client();
    if (text === undefined) rmSync(client.tokenFile);
    else writeFileSync(client.tokenFile, text);
    const starting = client.start();
    const pauseMs = await client.paused();
    expect(client.logged("error")).toContain("auto_config.intro_token_file");
    expect(client.dialed).toEqual([]);

    writeFileSync(client.tokenFile, "later");
    client.clock.advance(pauseMs);
    await starting;
    expect(client.requests).toMatchObject([{ JWT: "later" }]);
  },
);

// Each accepted request creates an ACL token, so only one may succeed.
test("tries each address in the configured order, up to the first response", async () => {
  const client = new Client();
  await client.start(["unknown.test", "two.test:1", "[2001:db8::1]:1", "[2001:db8::2]", "192.0.2.9"]);

  expect(client.dialed).toEqual(["192.0.2.1:1", "192.0.2.2:1", "[2001:db8::1]:1", "[2001:db8::2]:8300"]);
  expect(client.requests).toHaveLength(1);
  expect(client.logged("error")).toMatch(/unknown\.test.*no such host|no such host.*unknown\.test/u);
  for (const address of client.dialed.slice(0, -1)) expect(client.logged("error")).toContain(address);
});

test("a cloud auto-join query is not a host name", async () => {
  const client = new Client();
  await client.start(["provider=none", "192.0.2.9"]);
  expect([client.lookups.includes("provider=none"), client.dialed]).toEqual([false, ["192.0.2.9:8300"]]);
});

test.each([
  { problem: "an error", reply: "Permission denied", reason: /Permission denied/u },
  { problem: "no certificate", reply: { ...issued, Certificate: null }, reason: /certificate/u },
  { problem: "no configuration", reply: { ...issued, Config: null }, reason: /\S/u },
])("asks the next server after a reply with $problem", async ({ reply, reason }) => {
  const client = new Client();
  client.replies = [reply];

  expect(await client.start(["two.test"])).toMatchObject({ Config: {}, Certificate: { CertPEM: "new" } });
  expect(client.dialed).toEqual(["192.0.2.1:8300", "192.0.2.2:8300"]);
  expect(client.logged("error")).toContain("192.0.2.1:8300");
  expect(client.logged("error")).toMatch(reason);
});

test("asks the next server after 30 seconds of silence", async () => {
  const client = new Client();
  client.replies = [undefined];
  const starting = client.start(["two.test"]);
  await until("the request", () => client.requests.length === 1);
  await client.clock.pass(29_999);
  expect(client.dialed).toHaveLength(1);

  client.clock.advance(1);
  expect((await starting)?.Certificate?.CertPEM).toBe("new");
});

test("failures are logged with the opening words of Consul's lines", async () => {
  const client = new Client();
  client.replies = ["Permission denied"];
  const starting = client.start();
  await client.paused();
  client.stopping.abort();
  await starting;

  expect(client.logged("error")).toMatch(/^error: AutoConfig\.InitialConfiguration RPC failed/mu);
  expect(client.logged("error")).toMatch(/^error: No server successfully responded/mu);
});

test("retries with backoff up to a minute, with fresh lookups and the current token", async () => {
  const client = new Client();
  client.refusesDials = true;
  const starting = client.start(["two.test"]);
  const pauses: number[] = [];
  while (pauses.length < 8) {
    client.clock.advance(pauses.at(-1) ?? 0);
    pauses.push(await client.paused());
  }
  expect(pauses).toEqual([1, 2, 4, 8, 16, 32, 60, 60].map((seconds) => seconds * 1_000));

  writeFileSync(client.tokenFile, "rotated");
  client.refusesDials = false;
  client.clock.advance(60_000);
  await starting;
  expect(client.requests).toMatchObject([{ JWT: "rotated" }]);
  expect([client.lookups.length, client.dialed.length]).toEqual([9, 17]);
});

test("pauses have jitter", async () => {
  const client = new Client();
  client.random = () => 100;
  const starting = client.start([]);
  expect(await client.paused()).toBeWithin(1_001, 2_000);
  client.stopping.abort();
  await starting;
});

test("rejects, without another request, if it cannot store the response", async () => {
  const client = new Client();
  mkdirSync(`${client.file}.tmp`);

  expect(await rejection(client.start(["two.test"]))).toThrow("auto-config.json");
  expect(client.requests).toHaveLength(1);
});

test("does not retry after a bug", async () => {
  expect(await rejection(new Client().start(["bug.test", "192.0.2.9"]))).toThrow(TypeError);
});

test.each<[string, string, (client: Client) => boolean]>([
  ["a lookup", "silent.test", ({ lookups }) => lookups.length > 0],
  ["a dial", "192.0.2.1:2", ({ dialed }) => dialed.length > 0],
  ["a call", "192.0.2.1", ({ requests }) => requests.length > 0],
])("an abort during %s ends the attempt at once, and quietly", async (step, first, isReached) => {
  const client = new Client();
  client.replies = [undefined];
  const starting = client.start([first, "192.0.2.9"]);
  await until(step, () => isReached(client));
  client.stopping.abort();

  expect(await starting).toBeUndefined();
  await settled();
  expect(client.dialed).not.toContain("192.0.2.9:8300");
  expect([client.logged("error"), client.clock.timerCount, existsSync(client.file)]).toEqual(["", 0, false]);
});

test("an abort ends a pause", async () => {
  const client = new Client();
  const starting = client.start(["192.0.2.1:1"]);
  await client.paused();
  client.stopping.abort();

  expect(await starting).toBeUndefined();
  await client.clock.pass(60_000);
  expect([client.dialed.length, client.clock.timerCount]).toEqual([1, 0]);
});

test("an earlier abort wins over a stored response", async () => {
  const client = new Client();
  writeFileSync(client.file, responseText("stored", 1_000));
  client.stopping.abort();
  expect(await client.start()).toBeUndefined();
});
