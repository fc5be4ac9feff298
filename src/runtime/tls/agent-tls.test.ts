/** Tests RPC TLS on real sockets: which peers are accepted, and how rejections are logged. */
import { afterAll, describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { connect as connectTls } from "node:tls";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testLoad } from "../../config/testing/kit.ts";
import { messageOf } from "../../lib/errors.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import type { NetListener } from "../../lib/net.ts";
import { RpcListener, defaultRpcListenerOptions } from "../../rpc/rpc-server.ts";
import { RpcPool, serverPoolOptions } from "../../rpc/rpc-pool.ts";
import { testMethod, testService } from "../../rpc/testing/kit.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { statusLeader } from "../../wire/rpc/methods.ts";
import { rpcType } from "../../wire/rpc/rpc-type.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { systemClock } from "../clock.ts";
import { systemNet } from "../net/system-net.ts";
import { AgentTls } from "./agent-tls.ts";
import { testAuthority, tlsConfig, type IssuedFiles } from "./testing/authority.ts";
import type { SnapshotService } from "../../ports/snapshots.ts";

type Keys = Readonly<Record<string, string | boolean>>;

const folder = mkdtempSync(join(tmpdir(), "agent-tls-"));
const ours = await testAuthority(join(folder, "ours"));
const theirs = await testAuthority(join(folder, "theirs"));
const files = ({ certFile, keyFile }: IssuedFiles): Keys => ({ cert_file: certFile, key_file: keyFile });
const server = files(await ours.issue(["server.dc1.consul", "localhost"]));
const client = files(await ours.issue(["client.dc1.consul"]));
const trusting = { ca_file: ours.caFile };
const guarded = { ...trusting, ...server, verify_incoming: true, verify_outgoing: true };
const strict = { ...guarded, verify_server_hostname: true };

const closers: (() => Promise<void>)[] = [];
afterAll(async () => {
  for (const close of closers) await close();
  rmSync(folder, { recursive: true });
});

const noSnapshots: SnapshotService = {
  save: () => Promise.reject(new RpcError("no snapshots here")),
  authorize: () => Promise.resolve(),
  restore: () => Promise.reject(new RpcError("no snapshots here")),
};

/** A log whose lines can be awaited. */
class Lines {
  readonly all: string[] = [];
  readonly log: Log;

  constructor() {
    const record = (message: string, fields: object = {}): void => {
      const known = Object.entries(fields).filter(([name, value]) => name !== "from" && value !== undefined);
      this.all.push([message, ...known.map(([name, value]) => `${name}=${value}`)].join(" "));
    };
    this.log = { ...silentLog, warn: record, error: record, named: () => this.log };
  }

  async first(): Promise<string> {
    while (this.all.length === 0) await new Promise((tick) => setTimeout(tick, 5));
    return this.all[0] ?? "";
  }
}

interface TestServer {
  readonly port: number;
  readonly tls: AgentTls;
  readonly inbound: RpcListener;
  readonly lines: Lines;
  /** Connections that were handed to Raft. */
  readonly raft: string[];
}

async function serve(keys: Keys, firstByteTimeoutMs = 2_000): Promise<TestServer> {
  const lines = new Lines();
  const { log } = lines;
  const tls = new AgentTls(tlsConfig(keys), log);
  const rpcListener = new RpcListener(
    {
      service: testService([testMethod(statusLeader, () => Promise.resolve("10.0.0.1:8300"))]),
      snapshots: noSnapshots,
      clock: systemClock,
      log,
      metrics: noMetrics,
      tls,
    },
    { ...defaultRpcListenerOptions, firstByteTimeoutMs, connectionsPerClientMax: 1_000 },
  );
  const raft: string[] = [];
  const greet = (connection: { write(bytes: Uint8Array): boolean }): void => {
    raft.push("in");
    connection.write(Buffer.from("raft"));
  };
  rpcListener.register(rpcType.raft, greet, { isForServers: true });
  const listener: NetListener = await rpcListener.listen(systemNet, { host: "127.0.0.1", port: 0 });
  closers.push(async () => {
    rpcListener.close();
    await listener.close();
  });
  return { port: listener.address.port, tls, inbound: rpcListener, lines, raft };
}

