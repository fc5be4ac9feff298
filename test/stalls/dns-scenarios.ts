/** DNS questions about a large service, and in a large catalog. */
import { Recursors } from "../../src/dns/recursor.ts";
import { DnsResolver } from "../../src/dns/resolver.ts";
import { question, type TestQuery } from "../../src/dns/testing/catalog.ts";
import { testSettings } from "../../src/dns/testing/kit.ts";
import { assert } from "../../src/lib/assert.ts";
import { silentLog } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { Retention } from "../../src/lib/retention/retention.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { MemoryNet } from "../../src/lib/testing/memory-net.ts";
import { decodeHeader } from "../../src/wire/dns/decode.ts";
import { encodeMessage } from "../../src/wire/dns/encode.ts";
import { dnsType } from "../../src/wire/dns/message.ts";
import type { Group, Scenario } from "./scenario.ts";
import { secret, type World } from "./world.ts";

/** Registers an instance of `web` on each node, and as many of `one` that share an address. */
async function register(world: World): Promise<void> {
  const opsOf = (at: number): unknown[] => {
    const Node = `n${at}`;
    const web = { Service: "web", Tags: ["a"], Ports: [{ Name: "http", Port: 80, Default: true }] };
    const one = { Service: "one", Address: "10.1.0.1", Port: 80 };
    return [
      { Node: { Verb: "set", Node: { Node, Address: `10.0.${at >> 8}.${at & 255}` } } },
      ...[web, one].map((Service) => ({
        Service: { Verb: "set", Node, Service: { ID: Service.Service, ...Service } },
      })),
      { Check: { Verb: "set", Check: { Node, CheckID: "c", Status: "passing" } } },
    ];
  };
  const batchOf = (batch: number): unknown[] =>
    Array.from({ length: 25 }, (_, at) => opsOf(25 * batch + at)).flat();
  await Promise.all(Array.from({ length: world.size / 25 }, (_, at) => world.send("PUT txn", batchOf(at))));
  await world.send("POST query", { Name: "web", Service: { Service: "web" } });
}

function resolverOf({ rpc, loop: { clock } }: World): DnsResolver {
  const rng = seededRng(1);
  const shared = { clock, log: silentLog, random: (limit: number) => rng.below(limit) };
  // Without the limit, an answer over TCP would grow up to 4,096 records.
  const settings = { ...testSettings, aRecordLimit: 20 };
  return new DnsResolver({
    ...shared,
    settings: () => settings,
    rpc,
    recursors: new Recursors({ ...shared, net: new MemoryNet().host("10.0.0.1") }),
    metrics: noMetrics,
    timerLabels: [],
    token: () => secret,
    retention: new Retention(),
    hasLocalCatalog: true,
  });
}

/** Asks often enough that the answer is looked up, retained, and then reused. */
function ask(line: string, answerCount: number, options: Partial<TestQuery> = {}): Scenario {
  const [type = "", name = ""] = line.split(" ");
  const { network = "udp" } = options;
  const request = question({ name, type: dnsType[type as keyof typeof dnsType], ...options });
  const bytes = encodeMessage(request, { compress: false });
  const run = async (world: World): Promise<void> => {
    const resolver = resolverOf(world);
    for (let round = 0; round < 4; round += 1) {
      const shortcut = await resolver.shortcut(bytes, network);
      const reply = shortcut ? undefined : await resolver.answer(request, bytes, { network, address: "::1" });
      const count =
        reply?.kind === "message"
          ? reply.message.answers.length
          : shortcut && decodeHeader(shortcut)?.counts.answers;
      assert(count === answerCount, `${line} has ${answerCount} answers, not ${count}`);
      await world.loop.pass(1);
    }
  };
  return { name: `DNS ${line} over ${network}`, run };
}

export const dns: Group = {
  size: 600,
  scenarios: [
    { ...ask("A web.service.consul.", 3), prepare: register },
    ask("A web.service.consul.", 20, { network: "tcp" }),
    ask("SRV web.service.consul.", 3),
    ask("AAAA web.service.consul.", 0),
    ask("A one.service.consul.", 1),
    ask("A a.web.service.consul.", 3),
    ask("A none.web.service.consul.", 0),
    ask("SRV http.port.web.service.consul.", 3),
    ask("A web.query.consul.", 3),
    ask("AAAA web.query.consul.", 0),
    ask("PTR 5.0.0.10.in-addr.arpa.", 1),
    ask("PTR 1.0.1.10.in-addr.arpa.", 1),
  ],
};
