import { afterAll, expect, test } from "bun:test";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { connect, createServer, type AddressInfo, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServer as createTlsServer } from "node:tls";
import { Settings } from "../../config/settings.ts";
import { testLoad } from "../../config/testing/kit.ts";
import { messageOf } from "../../lib/errors.ts";
import { hostPort, type Net } from "../../lib/net.ts";
import { listeningLog } from "../../lib/testing/listening-log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { recordCases, type Draw, type Recorder } from "../../lib/testing/recorded.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { testAuthority } from "../../runtime/tls/testing/authority.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { autoConfigInitial as method } from "../../wire/rpc/auto-config-methods.ts";
import { PairReader, readRequestHeader, writeErrorReply, writeReply } from "../../wire/rpc/framing.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { AutoConfigResponse, type AutoConfigRequest } from "../../wire/structs/auto-config.ts";
import { readRequest } from "../../wire/x509/requests.ts";
import { getConfigured } from "./auto-config.ts";

const folder = mkdtempSync(join(tmpdir(), "auto-config-"));
const { cert, key } = await (await testAuthority(folder)).issue(["server.dc1.consul"]);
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

/** Decides the next reply; a string is an error. */
let serve: (request: AutoConfigRequest) => AutoConfigResponse | string;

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

/** Every name and address leads to this file's server, or fails without a connection. */
function scriptedNet(draw: Draw, record: Recorder): Net {
  return {
    ...systemNet,
    resolve: async (host) => {
      if (host === "unknown.test") throw new RpcError("no such host");
      return host === "two.test" ? ["192.0.2.1", "192.0.2.2"] : [host];
    },
    connect: async (to, options) => {
      record("connect", hostPort(to), options.timeoutMs, options.localHost);
      if (draw.chance(1, 2)) throw new RpcError("connection refused");
      return systemNet.connect({ host: "127.0.0.1", port: rpcPort }, options);
    },
  };
}

async function runCase(draw: Draw, record: Recorder): Promise<void> {
  const dataDir = join(folder, "data");
  const [file, tokenFile] = [join(dataDir, "auto-config.json"), join(dataDir, "token")];
  rmSync(dataDir, { recursive: true, force: true });
  mkdirSync(dataDir);
  const unusable = [responseText("old", 0), "{secret", "null", "{}"];
  if (draw.chance(1, 2)) writeFileSync(file, draw.oneOf([responseText("stored", 1_000), ...unusable]));
  const token = draw.oneOf(["of-file\n", "of-file", "of-file", " \n", "a\nb", undefined]);
  if (token !== undefined) writeFileSync(tokenFile, token);

  const intro_token = draw.oneOf(["", "", " given ", draw.oneOf([" ", "a\nb"])]);
  const addresses = ["unknown.test", "two.test:1", "192.0.2.3", "[2001:db8::1]"];
  const config = {
    ...base,
    dataDir: draw.mostly<string | undefined>(dataDir, [undefined]),
    join: { ...base.join, configServers: addresses.filter(() => draw.chance(2, 3)) },
    settings: new Settings({ auto_config: { intro_token, intro_token_file: tokenFile } }),
  };
  serve = ({ CSR, ...request }) => {
    const { uris, dnsNames } = readRequest(CSR);
    record("request", request, uris, dnsNames);
    const full = AutoConfigResponse.json.parse(
      JSON.parse(responseText("new", 60_000)),
      "",
    ) as AutoConfigResponse;
    return draw.oneOf([
      full,
      full,
      "Permission denied",
      { ...full, Certificate: null },
      { ...full, Config: null },
    ]);
  };

  // A pause ends at once, and the third ends the case. The token file may appear during the first.
  const ending = new AbortController();
  const clock = new ManualClock();
  let pauseCount = 0;
  const after = clock.after.bind(clock);
  clock.after = (delayMs, fire) => {
    if (delayMs >= 10_000) return after(delayMs, fire);
    record("pause", delayMs);
    pauseCount += 1;
    if (pauseCount === 1 && draw.chance(1, 2)) writeFileSync(tokenFile, "later");
    queueMicrotask(pauseCount === 3 ? () => ending.abort() : fire);
    return { [Symbol.dispose]: () => undefined };
  };
  const stable = (text = ""): string => text.replaceAll(folder, "").replace(/-----BEGIN[^"]*/gu, "KEY");
  const log = listeningLog((level, message, fields) =>
    record(stable(`${level}: ${message}`), stable(JSON.stringify(fields))),
  );

  const deps = { config, clock, log, net: scriptedNet(draw, record), random: (limit: number) => limit / 4 };
  const response = await getConfigured(deps, ending.signal).catch(messageOf);
  record(`result: ${typeof response}`, stable(JSON.stringify(response)));
  if (!existsSync(file)) return;
  const text = stable(readFileSync(file, "utf8"));
  record("file", text);
  if (text.includes("KEY") && process.platform !== "win32") expect(statSync(file).mode & 0o777).toBe(0o600);
}

test("seeded files and servers give the recorded requests, log lines and results", async () => {
  expect(await recordCases(60, runCase)).toMatchInlineSnapshot(`
    "198 connect
    198 debug: making AutoConfig.InitialConfiguration RPC
    231 error: AutoConfig.InitialConfiguration RPC failed
    69 error: No server successfully responded to the auto-config request
    6 error: auto_config.intro_token has a second line (line 2): it must hold only the
    7 error: auto_config.intro_token_file: /data/token has a second line (line 2): it
    16 error: auto_config.intro_token_file: /data/token is empty
    7 error: auto_config.intro_token_file: there is no file /data/token
    41 file
    3 info: read persisted configuration
    57 info: retrieving initial agent auto configuration remotely
    105 pause
    105 request
    34 result: object
    26 result: undefined
    3 warn: the persisted configuration cannot be read: requesting a new one from the
    12 warn: the persisted configuration has expired: requesting a new one from the ser
    7801c74a18873550"
  `);
});