function caller(keys: Keys, flags?: string): { readonly pool: RpcPool; readonly lines: Lines } {
  const lines = new Lines();
  const tls = new AgentTls(tlsConfig(keys, flags), lines.log);
  const pool = new RpcPool({ net: tls.secured(systemNet), clock: systemClock }, serverPoolOptions);
  closers.push(() => Promise.resolve(pool.close()));
  return { pool, lines };
}

/** Returns the result of an RPC to the server, or its error message. */
async function send(pool: RpcPool, { port }: TestServer): Promise<string> {
  const request = DCSpecificRequest.make({ Datacenter: "dc1" });
  try {
    return await pool.call(
      { name: "s1", rpc: { host: "127.0.0.1", port } },
      { method: statusLeader, request, timeoutMs: 10_000 },
    );
  } catch (error) {
    return messageOf(error).replace(/127\.0\.0\.1:\d+/gu, "SERVER");
  }
}

const response = "10.0.0.1:8300";
const client1 = { ...trusting, ...client };

describe("accepted connections", () => {
  test.each<readonly [string, Keys, Keys]>([
    ["in the clear, where nobody asks for more", { ...trusting, ...server }, {}],
    [
      "with TLS, where the server only can",
      { ...trusting, ...server },
      { ...trusting, verify_outgoing: true },
    ],
    ["with a certificate", guarded, { ...client1, verify_outgoing: true }],
    [
      "with a certificate, at a server that proves to be one",
      strict,
      { ...client1, verify_server_hostname: true },
    ],
    [
      "with the least version that both know",
      { ...guarded, tls_min_version: "TLSv1_3" },
      { ...client1, verify_outgoing: true },
    ],
    [
      "with a cipher that both know",
      { ...guarded, tls_cipher_suites: "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384" },
      { ...client1, verify_outgoing: true, tls_cipher_suites: "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384" },
    ],
  ])("%s", async (_, serverKeys, clientKeys) => {
    const { pool } = caller(clientKeys, "");
    expect(await send(pool, await serve(serverKeys))).toBe(response);
  });
});

test("trusts an intermediate CA without its root", async () => {
  const between = await testAuthority(join(folder, "between"), true);
  const keys = { ...strict, ca_file: between.caFile, ...files(await between.issue(["server.dc1.consul"])) };
  expect(await send(caller(keys).pool, await serve(keys))).toBe(response);
});

describe("the server rejects and logs", () => {
  test("a plaintext peer", async () => {
    const server1 = await serve(guarded);
    expect(await send(caller({}).pool, server1)).not.toBe(response);
    expect(await server1.lines.first()).toBe("Non-TLS connection attempted with VerifyIncoming set");
  });

  test.each<readonly [string, () => Promise<Keys>, string]>([
    ["without a certificate", () => Promise.resolve({}), "reason=tls: client didn't provide a certificate"],
    [
      "of another authority",
      async () => files(await theirs.issue(["client.dc1.consul"])),
      "certificate=client.dc1.consul reason=tls: failed to verify certificate: x509: certificate signed by unknown authority",
    ],
    [
      "whose certificate has expired",
      async () => files(await ours.issue(["client.dc1.consul"], 30)),
      "certificate=client.dc1.consul reason=tls: failed to verify certificate: x509: certificate has expired or is not yet valid",
    ],
  ])("a client %s", async (_, keys, reason) => {
    const server1 = await serve(guarded);
    const { pool } = caller({ ...trusting, ...(await keys()), verify_outgoing: true }, "");
    expect(await send(pool, server1)).not.toBe(response);
    expect(await server1.lines.first()).toBe(`refused a TLS connection ${reason}`);
  });
});

