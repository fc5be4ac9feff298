/** The gRPC listeners of a running agent, as seen by clients. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf } from "../../src/lib/errors.ts";
import { leafTools } from "../../src/runtime/certificates/leaf-tools.ts";
import { encodeMessage } from "../../src/wire/dns/encode.ts";
import { decodeMessage } from "../../src/wire/dns/decode.ts";
import { ProtoWriter } from "../../src/wire/protobuf/encode.ts";
import { must } from "../../src/lib/assert.ts";
import { decodeProto } from "../../src/wire/protobuf/decode.ts";
import { ProtoMessage } from "../../src/wire/protobuf/testing/raw-message.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { runCommand } from "../../tools/harness/cluster.ts";
import { GrpcClient } from "../support/grpc-client.ts";
import { haveGoProgram } from "../../tools/harness/needs.ts";

const folder = mkdtempSync(join(tmpdir(), "grpc-client-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const goClient = join(folder, "grpc-client");
const hasGoClient = haveGoProgram("a client of grpc-go", {
  cwd: join(import.meta.dirname, "../../interop/grpc-client"),
  program: goClient,
  argv: ["."],
});

let agent: AgentProcess;
let client: GrpcClient;

beforeAll(async () => {
  agent = await startAgent();
  client = new GrpcClient(agent.grpcPort);
}, 120_000);
afterAll(async () => {
  client[Symbol.dispose]();
  await agent[Symbol.asyncDispose]();
});

const put = async (path: string, body: unknown): Promise<void> => {
  const response = await fetch(agent.httpUrl + path, { method: "PUT", body: JSON.stringify(body) });
  expect(response.status).toBe(200);
};

const refusalOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => "answered",
    (error: unknown) => messageOf(error),
  );

/** Encodes a protobuf request from string and integer fields. */
function message(fields: Readonly<Record<number, string | number>>): Uint8Array {
  const writer = new ProtoWriter();
  for (const [fieldNumber, value] of Object.entries(fields)) {
    if (typeof value === "number") writer.int(Number(fieldNumber), value);
    else writer.text(Number(fieldNumber), value);
  }
  return writer.bytes();
}

