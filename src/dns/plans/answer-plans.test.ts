import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { Retention } from "../../lib/retention/retention.ts";
import { encodeMessage } from "../../wire/dns/encode.ts";
import { dnsType } from "../../wire/dns/message.ts";
import { parseSimpleQuery } from "../simple-query.ts";
import {
  resolverFixture,
  Catalog,
  instance,
  question,
  quick,
  slow,
  type TestQuery,
} from "../testing/catalog.ts";

const web = { name: "web.service.consul.", type: dnsType.A };

describe("cached answers", () => {
  test("match the resolver's byte for byte", async () => {
    const meta = fc.dictionary(fc.string({ maxLength: 9 }), fc.string({ maxLength: 90 }), { maxKeys: 3 });
    const one = fc.record({
      index: fc.nat(300),
      address: fc.constantFrom("", "", "192.0.2.1", "192.0.2.2", "2001:db8::1"),
      node: fc.record({ Address: fc.constantFrom("10.9.9.9", "10.9.9.8", "2001:db8::9"), Meta: meta }),
    });
    const options = fc.record({
      name: fc.constantFrom(
        web.name,
        "WEB.Service.Consul.",
        "_web._tcp.service.consul.",
        "n1.node.consul.",
        "gone.service.consul.",
        "web.service.alt.example.",
        "0a000001.addr.consul.",
        "x.y.consul.",
        "service.consul.",
      ),
      type: fc.constantFrom(dnsType.A, dnsType.AAAA, dnsType.SRV, dnsType.ANY, dnsType.TXT, dnsType.CNAME),
      ednsBytes: fc.option(fc.integer({ min: 0, max: 65_535 }), { nil: undefined }),
      network: fc.constantFrom("udp" as const, "tcp" as const),
    });
    const settings = fc.record({
      compression: fc.boolean(),
      enableTruncate: fc.boolean(),
      udpAnswerLimit: fc.nat(10),
      aRecordLimit: fc.option(fc.integer({ min: 1, max: 5 }), { nil: undefined }),
      nodeMetaTxt: fc.boolean(),
    });
    let planned = 0;
    await fc.assert(
      fc.property(fc.array(one, { maxLength: 60 }), options, settings, async (parts, hints, changed) => {
        const nodes = parts.map(({ index, ...more }) => instance(index, more));
        const local = resolverFixture(new Catalog(nodes), changed);
        const expected = await slow(local, hints);
        expect(await slow(local, hints)).toEqual(expected);
        const answer = await quick(local, hints);
        if (answer === undefined) return;
        planned += 1;
        expect(Buffer.from(answer).toString("hex")).toBe(Buffer.from(expected).toString("hex"));
      }),
      { numRuns: 150 },
    );
    expect(planned).toBeGreaterThan(100);
  });

  test("serve other IDs, sizes and transports of the same question", async () => {
    const local = resolverFixture(new Catalog(Array.from({ length: 1_000 }, (_, index) => instance(index))));
    const services = { name: "web.service.alt.example.", type: dnsType.SRV };
    for (const hints of [web, web, services, services]) await slow(local, hints);
    for (const hints of [
      services,
      { ...services, network: "tcp" as const },
      { ...services, ednsBytes: 30_000 },
      { ...services, ednsBytes: 1232, network: "tcp" as const },
      { ...web, id: 99 },
      { ...web, ednsBytes: 1232 },
      { ...web, ednsBytes: 65_535 },
      { ...web, network: "tcp" as const },
    ]) {
      expect(await quick(local, hints)).toEqual(await slow(local, hints));
    }
  });

  test.each([false, true])(
    "are retained on the second query, until a change or a reload; remote: %s",
    async (isRemote) => {
      const catalog = Object.assign(new Catalog([instance(1)]), { isRemote });
      const local = resolverFixture(catalog);
      await slow(local, web);
      expect(await quick(local, web)).toBeUndefined();
      const first = await slow(local, web);
      const reads = catalog.readCount;
      expect([await quick(local, web), await quick(local, web), catalog.readCount]).toEqual([
        first,
        first,
        reads,
      ]);

      catalog.change([instance(2)]);
      expect([await quick(local, web), catalog.retainedCount]).toEqual([undefined, 0]);
      const changed = await slow(local, web);
      expect(await quick(local, web)).toEqual(changed);

      local.settings = { ...local.settings, serviceTtlMs: { web: 77_000 } };
      expect([await quick(local, web), catalog.retainedCount]).toEqual([undefined, 0]);
    },
  );

  test("are dropped when the server exceeds max_stale", async () => {
    const catalog = new Catalog([instance(1)]);
    const local = resolverFixture(catalog, { maxStaleMs: 5 });
    for (let round = 0; round < 2; round += 1) await slow(local, web);
    catalog.lastContactMs = 5;
    expect(await quick(local, web)).toBeDefined();
    catalog.lastContactMs = 6;
    expect(await quick(local, web)).toBeUndefined();
  });

  test("release their dependencies when the budget evicts them", async () => {
    const catalog = new Catalog([instance(1)]);
    const retention = new Retention(100_000);
    const local = resolverFixture(catalog, {}, { retention });
    const wish = (index: number): TestQuery => ({ ...web, name: `_web._t${index}.service.consul.` });
    for (let index = 0; index < 400; index += 1) await slow(local, wish(index >> 1));
    expect(retention.bytes).toBeLessThanOrEqual(100_000);
    expect(catalog.retainedCount).toBeWithin(10, 50);
    expect(await quick(local, wish(199))).toBeDefined();
  });

  test("pick instances uniformly", async () => {
    let seed = 1;
    const random = (limit: number): number => (seed = (seed * 48_271) % 0x7fff_ffff) % limit;
    const local = resolverFixture(
      new Catalog(Array.from({ length: 9 }, (_, index) => instance(index))),
      {},
      { random },
    );
    await slow(local, web);
    await slow(local, web);
    const counts = new Map<number, number>();
    for (let round = 0; round < 3_000; round += 1) {
      const last = (await quick(local, web))?.[12 + 20 + 4 + 15] ?? 0;
      counts.set(last, (counts.get(last) ?? 0) + 1);
    }
    expect(counts.size).toBe(9);
    for (const count of counts.values()) expect(Math.abs(count - 3_000 / 9)).toBeLessThan(70);
  });

  test("exclude host name addresses and prepared queries", async () => {
    const catalog = new Catalog([instance(1, { address: "www.example.com" })]);
    const local = resolverFixture(catalog);
    for (const name of ["web.service.consul.", "q.query.consul."]) {
      for (let round = 0; round < 3; round += 1) await slow(local, { name, type: dnsType.A });
      expect(await quick(local, { name, type: dnsType.A })).toBeUndefined();
    }
    expect(catalog.retainedCount).toBe(0);
  });
});