describe("the client rejects and logs a server", () => {
  test.each<readonly [string, () => Promise<Keys>, string]>([
    [
      "one that is none",
      () => Promise.resolve(client),
      "tls: failed to verify certificate: x509: certificate is valid for client.dc1.consul, not server.dc1.consul",
    ],
    [
      "one of another datacenter",
      async () => files(await ours.issue(["server.dc2.consul"])),
      "tls: failed to verify certificate: x509: certificate is valid for server.dc2.consul, not server.dc1.consul",
    ],
    [
      "one of another authority",
      async () => files(await theirs.issue(["server.dc1.consul"])),
      "tls: failed to verify certificate: x509: certificate signed by unknown authority",
    ],
    [
      "one whose certificate has expired",
      async () => files(await ours.issue(["server.dc1.consul"], 30)),
      "tls: failed to verify certificate: x509: certificate has expired or is not yet valid",
    ],
  ])("%s", async (_, keys, reason) => {
    const server1 = await serve({ ...trusting, ...(await keys()) });
    const { pool, lines } = caller({ ...client1, verify_server_hostname: true }, "");
    expect(await send(pool, server1)).toBe(
      `rpc error getting client: failed to get conn: dial tcp SERVER: ${reason}`,
    );
    await send(pool, server1);
    expect(lines.all).toEqual([
      expect.stringMatching(/^no TLS connection to a server to=127\.0\.0\.1:\d+ .*reason=/u),
    ]);
    expect(lines.all[0]).toEndWith(`reason=${reason} suggested_action=run proconsul operator diagnose`);
  });

  test("one without TLS", async () => {
    const server1 = await serve({});
    const { pool } = caller({ ...client1, verify_outgoing: true }, "");
    expect(await send(pool, server1)).toContain("the peer closed the connection during the handshake");
    expect(await server1.lines.first()).toContain("this server has no certificate");
  });
});

describe("Raft", () => {
  /** Opens a Raft connection over TLS. */
  async function joinRaft({ port }: TestServer, keys: Keys): Promise<string> {
    const tls = new AgentTls(tlsConfig({ ...trusting, ...keys, verify_outgoing: true }), silentLog);
    const connection = await tls
      .secured(systemNet)
      .connect({ host: "127.0.0.1", port }, { timeoutMs: 10_000 });
    connection.write(Uint8Array.of(rpcType.raft));
    return new Promise((resolve) => {
      connection.handle({
        data: (bytes) => {
          connection.destroy();
          resolve(Buffer.from(bytes).toString());
        },
        ended: () => connection.destroy(),
        closed: () => resolve("closed"),
      });
    });
  }

  test("accepts only this datacenter's servers if hostnames are verified", async () => {
    const strictly = await serve(strict);
    expect(await joinRaft(strictly, server)).toBe("raft");
    expect(await joinRaft(strictly, client)).toBe("closed");
    expect(await strictly.lines.first()).toBe(
      "refused a connection that only servers may make reason=the certificate is for DNS:client.dc1.consul, not for server.dc1.consul",
    );
    expect(await joinRaft(await serve(guarded), client)).toBe("raft");
  });
});

describe("native TLS", () => {
  /** Returns the negotiated protocol, or the failure. */
  async function native(
    { port }: TestServer,
    protocol: string,
    keys: IssuedFiles | undefined,
  ): Promise<string> {
    const socket = connectTls({
      port,
      host: "127.0.0.1",
      servername: "server.dc1.consul",
      ALPNProtocols: [protocol],
      rejectUnauthorized: false,
      ...(keys === undefined ? {} : { cert: keys.cert, key: keys.key }),
    });
    const { promise, resolve } = Promise.withResolvers<string>();
    socket.on("error", () => resolve("refused"));
    socket.on("close", () => resolve("refused"));
    socket.on("data", (bytes) => resolve(String(bytes)));
    const got = await promise;
    socket.destroy();
    return got;
  }

  test("selects the protocol by ALPN and always requires a client certificate", async () => {
    const open = await serve({ ...trusting, ...server });
    const local = await ours.issue(["server.dc1.consul"]);
    expect(await native(open, "consul/raft", local)).toBe("raft");
    expect(await native(open, "consul/raft", undefined)).toBe("refused");
    expect(await native(open, "consul/raft", await theirs.issue(["server.dc1.consul"]))).toBe("refused");
    expect(open.raft).toHaveLength(1);
  });

  test.each(["consul/raft", "consul/wan-gossip/packet"])("stops counting a refused %s", async (protocol) => {
    const strictly = await serve(strict);
    expect(await native(strictly, protocol, await ours.issue(["client.dc1.consul"]))).toBe("refused");
    while (strictly.inbound.connectionCount > 0) await new Promise((tick) => setTimeout(tick, 5));
  });
});

