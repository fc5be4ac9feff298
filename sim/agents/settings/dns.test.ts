import { expect, test } from "bun:test";
import { decode, encode, type RecordType } from "dns-packet";
import { decodeMessage } from "../../../src/wire/dns/decode.ts";
import { encodeMessage } from "../../../src/wire/dns/encode.ts";
import { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";

function start(config: object = {}, serverCount = 1) {
  const lines: string[] = [];
  const cluster = new SimCluster({
    config,
    plan: { serverCount },
    log: (line) => void lines.push(line),
  }).start();
  const { client } = cluster;
  const netOf = (address: string) => cluster.network.netOf({ address, isOver: false, stalledUntilMs: 0 });
  const send = (line: string, body?: object) => cluster.run(() => http(client, line, { body }));
  for (const [at, Status] of ["passing", "warning", "warning", "warning"].entries())
    send("PUT /v1/catalog/register", {
      Node: `box${at}`,
      Address: `10.9.0.${at}`,
      NodeMeta: { rack: "7" },
      Service: { Service: "api" },
      Check: { Name: "load", Status },
    });
  const reload = (dns_config: object, others: object = {}): void => {
    client.setup = { config: { ...config, dns_config, ...others } };
    expect(send("PUT /v1/agent/reload").status).toBe(200);
  };
  /** Asks without EDNS, and without a timeout. */
  const ask = (type: RecordType, name: string) =>
    cluster.run(async () => {
      const reply = Promise.withResolvers<Uint8Array>();
      const socket = await netOf(client.address).bindUdp({ host: client.address, port: 0 }, reply.resolve);
      socket.send(
        { host: client.address, port: 8600 },
        new Uint8Array(encode({ questions: [{ type, name }] })),
      );
      const bytes = Buffer.from(await reply.promise);
      socket.close();
      const packet = decode(bytes);
      return { ...packet, isCompressed: bytes.length < encode(packet).length };
    });
  return { cluster, lines, netOf, send, reload, ask };
}

test("a reload applies the settings that shape responses", () => {
  const { reload, ask } = start({ alt_domain: "example" });
  const service = () => ask("A", "api.service.example");
  const node = () => ask("A", "box0.node.consul");
  const missing = () => ask("A", "none.service.consul");
  const soa = { refresh: 1, retry: 2, expire: 3 };
  const effects: readonly (readonly [object, () => object, object])[] = [
    [{ node_ttl: "7s" }, node, { answers: [{ ttl: 7 }] }],
    [{ enable_additional_node_meta_txt: false }, node, { additionals: [] }],
    [{ service_ttl: { "a*": "9s" } }, service, { answers: [{ ttl: 9 }, {}, {}] }],
    [{ only_passing: true }, service, { answers: [{ data: "10.9.0.0" }] }],
    [{ a_record_limit: 2 }, service, { answers: [{}, {}] }],
    [{ udp_answer_limit: 4 }, service, { answers: [{}, {}, {}, {}] }],
    [{ enable_truncate: true }, service, { flag_tc: true }],
    [{ disable_compression: true }, service, { isCompressed: false }],
    [{ soa: { ...soa, min_ttl: 4 } }, missing, { authorities: [{ ttl: 4, data: { ...soa, minimum: 4 } }] }],
  ];
  for (const [settings, lookup, effect] of effects) {
    // With the cache, repeated lookups get retained answers.
    reload({ use_cache: true });
    for (let count = 0; count < 3; count += 1) expect(lookup()).not.toMatchObject(effect);
    reload({ use_cache: true, ...settings });
    for (let count = 0; count < 3; count += 1) expect(lookup()).toMatchObject(effect);
  }
});

test("a reload applies the recursors and their settings", () => {
  const { cluster, lines, netOf, reload, ask } = start();
  const recursors = ["10.0.0.53", "10.0.0.54"];
  const asked = new Set<string>();
  // An MX record whose exchange points to the question's name.
  const data = { kind: "other", type: 15, bytes: Uint8Array.of(0, 5, 0xc0, 12) } as const;
  const answers = [{ name: "mail.test.", ttl: 1, data }];
  for (const host of recursors)
    cluster.run(async () => {
      const socket = await netOf(host).bindUdp({ host, port: 53 }, (bytes, from) => {
        asked.add(host);
        const response = encodeMessage(
          { ...decodeMessage(bytes), response: true, answers },
          { compress: true },
        );
        void cluster.sleep(50).then(() => socket.send(from, response));
      });
    });
  const lookup = (settings: object, count = 1): unknown => {
    reload(settings, { recursors });
    return Array.from({ length: count }, () => ask("MX", "mail.test"))[0];
  };
  const relayed = { answers: [{ name: "mail.test", data: { preference: 5, exchange: "mail.test" } }] };
  expect(lookup({}, 12)).toMatchObject({ ...relayed, isCompressed: true });
  expect(lines.filter((line) => line.includes("'recursors' changed"))).toEqual([]);
  expect(lookup({ disable_compression: true })).toMatchObject({ ...relayed, isCompressed: false });
  expect(asked.size).toBe(1);
  lookup({ recursor_strategy: "random" }, 12);
  expect(asked.size).toBe(2);
  expect(lookup({ recursor_timeout: "10ms" })).toMatchObject({ rcode: "SERVFAIL" });
});

test("the staleness settings decide on reads without a leader", () => {
  const { cluster, send, reload, ask } = start({ discovery_max_stale: "1h" }, 2);
  cluster.pass(1_000);
  cluster.leader.crash(true);
  cluster.pass(30_000);
  expect(["", "?leader"].map((mode) => send(`GET /v1/catalog/nodes${mode}`).status)).toEqual([200, 500]);
  for (const [settings, rcode] of [
    [{}, "NOERROR"],
    [{ allow_stale: false }, "SERVFAIL"],
    [{ max_stale: "1s" }, "SERVFAIL"],
  ] as const) {
    reload(settings);
    expect(ask("A", "api.service.consul")).toMatchObject({ rcode });
  }
});

test("use_cache answers without servers, within cache_max_age", () => {
  const { cluster, send, reload, ask } = start({ dns_config: { use_cache: true, allow_stale: false } });
  send("POST /v1/query", { Name: "api", Service: { Service: "api" } });
  const counts = () =>
    ["api.service", "box0.node", "api.query"].map((name) => ask("A", `${name}.consul`).answers?.length);
  counts();
  cluster.leader.crash(true);
  cluster.pass(5_000);
  expect(counts()).toEqual([3, 1, 3]);
  reload({ use_cache: true, cache_max_age: "2s" });
  expect(counts()).toEqual([3, 1, 0]);
});
