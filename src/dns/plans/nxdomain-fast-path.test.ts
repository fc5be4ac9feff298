import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { dnsType } from "../../wire/dns/message.ts";
import { resolverFixture, Catalog, instance, quick, slow, type TestQuery } from "../testing/catalog.ts";

const gone = { name: "gone.service.consul.", type: dnsType.A };

describe("the NXDOMAIN fast path", () => {
  test("matches the resolver byte for byte", async () => {
    const label = fc.constantFrom(
      "gone",
      "gone",
      "Gone",
      "web",
      "n1",
      "n9",
      "_gone",
      "_web",
      "_tcp",
      "v1",
      "a-b_c",
      "w\\ x",
      "ns",
    );
    const kind = fc.constantFrom(
      "service",
      "service",
      "service",
      "node",
      "SERVICE",
      "Node",
      "connect",
      "query",
      "addr",
      "virtual",
      "none",
    );
    const localitySuffix = fc.constantFrom("", "", "", "", "", "dc1.", "dc2.", "dc1.dc.", "p1.peer.");
    const domain = fc.constantFrom(
      "consul.",
      "consul.",
      "consul.",
      "alt.example.",
      "CONSUL.",
      "alt.example.",
      "Alt.example.",
      "consul.consul.",
      "x.alt.example.",
      "example.",
    );
    const options = fc.record({
      name: fc
        .tuple(
          fc.oneof(fc.tuple(label), fc.array(label, { minLength: 1, maxLength: 3 })),
          kind,
          localitySuffix,
          domain,
        )
        .map(([labels, ...rest]) => [...labels, ""].join(".") + rest.join(".").replace("..", ".")),
      type: fc.constantFrom(...Object.values(dnsType), 15),
      ednsBytes: fc.option(fc.integer({ min: 0, max: 65_535 }), { nil: undefined }),
      network: fc.constantFrom("udp" as const, "tcp" as const),
      id: fc.nat(65_535),
    });
    const settings = fc.record({
      compression: fc.constantFrom(true, true, true, true, true, false),
      domain: fc.constantFrom("consul.", "consul.", "consul.", "consul.", "example."),
      altDomain: fc.constantFrom(undefined, "alt.example."),
      onlyPassing: fc.boolean(),
      recursors: fc.constantFrom([], ["192.0.2.1"]),
    });
    let answered = 0;
    // Few random queries take the fast path, so a fixed seed guarantees that some are compared.
    await fc.assert(
      fc.property(options, settings, async (hints, changed) => {
        const local = resolverFixture(new Catalog([instance(1)], true), changed);
        const answer = await quick(local, hints);
        if (answer === undefined) return;
        answered += 1;
        const expected = await slow(local, hints);
        expect(Buffer.from(answer).toString("hex")).toBe(Buffer.from(expected).toString("hex"));
      }),
      { numRuns: 1_000 },
    );
    expect(answered).toBeGreaterThan(5);
  });

  test.each<{ what: string; wish: TestQuery; isAnswered: boolean }>([
    { what: "a service", wish: gone, isAnswered: true },
    {
      what: "a service by RFC 2782",
      wish: { name: "_gone._tcp.consul.", type: dnsType.SRV },
      isAnswered: true,
    },
    { what: "a node", wish: { name: "gone.node.consul.", type: dnsType.AAAA }, isAnswered: false },
    { what: "a protocol", wish: { name: "_tcp.service.consul.", type: dnsType.A }, isAnswered: false },
    { what: "one that is there", wish: { name: "web.service.consul.", type: dnsType.A }, isAnswered: false },
    {
      what: "another datacenter's",
      wish: { name: "gone.service.dc2.consul.", type: dnsType.A },
      isAnswered: false,
    },
    { what: "the zone", wish: { name: "consul.", type: dnsType.SOA }, isAnswered: false },
    { what: "name servers of it", wish: { ...gone, type: dnsType.NS }, isAnswered: false },
  ])("handles $what: $isAnswered", async ({ wish: hints, isAnswered }) => {
    expect((await quick(resolverFixture(new Catalog([instance(1)], true)), hints)) !== undefined).toBe(
      isAnswered,
    );
  });

  test("leaves a recurring name to the resolver, which retains the answer", async () => {
    const catalog = new Catalog([], true);
    const local = resolverFixture(catalog);
    expect(await quick(local, gone)).toBeDefined();
    expect(await quick(local, gone)).toBeUndefined();
    const answer = await slow(local, gone);
    const reads = catalog.readCount;
    expect(await quick(local, gone)).toEqual(answer);
    expect(catalog.readCount).toBe(reads);
  });

  test("falls back to the resolver if the read is stale or needs another agent", async () => {
    const catalog = new Catalog([]);
    expect(await quick(resolverFixture(catalog), gone)).toBeUndefined();
    expect(await quick(resolverFixture(new Catalog([], true), { maxStaleMs: -1 }), gone)).toBeUndefined();
  });

  test("retains nothing of distinct names", async () => {
    const catalog = new Catalog([], true);
    const local = resolverFixture(catalog);
    for (let index = 0; index < 100; index += 1) {
      expect(await quick(local, { name: `gone-${index}.service.consul.`, type: dnsType.A })).toBeDefined();
    }
    expect(catalog.retainedCount).toBe(0);
  });
});