test("a reload affects new connections and keeps open ones", async () => {
  const server1 = await serve(guarded);
  const { pool } = caller({ ...client1, verify_outgoing: true }, "");
  expect(await send(pool, server1)).toBe(response);
  const next = { ca_file: theirs.caFile, ...files(await theirs.issue(["server.dc1.consul"])) };
  expect(() =>
    server1.tls.prepareReload(tlsConfig({ ...next, key_file: String(server["key_file"]) })),
  ).toThrow("Failed to load cert/key pair");
  expect(await send(caller({ ...client1, verify_outgoing: true }, "").pool, server1)).toBe(response);
  server1.tls.prepareReload(tlsConfig({ ...next, verify_incoming: true, verify_outgoing: true }))();
  expect(await send(pool, server1)).toBe(response);
  expect(await send(caller({ ...client1, verify_outgoing: true }, "").pool, server1)).toContain(
    "unknown authority",
  );
  const theirClient = files(await theirs.issue(["client.dc1.consul"]));
  const { pool: other } = caller({ ca_file: theirs.caFile, ...theirClient, verify_outgoing: true }, "");
  expect(await send(other, server1)).toBe(response);
});

test("with auto_encrypt, RPCs wait for the certificate and then present it", async () => {
  const server1 = await serve(guarded);
  const tls = new AgentTls(
    testLoad("-config-file f.json", { "f.json": { auto_encrypt: { tls: true } } }).config,
    silentLog,
  );
  const pool = new RpcPool({ net: tls.secured(systemNet), clock: systemClock }, serverPoolOptions);
  closers.push(() => Promise.resolve(pool.close()));
  const requested = send(pool, server1);
  const issuer = await testAuthority(join(folder, "issuer"));
  const issued = await issuer.issueFor(["spiffe://x.consul/agent/client/dc/dc1/id/c1"]);
  const authority = readFileSync(issuer.caFile, "utf8");
  server1.tls.trustClients([authority]);
  tls.use({
    cert: issued.cert,
    key: issued.key,
    serverAuthorities: [readFileSync(ours.caFile, "utf8")],
    clientAuthorities: [authority],
    verifyServerHostname: true,
  });
  expect(await requested).toBe(response);
  expect(server1.lines.all).toEqual([]);
});

test("accepts mesh CA certificates only if they identify an agent", async () => {
  const server1 = await serve(guarded);
  const mesh = await testAuthority(join(folder, "mesh"));
  server1.tls.trustClients([readFileSync(mesh.caFile, "utf8")]);
  const callAs = async (uris: readonly string[]): Promise<string> => {
    const tls = new AgentTls(tlsConfig({ ca_file: ours.caFile, verify_outgoing: true }, ""), silentLog);
    const pair = uris.length === 0 ? await mesh.issue(["client.dc1.consul"]) : await mesh.issueFor(uris);
    tls.use({ ...pair, serverAuthorities: [], clientAuthorities: [], verifyServerHostname: true });
    const pool = new RpcPool({ net: tls.secured(systemNet), clock: systemClock }, serverPoolOptions);
    closers.push(() => Promise.resolve(pool.close()));
    return send(pool, server1);
  };
  for (const path of ["ns/default/dc/dc1/svc/web", "gateway/mesh/dc/dc1"]) {
    expect(await callAs([`spiffe://x.consul/${path}`])).not.toBe(response);
  }
  expect(await callAs([])).not.toBe(response);
  expect(await server1.lines.first()).toContain("is for a service of the mesh, not for an agent");
  expect(await callAs(["spiffe://x.consul/agent/client/dc/dc1/id/c1"])).toBe(response);
  expect(await send(caller({ ...client1, verify_outgoing: true }, "").pool, server1)).toBe(response);
});