/** Registers a check and returns its status after the first run. */
async function statusOf(check: Readonly<Record<string, unknown>>): Promise<string> {
  const id = JSON.stringify(check);
  await put("/v1/agent/check/register", {
    ID: id,
    Name: id,
    Interval: "100ms",
    Status: "warning",
    ...check,
  });
  for (;;) {
    const checks = (await (await fetch(`${agent.httpUrl}/v1/agent/checks`)).json()) as Readonly<
      Record<string, { readonly Status: string; readonly Output: string }>
    >;
    const found = checks[id];
    if (found !== undefined && found.Status !== "warning") return `${found.Status} ${found.Output}`;
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

test.skipIf(!hasGoClient)("grpc-go without TLS is served although its :authority is empty", async () => {
  const { stdout, stderr } = await runCommand(goClient, [`127.0.0.1:${agent.grpcPort}`], {});
  expect(stderr + stdout).toBe("SERVING\n".repeat(4));
});

test("a gRPC check passes on both listeners and fails for an unknown service", async () => {
  const [clear, secure] = [`127.0.0.1:${agent.grpcPort}`, `127.0.0.1:${agent.grpcPort + 1}`];
  expect(await statusOf({ GRPC: clear })).toBe(`passing gRPC check ${clear}: success`);
  expect(await statusOf({ GRPC: `${clear}/hashicorp.consul.dns.DNSService` })).toStartWith("passing");
  expect(await statusOf({ GRPC: secure, GRPCUseTLS: true, TLSSkipVerify: true })).toBe(
    `passing gRPC check ${secure}: success`,
  );
  expect(await statusOf({ GRPC: `${clear}/nobody` })).toContain("code = NotFound desc = unknown service");
}, 60_000);

test("WatchServers lists the servers", async () => {
  const path = "/hashicorp.consul.serverdiscovery.ServerDiscoveryService/WatchServers";
  const self = (await (await fetch(`${agent.httpUrl}/v1/agent/self`)).json()) as {
    readonly Config: { readonly NodeID: string; readonly Version: string };
  };
  for (const isWan of [0, 1]) {
    const server = new ProtoMessage(
      new ProtoMessage(await client.call(path, message({ 1: isWan }))).bytes(1),
    );
    expect([server.text(1), server.text(2), server.text(3)]).toEqual([
      self.Config.NodeID,
      "127.0.0.1",
      self.Config.Version,
    ]);
  }
});

test("DNS queries are answered", async () => {
  const question = encodeMessage(
    {
      id: 7,
      response: false,
      opcode: 0,
      authoritative: false,
      truncated: false,
      recursionDesired: true,
      recursionAvailable: false,
      checkingDisabled: false,
      rcode: 0,
      answers: [],
      authority: [],
      additional: [],
      edns: undefined,
      questions: [{ name: "n1.node.consul.", type: 1, class: 1 }],
    },
    { compress: true },
  );
  const writer = new ProtoWriter();
  writer.chunk(1, question);
  const path = "/hashicorp.consul.dns.DNSService/Query";
  expect(await refusalOf(client.call(path, writer.bytes()))).toContain(
    "status 3: error protocol type not set: PROTOCOL_UNSET_UNSPECIFIED",
  );
  writer.int(2, 2);
  const response = decodeMessage(new ProtoMessage(await client.call(path, writer.bytes())).bytes(1));
  expect([response.id, response.rcode, response.answers.length]).toEqual([7, 0, 1]);
});

describe("the certificate authority", () => {
  const service = "/hashicorp.consul.connectca.ConnectCAService";

  test("signs a leaf certificate that chains to its roots", async () => {
    const roots = new ProtoMessage(await client.call(`${service}/WatchRoots`));
    const root = new ProtoMessage(roots.bytes(3));
    expect([root.text(1), root.bool(7)]).toEqual([roots.text(1), true]);
    const uri = `spiffe://${roots.text(2)}/ns/default/dc/dc1/svc/web`;
    const { request } = await leafTools.request({ uri, dnsNames: [], ipAddresses: [] });
    const signed = new ProtoMessage(await client.call(`${service}/Sign`, message({ 1: request })));
    const leaf = new X509Certificate(signed.text(2));
    expect(leaf.subjectAltName).toBe(`URI:${uri}`);
    expect(leaf.verify(new X509Certificate(root.text(5)).publicKey)).toBe(true);
  });

  test("reports when a root was rotated out", async () => {
    const beganMs = Date.now();
    await put("/v1/connect/ca/configuration", {
      Provider: "consul",
      Config: { PrivateKeyType: "ec", PrivateKeyBits: 384 },
    });
    const fields = decodeProto(await client.call(`${service}/WatchRoots`));
    const roots = fields.flatMap((one) =>
      one.fieldNumber === 3 && one.kind === "bytes" ? [new ProtoMessage(one.value)] : [],
    );
    expect(roots).toHaveLength(2);
    const old = must(
      roots.find((root) => !root.bool(7)),
      "one is out of use",
    );
    expect(new ProtoMessage(old.bytes(8)).int(1)).toBeWithin(
      Math.floor(beganMs / 1000),
      Date.now() / 1000 + 1,
    );
  });

  test("reports why it rejects a CSR", async () => {
    expect(await refusalOf(client.call(`${service}/Sign`))).toContain("status 3: CSR is required");
    expect(await refusalOf(client.call(`${service}/Sign`, message({ 1: "x" })))).toContain(
      "status 3: no PEM-encoded data found",
    );
    const uri = "spiffe://elsewhere.consul/ns/default/dc/dc1/svc/web";
    const { request } = await leafTools.request({ uri, dnsNames: [], ipAddresses: [] });
    expect(await refusalOf(client.call(`${service}/Sign`, message({ 1: request })))).toStartWith(
      "status 3: SPIFFE ID",
    );
  });
});

describe("Envoy bootstrap parameters", () => {
  const path = "/hashicorp.consul.dataplane.DataplaneService/GetEnvoyBootstrapParams";

  test("follow the service registration", async () => {
    await put("/v1/agent/service/register", {
      Name: "web-proxy",
      Kind: "connect-proxy",
      Port: 1,
      Proxy: { DestinationServiceName: "web", Config: { a: 1 } },
    });
    const nodes = (await (await fetch(`${agent.httpUrl}/v1/catalog/node-services/n1`)).json()) as {
      readonly Node: { readonly ID: string };
    };
    const central = { Config: { central: "from-defaults" }, AccessLogs: { Enabled: true } };
    await put("/v1/config", { Kind: "proxy-defaults", Name: "global", ...central });
    // Newer dataplanes send `proxy_id` (6) instead of `service_id` (3).
    for (const request of [
      { 1: nodes.Node.ID, 3: "web-proxy" },
      { 2: "n1", 6: "web-proxy" },
    ]) {
      // The catalog receives the service shortly after the agent does.
      let params: ProtoMessage | undefined;
      while (params === undefined) {
        params = await client.call(path, message(request)).then(
          (bytes) => new ProtoMessage(bytes),
          (error: unknown) => {
            expect(String(error)).toContain("Service not found");
            return undefined;
          },
        );
      }
      expect([1, 2, 5, 7, 8].map((field) => (field === 1 ? params?.int(1) : params?.text(field)))).toEqual([
        2,
        "web",
        "dc1",
        nodes.Node.ID,
        "n1",
      ]);
      expect(new TextDecoder().decode(params.bytes(6))).toContain("from-defaults");
      expect(params.text(10)).toBe("web");
      expect(params.texts(9)).toEqual([expect.stringContaining("StdoutAccessLog")]);
    }
  }, 30_000);

  test.each([
    [{}, "status 3: Node ID or name required to lookup the service"],
    [{ 2: "nobody" }, "status 5: node not found"],
    [{ 1: "nobody" }, "status 13: Failure looking up service"],
    [{ 1: "00000000-0000-0000-0000-000000000000" }, "status 5: node not found"],
    [{ 2: "n1", 3: "nothing" }, "status 5: Service not found"],
  ])("%j: %s", async (fields, refusal) => {
    expect(await refusalOf(client.call(path, message(fields)))).toContain(refusal);
  });
});

test.each([
  ["/hashicorp.consul.acl.ACLService/Login", "status 9: ACL support disabled"],
  ["/a.B/C", "status 12: unknown service a.B"],
  [
    "/hashicorp.consul.dns.DNSService/C",
    "status 12: unknown method C for service hashicorp.consul.dns.DNSService",
  ],
  ["/hashicorp.consul.dns.DNSService/toString", "status 12: unknown method toString"],
  ["/nowhere", 'status 12: malformed method name: "/nowhere"'],
])("%s is refused", async (path, refusal) => {
  expect(await refusalOf(client.call(path))).toContain(refusal);
});
