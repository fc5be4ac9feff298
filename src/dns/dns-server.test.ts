import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { KeyedBuckets } from "../lib/async/keyed-buckets.ts";
import { silentLog, type Log } from "../lib/log.ts";
import { MemoryNet } from "../lib/testing/memory-net.ts";
import { noMetrics, type Metrics } from "../lib/metrics.ts";
import { Retention } from "../lib/retention/retention.ts";
import type { Net } from "../lib/net.ts";
import { seededRng } from "../lib/rng.ts";
import { systemClock } from "../runtime/clock.ts";
import { systemNet } from "../runtime/net/system-net.ts";
import { decodeMessage } from "../wire/dns/decode.ts";
import { encodeMessage } from "../wire/dns/encode.ts";
import {
  blankQuery,
  classInternet,
  dnsType,
  rcode,
  type DnsMessage,
  type Edns,
} from "../wire/dns/message.ts";
import { RpcError, type Rpc } from "../wire/rpc/method.ts";
import { CheckServiceNode, IndexedCheckServiceNodes, Node } from "../wire/structs/catalog.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { DnsServer } from "./dns-server.ts";
import { FrameReader, framed } from "./frames.ts";
import { Recursors } from "./recursor.ts";
import { DnsResolver } from "./resolver.ts";
import type { DnsSettings } from "./settings.ts";
import { testSettings } from "./testing/kit.ts";

function instances(count: number): readonly CheckServiceNode[] {
  return Array.from({ length: count }, (_, index) =>
    CheckServiceNode.make({
      Node: Node.make({
        Node: `n${index}`,
        Address: `10.0.${Math.floor(index / 250)}.${(index % 250) + 1}`,
        Datacenter: "dc1",
      }),
      Service: NodeService.make({ ID: "web", Service: "web", Port: 80 }),
    }),
  );
}

/** Fake catalog with a single service. */
function catalog(nodes: readonly CheckServiceNode[]): Rpc {
  return {
    call: async (method, request) => {
      if (method.name !== "Health.ServiceNodes") throw new RpcError("boom");
      const { ServiceName: name, Datacenter: dc } = request as { ServiceName: string; Datacenter: string };
      if (dc !== "dc1") throw new RpcError("No path to datacenter");
      return IndexedCheckServiceNodes.make({ Nodes: name === "web" ? nodes : [] }) as never;
    },
  };
}

interface World {
  readonly log?: Log;
  readonly net?: Net;
  readonly rpc?: Rpc;
  readonly metrics?: Metrics;
  readonly sources?: KeyedBuckets;
}

async function startServer(
  nodes: readonly CheckServiceNode[],
  changed: Partial<DnsSettings> = {},
  { net = systemNet, rpc = catalog(nodes), metrics = noMetrics, log = silentLog, sources }: World = {},
) {
  const local = { ...testSettings, ...changed };
  const rng = seededRng(1);
  const common = { net, clock: systemClock, log };
  const random = (limit: number): number => rng.below(limit);
  const resolver = new DnsResolver({
    settings: () => local,
    rpc,
    recursors: new Recursors({ ...common, random }),
    clock: systemClock,
    log: silentLog,
    metrics: noMetrics,
    timerLabels: [],
    retention: new Retention(),
    hasLocalCatalog: false,
    token: () => "",
    random,
  });
  const compression = (): boolean => local.compression;
  const limits = sources === undefined ? {} : { sources };
  const dnsServer = new DnsServer({ ...common, ...limits, metrics, resolver, compression });
  const address = await dnsServer.listen({ host: "127.0.0.1", port: 0 });
  return { address, [Symbol.asyncDispose]: () => dnsServer.close() };
}

function question(name: string, type: number, edns?: Edns): Uint8Array {
  const message: DnsMessage = {
    ...blankQuery,
    id: 7,
    questions: [{ name, type, class: classInternet }],
    edns,
  };
  return encodeMessage(message, { compress: true });
}

type TestDnsServer = Awaited<ReturnType<typeof startServer>>;

async function askBytes(dnsServer: TestDnsServer, bytes: Uint8Array): Promise<Uint8Array> {
  let settle: (answer: Uint8Array) => void = () => undefined;
  const answered = new Promise<Uint8Array>((resolve) => (settle = resolve));
  const socket = await systemNet.bindUdp({ host: "127.0.0.1", port: 0 }, (answer) => settle(answer));
  try {
    socket.send(dnsServer.address, bytes);
    return await answered;
  } finally {
    socket.close();
  }
}

async function ask(dnsServer: TestDnsServer, name: string, type: number = dnsType.A): Promise<DnsMessage> {
  return decodeMessage(await askBytes(dnsServer, question(name, type)));
}