describe("misbehaving clients", () => {
  test.each<readonly [string, readonly (string | Uint8Array)[]]>([
    ["say nothing behind the byte for TLS", [Uint8Array.of(rpcType.tls)]],
    ["speak plain to TLS", [Uint8Array.of(rpcType.tls), "GET / HTTP/1.1\r\n\r\n"]],
    ["send half a greeting", [Uint8Array.of(rpcType.tls, 22, 3, 1, 2, 0, 1, 0, 1, 252, 3, 3)]],
    ["send half a greeting at once", [Uint8Array.of(22, 3, 1, 2, 0, 1, 0, 1, 252, 3, 3)]],
  ])("clients that %s time out", async (_, pieces) => {
    const server1 = await serve(guarded, 300);
    const socket = connect({ host: "127.0.0.1", port: server1.port });
    socket.on("error", () => undefined);
    socket.resume();
    for (const piece of pieces) socket.write(piece);
    await once(socket, "close");
    expect(await server1.lines.first()).toStartWith("refused a TLS connection reason=");
  });

  test("arbitrary bytes close the connection without affecting other clients", async () => {
    const server1 = await serve(guarded, 100);
    const first = fc.constantFrom(rpcType.tls, rpcType.uncheckedTls, 22, 21, 128, 255);
    const greeting = fc.constantFrom([], [22, 3, 1], [22, 3, 1, 0, 5, 1, 0, 0, 1, 3], [21, 3, 3, 0, 2, 1, 0]);
    const rest = fc.array(fc.uint8Array({ minLength: 1, maxLength: 60 }), { maxLength: 4 });
    const course = fc.record({ first, greeting, rest, ends: fc.boolean() });
    await fc.assert(
      fc.property(course, async (one) => {
        const socket = connect({ host: "127.0.0.1", port: server1.port, allowHalfOpen: true });
        socket.on("error", () => undefined);
        socket.resume();
        socket.write(Uint8Array.of(one.first, ...one.greeting));
        for (const chunk of one.rest) socket.write(chunk);
        if (one.ends) socket.end();
        await once(socket, "end").catch(() => undefined);
        socket.destroy();
      }),
      { numRuns: 20 },
    );
    while (server1.inbound.connectionCount > 0) await new Promise((tick) => setTimeout(tick, 5));
    // On a busy machine, the valid handshake may time out too.
    const { pool } = caller({ ...client1, verify_outgoing: true }, "");
    while ((await send(pool, server1)) !== response);
  });

  test("a client that sends on after an invalid request is not counted once it closes", async () => {
    const server1 = await serve(guarded);
    const tls = new AgentTls(tlsConfig({ ...client1, verify_outgoing: true }, ""), silentLog);
    const connection = await tls
      .secured(systemNet)
      .connect({ host: "127.0.0.1", port: server1.port }, { timeoutMs: 10_000 });
    // 0xc1 is not MessagePack.
    connection.write(Uint8Array.of(rpcType.single, 0xc1));
    await new Promise<void>((ended) => {
      connection.handle({ data: () => undefined, ended, closed: () => undefined });
    });
    connection.write(new Uint8Array(8 * defaultRpcListenerOptions.yamux.windowBytes));
    connection.end();
    while (server1.inbound.connectionCount > 0) await new Promise((tick) => setTimeout(tick, 5));
  });

  test("serves 100 concurrent clients without leaking connections", async () => {
    const server1 = await serve(guarded, 60_000);
    const tls = new AgentTls(tlsConfig({ ...client1, verify_outgoing: true }, ""), silentLog);
    const pools = Array.from(
      { length: 100 },
      () => new RpcPool({ net: tls.secured(systemNet), clock: systemClock }, serverPoolOptions),
    );
    const all = await Promise.all(pools.map((pool) => send(pool, server1)));
    expect(new Set(all)).toEqual(new Set([response]));
    expect(server1.inbound.connectionCount).toBe(100);
    for (const pool of pools) pool.close();
    while (server1.inbound.connectionCount > 0) await new Promise((tick) => setTimeout(tick, 5));
  });
});
