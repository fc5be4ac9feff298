import { describe, expect, test } from "bun:test";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { monotonicMs, wallMs, type Clock } from "../lib/clock.ts";
import { silentLog } from "../lib/log.ts";
import { MemoryNet } from "../lib/testing/memory-net.ts";
import { decodeMessage } from "../wire/dns/decode.ts";
import { encodeMessage } from "../wire/dns/encode.ts";
import {
  blankQuery,
  classInternet,
  dnsType,
  rcode,
  type DnsMessage,
  type DnsRecord,
} from "../wire/dns/message.ts";
import { framed } from "./frames.ts";
import { Recursors } from "./recursor.ts";
import { testSettings } from "./testing/kit.ts";
import { untimedSlicer } from "../lib/scheduling/scheduler.ts";

test("at most 512 recursor queries are in flight", async () => {
  const timers: (() => void)[] = [];
  const clock: Clock = {
    monotonicMs: () => monotonicMs(0),
    wallMs: () => wallMs(0),
    slicer: untimedSlicer(),
    after: (_, fn) => {
      timers.push(fn);
      return { [Symbol.dispose]: () => undefined };
    },
  };
  // Nothing listens there.
  const net = new MemoryNet().host("192.0.2.1");
  const recursors = new Recursors({ net, clock, log: silentLog, random: () => 7 });
  const settings = { ...testSettings, recursors: ["192.0.2.53"] };
  const empty = new Uint8Array(12);
  const ask = (): Promise<string> =>
    recursors.forward(empty, settings, "udp").then(
      () => "answered",
      (error: unknown) => String(error),
    );
  const waiting = Array.from({ length: 512 }, ask);
  expect(await ask()).toContain("all resolvers failed");
  expect(timers.length).toBe(512);
  for (const timer of timers.splice(0)) timer();
  expect(new Set(await Promise.all(waiting)).size).toBe(1);
  const next = ask();
  await new Promise((resolve) => setImmediate(resolve));
  expect(timers.length).toBe(1);
  timers[0]?.();
  await next;
});

async function settle(): Promise<void> {
  for (let turn = 0; turn < 5; turn += 1) await new Promise((resolve) => setImmediate(resolve));
}

const query: DnsMessage = {
  ...blankQuery,
  id: 0x1234,
  questions: [{ name: "Host.Test.", type: dnsType.A, class: classInternet }],
  edns: undefined,
};

const address = (last: number): DnsRecord => ({
  name: "host.test.",
  ttl: 1,
  data: { kind: "A", address: Uint8Array.of(203, 0, 113, last) },
});

type Answering = (asked: DnsMessage) => readonly (DnsMessage | Uint8Array)[];

/** Responds with `count` addresses. */
const answering =
  (count: number): Answering =>
  (asked) => [
    { ...asked, response: true, answers: Array.from({ length: count }, (_, last) => address(last)) },
  ];

/** Starts fake name servers at 192.0.2.1, 192.0.2.2, … and a client for them. */
async function world(...servers: readonly Answering[]) {
  const net = new MemoryNet();
  const clock = new ManualClock();
  const names: string[] = [];
  for (const [index, answer] of servers.entries()) {
    const host = `192.0.2.${index + 1}`;
    const at = { host, port: 53 };
    const answers = (bytes: Uint8Array): readonly Uint8Array[] =>
      answer(decodeMessage(bytes)).map((one) =>
        one instanceof Uint8Array ? one : encodeMessage(one, { compress: true }),
      );
    const socket = await net.host(host).bindUdp(at, (bytes, from) => {
      for (const one of answers(bytes)) socket.send(from, one);
    });
    await net.host(host).listen(at, (connection) => {
      const data = (bytes: Uint8Array): void => {
        for (const one of answers(bytes.slice(2))) connection.write(framed(one));
      };
      connection.handle({ data, ended: () => undefined, closed: () => undefined });
    });
  }
  const local = net.host("192.0.2.100");
  const recursors = new Recursors({
    net: {
      ...local,
      resolve: (name) => {
        names.push(name);
        return Promise.resolve(name === "ns.test" ? ["192.0.2.1"] : []);
      },
    },
    clock,
    log: silentLog,
    random: () => 0x4321,
  });
  const forward = (message: DnsMessage, network: "udp" | "tcp", ...addresses: readonly string[]) =>
    recursors.forward(
      encodeMessage(message, { compress: false }),
      {
        ...testSettings,
        recursors: addresses.length === 0 ? servers.map((_, index) => `192.0.2.${index + 1}`) : addresses,
      },
      network,
    );
  return { clock, names, forward, recursors };
}

test.each([
  { truncated: true, overUdp: 0, found: 5 },
  { truncated: true, overUdp: 2, found: 2 },
  { truncated: false, overUdp: 0, found: 0 },
])("an external name is asked over TCP only if truncation took its addresses: %j", async (row) => {
  let askCount = 0;
  const { recursors } = await world((asked) =>
    askCount++ === 0 ? answering(row.overUdp)({ ...asked, truncated: row.truncated }) : answering(5)(asked),
  );
  const settings = { ...testSettings, recursors: ["192.0.2.1"] };
  expect(await recursors.addresses("host.test.", [dnsType.A], settings)).toHaveLength(row.found);
});