async function askTcp(
  dnsServer: TestDnsServer,
  ...questions: readonly Uint8Array[]
): Promise<readonly DnsMessage[]> {
  const connection = await systemNet.connect(dnsServer.address, { timeoutMs: 1_000 });
  const frames = new FrameReader();
  const answers: DnsMessage[] = [];
  await new Promise<void>((resolve, reject) => {
    connection.handle({
      data: (bytes) => {
        answers.push(...frames.push(bytes).map(decodeMessage));
        if (answers.length === questions.length) resolve();
      },
      ended: () => reject(new Error("closed early")),
      closed: () => undefined,
    });
    // Split mid-frame: TCP does not preserve message boundaries.
    const all = Buffer.concat(questions.map(framed));
    connection.write(all.subarray(0, 3));
    connection.write(all.subarray(3));
  });
  connection.destroy();
  return answers;
}

describe("the DNS server", () => {
  test("shuffles answers, limits them without EDNS and sets the TC bit", async () => {
    await using dnsServer = await startServer(instances(10));
    const seen = new Set<string>();
    for (let round = 0; round < 20; round += 1) {
      const answer = await ask(dnsServer, "web.service.consul.");
      expect([answer.rcode, answer.answers.length, answer.truncated, answer.authoritative]).toEqual([
        0,
        3,
        true,
        true,
      ]);
      for (const { data, ttl } of answer.answers) {
        expect(ttl).toBe(5);
        if (data.kind === "A") seen.add(data.address.join("."));
      }
    }
    expect(seen.size).toBeGreaterThan(5);
  });

  test("fills the EDNS payload size, and returns everything over TCP", async () => {
    await using dnsServer = await startServer(instances(600));
    const bytes = await askBytes(
      dnsServer,
      question("web.service.consul.", dnsType.A, { udpBytes: 1232, subnet: undefined }),
    );
    expect(bytes.length).toBeLessThanOrEqual(1232);
    expect(decodeMessage(bytes).answers.length).toBeGreaterThan(60);
    const [all, services] = await askTcp(
      dnsServer,
      question("web.service.consul.", dnsType.A),
      question("_web._tcp.service.consul.", dnsType.SRV),
    );
    expect([all?.answers.length, all?.truncated]).toEqual([600, false]);
    expect(services?.answers.length).toBe(600);
    expect(services?.additional.length).toBe(600);
  });

  test.each([
    { name: "WEB.Service.CONSUL.", code: rcode.noError, answers: 1 },
    { name: "web.service.alt.example.", code: rcode.noError, answers: 1 },
    { name: "web.service.dc1.consul.", code: rcode.noError, answers: 1 },
    { name: "web.service.dc2.consul.", code: rcode.nameError, answers: 0 },
    { name: "gone.service.consul.", code: rcode.nameError, answers: 0 },
    { name: "n0.node.consul.", code: rcode.serverFailure, answers: 0 },
    { name: "x.y.z.consul.", code: rcode.nameError, answers: 0 },
    { name: "example.com.", code: rcode.refused, answers: 0 },
    { name: "0a000102.addr.consul.", code: rcode.noError, answers: 1 },
  ])("$name gets code $code", async ({ name, code, answers }) => {
    await using dnsServer = await startServer(instances(1));
    const answer = await ask(dnsServer, name);
    expect([answer.rcode, answer.answers.length]).toEqual([code, answers]);
    expect(answer.questions[0]?.name).toBe(name);
    expect(answer.authority.length).toBe(code === rcode.nameError ? 1 : 0);
  });

  test("an unsupported EDNS version gets BADVERS with the supported version", async () => {
    await using dnsServer = await startServer(instances(1));
    for (const name of ["web.service.consul.", "gone.service.consul."]) {
      const edns = { version: 1, udpBytes: 1232, subnet: undefined };
      const answer = decodeMessage(await askBytes(dnsServer, question(name, dnsType.A, edns)));
      expect([answer.rcode, answer.answers.length, answer.edns?.version]).toEqual([
        rcode.badVersion,
        0,
        undefined,
      ]);
    }
  });

  test("a name without records of the queried type gets NODATA with the SOA", async () => {
    await using dnsServer = await startServer(instances(1));
    const answer = await ask(dnsServer, "web.service.consul.", dnsType.AAAA);
    expect([answer.rcode, answer.answers.length, answer.authority.length]).toEqual([0, 0, 1]);
  });

  test("forwards other domains to a recursor and resolves external CNAME targets there", async () => {
    const outside = [
      CheckServiceNode.make({
        Node: Node.make({ Node: "ext", Address: "web.service.consul", Datacenter: "dc1" }),
        Service: NodeService.make({ ID: "web", Service: "web", Port: 80 }),
      }),
    ];
    await using upstream = await startServer(instances(2), { domain: "outside." });
    const recursor = `127.0.0.1:${upstream.address.port}`;
    await using dnsServer = await startServer(outside, {
      recursors: ["127.0.0.1:1", recursor],
      domain: "inside.",
    });
    const forwarded = await ask(dnsServer, "web.service.outside.");
    expect([forwarded.id, forwarded.rcode, forwarded.answers.length]).toEqual([7, 0, 2]);
    const [overTcp] = await askTcp(dnsServer, question("web.service.outside.", dnsType.A));
    expect(overTcp?.answers.length).toBe(2);
    const alias = await ask(dnsServer, "web.service.inside.");
    expect(alias.answers[0]?.data).toEqual({ kind: "CNAME", target: "web.service.consul." });
  });

  test.each([
    { what: "two questions", change: (b: Uint8Array) => b.with(5, 2), code: rcode.formatError },
    { what: "an unknown opcode", change: (b: Uint8Array) => b.with(2, 0x28), code: rcode.notImplemented },
    { what: "a cut question", change: (b: Uint8Array) => b.slice(0, 20), code: rcode.formatError },
    {
      what: "half a record",
      change: (b: Uint8Array) => Uint8Array.from([...b.with(11, 1), 0, 0]),
      code: rcode.formatError,
    },
  ])("refuses $what", async ({ change, code }) => {
    await using dnsServer = await startServer(instances(1));
    const answer = decodeMessage(
      await askBytes(dnsServer, change(question("web.service.consul.", dnsType.A))),
    );
    expect([answer.id, answer.response, answer.rcode, answer.answers.length]).toEqual([7, true, code, 0]);
  });

  test("survives arbitrary datagrams and never responds to a response", async () => {
    await using dnsServer = await startServer(instances(1));
    const socket = await systemNet.bindUdp({ host: "127.0.0.1", port: 0 }, () => undefined);
    const good = question("web.service.consul.", dnsType.A);
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), fc.nat(good.length), (noise, at) => {
        socket.send(dnsServer.address, noise);
        socket.send(dnsServer.address, Uint8Array.from([...good.slice(0, at), ...noise]));
        // Yield to the server so that its socket buffer does not overflow.
        return new Promise<void>((resolve) => setImmediate(resolve));
      }),
      { numRuns: 50 },
    );
    socket.close();
    expect((await ask(dnsServer, "web.service.consul.")).answers.length).toBe(1);
  });
});

