/** Response size limits, which bound DNS amplification with a spoofed source address. */
import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { decodeMessage } from "../../wire/dns/decode.ts";
import { encodeMessage } from "../../wire/dns/encode.ts";
import { dnsType, type DnsRecord } from "../../wire/dns/message.ts";
import { resolverFixture, Catalog, instance, question, quick, slow } from "../testing/catalog.ts";
import type { Recursors } from "../recursor.ts";
import { maxResponseBytes, trim } from "./trim.ts";

/** Upper bound: one record of the longest metadata plus a question with the longest name. */
const singleBytesMax = 1_300;

test("UDP responses fit the client's limit or hold a single record", async () => {
  const meta = fc.dictionary(fc.string({ maxLength: 128 }), fc.string({ maxLength: 512 }), { maxKeys: 64 });
  const one = fc.record({
    index: fc.nat(300),
    node: fc.record({ Address: fc.constantFrom("10.9.9.9", "10.9.9.8", "2001:db8::9"), Meta: meta }),
  });
  const options = fc.record({
    name: fc.constantFrom(
      "web.service.consul.",
      "n1.node.consul.",
      "gone.service.consul.",
      "consul.",
      "0a000001.addr.consul.",
    ),
    type: fc.constantFrom(...Object.values(dnsType)),
    ednsBytes: fc.option(fc.integer({ min: 0, max: 65_535 }), { nil: undefined }),
  });
  await fc.assert(
    fc.property(fc.array(one, { maxLength: 8 }), options, fc.boolean(), async (parts, hints, compression) => {
      const nodes = parts.map(({ index, node }, at) => instance(at === 0 ? 1 : index, { node }));
      const local = resolverFixture(new Catalog(nodes, true), { compression });
      const limit = Math.max(512, hints.ednsBytes ?? 0);
      for (const answer of [await slow(local, hints), await slow(local, hints), await quick(local, hints)]) {
        if (answer === undefined || answer.length <= limit) continue;
        const { answers, authority, additional } = decodeMessage(answer);
        expect(answers.length + authority.length).toBe(1);
        // The address of the SRV target.
        expect(additional.length).toBeLessThanOrEqual(1);
        expect(answer.length).toBeLessThan(singleBytesMax);
      }
    }),
    { numRuns: 100 },
  );
});

test("drops metadata that does not fit with a single answer, without setting the TC bit", async () => {
  const Meta = Object.fromEntries(
    Array.from({ length: 64 }, (_, index) => [`key-${index}`, "x".repeat(500)]),
  );
  const local = resolverFixture(new Catalog([instance(1, { node: { Meta } })]));
  for (const hints of [
    { name: "n1.node.consul.", type: dnsType.A },
    { name: "web.service.consul.", type: dnsType.SRV },
  ]) {
    const plain = await slow(local, hints);
    expect(plain.length).toBeLessThanOrEqual(512);
    expect(decodeMessage(plain)).toMatchObject({ truncated: false, answers: [{}] });
    expect((await slow(local, { ...hints, ednsBytes: 4_096 })).length).toBeGreaterThan(3_000);
    expect(decodeMessage(await slow(local, { ...hints, network: "tcp" })).additional.length).toBeGreaterThan(
      63,
    );
  }
});

const unfitNames = ["y".repeat(64), "a..b", ".a", "é".repeat(32), "abc.".repeat(64), String.raw`a\b..c`];

async function answersBeside(odd: Parameters<typeof instance>[1], type: number): Promise<readonly string[]> {
  const local = resolverFixture(new Catalog([instance(1), instance(2, odd)], true));
  const { answers } = decodeMessage(await slow(local, { name: "web.service.consul.", type }));
  return answers.map(({ data }) => (data.kind === "SRV" ? data.target : data.kind)).toSorted();
}

test.each(unfitNames)("a name that DNS cannot carry does not fail other instances: %s", async (name) => {
  const good = "n1.node.dc1.consul.";
  const node = { Node: name, Meta: { rack: "1" } };
  expect(await answersBeside({ node }, dnsType.SRV)).toEqual(["0a000003.addr.dc1.consul.", good]);
  expect(await answersBeside({ address: name }, dnsType.SRV)).toEqual([good]);
  expect(await answersBeside({ node: { Address: name } }, dnsType.SRV)).toEqual([good]);
  expect(await answersBeside({ address: name }, dnsType.A)).toEqual(["A"]);
});

test("trimming keeps as many answers as fit, however their sizes vary", async () => {
  const sizes = fc.array(fc.constantFrom(1, 2, 30, 3_000), { minLength: 2, maxLength: 80, size: "max" });
  const property = fc.property(sizes, fc.integer({ min: 513, max: 30_000 }), (lengths, ednsBytes) => {
    const request = question({ name: "a.consul.", type: dnsType.TXT, ednsBytes });
    const answers = lengths
      .toSorted((a, b) => ((ednsBytes % 3) - 1) * (a - b))
      .map((length) => ({
        name: "a.consul.",
        ttl: 0,
        data: { kind: "TXT", text: "x".repeat(length) } as const,
      }));
    const options = { network: "udp", udpAnswerLimit: 3, compress: true } as const;
    const bytesMax = maxResponseBytes({ type: dnsType.TXT, ednsBytes }, "udp");
    const fitting = answers.filter(
      (_, at) =>
        at === 0 ||
        encodeMessage({ ...request, answers: answers.slice(0, at + 1) }, options).length <= bytesMax,
    );
    expect(trim(request, { ...request, answers }, options).message.answers).toHaveLength(fitting.length);
  });
  await fc.assert(property);
});

test.each([
  { aliases: 0, addresses: 2, truncated: false },
  { aliases: 2, addresses: 1, truncated: false },
  { aliases: 9, addresses: 1, truncated: false },
  { aliases: 30, addresses: 0, truncated: true },
])(
  "without EDNS, a host name keeps an address or sends the client to TCP: %j",
  async ({ aliases, ...want }) => {
    const host = (at: number): string => `h${at}.${"long".repeat(15)}.test.`;
    const records = Array.from({ length: aliases + 4 }, (_, at): DnsRecord => ({
      name: host(Math.min(at, aliases)),
      ttl: 0,
      data:
        at < aliases
          ? { kind: "CNAME", target: host(at + 1) }
          : { kind: "A", address: Uint8Array.of(192, 0, 2, at) },
    }));
    const recursors = { addresses: async () => records } as unknown as Recursors;
    const local = resolverFixture(
      new Catalog([instance(1, { node: { Address: host(0) } })], true),
      { enableTruncate: false },
      { recursors },
    );
    for (const name of ["web.service.consul.", "n1.node.consul."]) {
      const { answers, truncated } = decodeMessage(await slow(local, { name, type: dnsType.A }));
      expect({ addresses: answers.filter(({ data }) => data.kind === "A").length, truncated }).toEqual(want);
    }
  },
);