describe("a recursor's response", () => {
  test.each(["inside a record", "after the header"])(
    "that is truncated %s sends the client to TCP",
    async (where) => {
      const { forward } = await world((asked) => {
        const cut = { ...asked, response: true, truncated: true };
        const bytes = encodeMessage({ ...cut, answers: [address(1)] }, { compress: true });
        return [where === "inside a record" ? bytes.slice(0, -2) : { ...cut, questions: [] }];
      });
      expect(decodeMessage(await forward(query, "udp"))).toEqual({
        ...query,
        response: true,
        truncated: true,
      });
    },
  );

  test("is relayed with the client's query ID", async () => {
    const { forward } = await world(answering(2));
    for (const network of ["udp", "tcp"] as const) {
      const answer = decodeMessage(await forward(query, network));
      expect([answer.id, answer.answers.length]).toEqual([0x1234, 2]);
    }
  });

  test("may come from a recursor given by host name, which is resolved once a minute", async () => {
    const { clock, names, forward } = await world(answering(1));
    for (let round = 0; round < 2; round += 1) await forward(query, "udp", "ns.test:53");
    expect(names).toEqual(["ns.test"]);
    clock.advance(60_000);
    await forward(query, "udp", "ns.test");
    expect(names.length).toBe(2);
    expect(await forward(query, "udp", "gone.test").catch(String)).toContain("all resolvers failed");
  });

  test.each<{ what: string; before: Answering }>([
    { what: "another id", before: (asked) => [{ ...asked, response: true, id: asked.id ^ 1 }] },
    {
      what: "another name",
      before: (asked) => [{ ...asked, response: true, questions: [other("a.test.", 1)] }],
    },
    {
      what: "another type",
      before: (asked) => [{ ...asked, response: true, questions: [other("host.test.", 28)] }],
    },
    { what: "no question", before: (asked) => [{ ...asked, response: true, questions: [] }] },
    { what: "the mark of a question", before: (asked) => [asked] },
  ])("with $what is ignored", async ({ before }) => {
    const { forward } = await world((asked) => [...before(asked), ...answering(3)(asked)]);
    expect(decodeMessage(await forward(query, "udp")).answers.length).toBe(3);
  });

  test.each<{ what: string; bad: Answering }>([
    {
      what: "cannot be read",
      bad: (asked) => [Uint8Array.of(asked.id >> 8, asked.id & 255, 0x80, 0, 0, 1, 0, 9, 0, 0, 0, 0, 1)],
    },
    { what: "is a failure", bad: (asked) => [{ ...asked, response: true, rcode: rcode.serverFailure }] },
    {
      what: "is a failure without the question",
      bad: (asked) => [{ ...asked, response: true, rcode: rcode.formatError, questions: [] }],
    },
  ])("that $what fails over to the next recursor", async ({ bad }) => {
    const { forward } = await world(bad, answering(4));
    for (const network of ["udp", "tcp"] as const) {
      expect(decodeMessage(await forward(query, network)).answers.length).toBe(4);
    }
  });

  test.each([
    { network: "udp" as const, ednsBytes: undefined, count: 60, isCut: true },
    { network: "udp" as const, ednsBytes: undefined, count: 20, isCut: false },
    { network: "udp" as const, ednsBytes: 700, count: 60, isCut: true },
    { network: "udp" as const, ednsBytes: 1232, count: 60, isCut: false },
    { network: "tcp" as const, ednsBytes: undefined, count: 60, isCut: false },
  ])(
    "of $count records over $network is truncated for EDNS $ednsBytes: $isCut",
    async ({ network, ednsBytes, count, isCut }) => {
      const { forward } = await world(answering(count));
      const edns = ednsBytes === undefined ? undefined : { udpBytes: ednsBytes, subnet: undefined };
      const answer = decodeMessage(await forward({ ...query, edns }, network));
      expect(answer.truncated).toBe(isCut);
      expect(answer.answers.length).toBe(isCut ? 0 : count);
      expect(answer.questions).toEqual(query.questions);
    },
  );
});

test("a silent recursor costs no lookup under load, and is preferred again when it returns", async () => {
  let isSilent = true;
  const { clock, forward } = await world((asked) => (isSilent ? [] : answering(1)(asked)), answering(2));
  const counts: number[] = [];
  const step = async (queryCount: number, ms: number): Promise<void> => {
    for (let sent = 0; sent < queryCount; sent += 1) {
      void forward(query, "udp").then((answer) => counts.push(decodeMessage(answer).answers.length));
    }
    await settle();
    clock.advance(ms);
    await settle();
  };
  for (let round = 0; round < 4; round += 1) await step(400, 100);
  await step(0, testSettings.recursorTimeoutMs);
  await step(1, 200);
  expect(counts.splice(0)).toEqual(Array.from({ length: 1_601 }, () => 2));
  isSilent = false;
  await step(1, 0);
  expect(counts).toEqual([1]);
});

function other(name: string, type: number): DnsMessage["questions"][number] {
  return { name, type, class: classInternet };
}