test("a rate-limited UDP client gets a truncated response no larger than its query", async () => {
  await using dnsServer = await startServer(instances(3), {}, { sources: new KeyedBuckets(0.1) });
  const bytes = question("web.service.consul.", dnsType.ANY);
  expect(decodeMessage(await askBytes(dnsServer, bytes)).answers.length).toBe(3);
  const cut = await askBytes(dnsServer, bytes);
  expect(decodeMessage(cut)).toMatchObject({ id: 7, response: true, truncated: true, answers: [] });
  expect(cut.length).toBeLessThanOrEqual(bytes.length);
  expect((await askTcp(dnsServer, bytes))[0]?.answers.length).toBe(3);
});

test("counts responses by their code, over UDP and TCP", async () => {
  const codes: (string | undefined)[] = [];
  const metrics: Metrics = {
    ...noMetrics,
    count: (name, _, labels) => name === "dns.responses" && codes.push(labels?.[0]?.value),
  };
  await using dnsServer = await startServer(instances(1), {}, { metrics });
  const names = ["web.service.consul.", "web.service.consul.", "nothing.consul.", "example.com."];
  for (const name of names) await ask(dnsServer, name);
  const rpc: Rpc = { call: () => Promise.reject(new RpcError("No cluster leader")) };
  await using failing = await startServer([], {}, { metrics, rpc });
  await askTcp(failing, question("web.service.consul.", dnsType.A));
  expect(codes).toEqual(["NOERROR", "NOERROR", "NXDOMAIN", "REFUSED", "SERVFAIL"]);
});

test("drops and counts queries and connections beyond the limits", async () => {
  const network = new MemoryNet();
  let dropped = 0;
  const metrics: Metrics = {
    ...noMetrics,
    count: (name) => {
      if (name === "dns.dropped") dropped += 1;
    },
  };
  const warnings: string[] = [];
  const log: Log = { ...silentLog, warn: (message) => void warnings.push(message) };
  const silent: Rpc = { call: () => new Promise(() => undefined) };
  const settled = (): Promise<void> => new Promise((turn) => void setImmediate(turn));
  await using dnsServer = await startServer(
    [],
    {},
    { net: network.host("127.0.0.1"), rpc: silent, metrics, log },
  );
  const client = network.host("127.0.0.1");
  const socket = await client.bindUdp({ host: "127.0.0.1", port: 0 }, () => undefined);
  for (let count = 0; count < 10_002; count += 1) {
    socket.send(dnsServer.address, question(`n${count}.service.consul.`, dnsType.A));
  }
  await settled();
  expect(dropped).toBe(2);
  for (let count = 0; count < 1_003; count += 1) {
    await client.connect(dnsServer.address, { timeoutMs: 1_000 });
  }
  await settled();
  expect(dropped).toBe(5);
  expect(warnings).toEqual(["refused a connection: too many DNS connections over TCP"]);
});