describe("simple queries", () => {
  const plain = encodeMessage(question(web), { compress: false });
  const edns = encodeMessage(question({ ...web, ednsBytes: 1232 }), { compress: false });

  test("are parsed with their EDNS size", () => {
    expect(parseSimpleQuery(plain, "udp")).toMatchObject({
      id: 7,
      questionType: 1,
      ednsBytes: undefined,
      flags: 0x100,
    });
    expect(parseSimpleQuery(edns, "udp")?.ednsBytes).toBe(1232);
  });

  test.each([
    { what: "an answer", bytes: plain.with(2, 0x81) },
    { what: "another opcode", bytes: plain.with(2, 0x20) },
    { what: "two questions", bytes: plain.with(5, 2) },
    { what: "an answer section", bytes: plain.with(7, 1) },
    { what: "something behind", bytes: Uint8Array.from([...plain, 0]) },
    { what: "a pointer", bytes: plain.with(12, 0xc0) },
    { what: "an OPT record that is cut", bytes: edns.slice(0, -1) },
    { what: "a client subnet", bytes: Uint8Array.from([...edns.slice(0, -1), 8, 0, 8, 0, 4, 0, 1, 0, 0]) },
  ])("with $what are left to the full decoder", ({ bytes }) => {
    expect(parseSimpleQuery(bytes, "udp")).toBeUndefined();
  });

  test("of arbitrary bytes never throw", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), fc.nat(60), (noise, at) => {
        parseSimpleQuery(noise, "udp");
        parseSimpleQuery(Uint8Array.from([...edns.slice(0, at), ...noise]), "udp");
      }),
    );
  });
});
