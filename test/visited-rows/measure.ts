/** Sends a line of `reads.ts` past all caches, and counts its visits. */
import { Recursors } from "../../src/dns/recursor.ts";
import { DnsResolver } from "../../src/dns/resolver.ts";
import { question } from "../../src/dns/testing/catalog.ts";
import { testSettings } from "../../src/dns/testing/kit.ts";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { silentLog } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { Retention } from "../../src/lib/retention/retention.ts";
import { MemoryNet } from "../../src/lib/testing/memory-net.ts";
import type { Server } from "../../src/server/server.ts";
import { encodeMessage } from "../../src/wire/dns/encode.ts";
import { dnsType } from "../../src/wire/dns/message.ts";
import { inNamespace } from "../../src/wire/rpc/namespaces.ts";
import { streamRead } from "../../src/wire/rpc/stream-methods.ts";
import { StreamRequest } from "../../src/wire/structs/stream.ts";
import type { Sender, World } from "../wake-ups/world.ts";
import type { VisitCounter, Visits } from "./counter.ts";
import { mine, type Ids } from "./rows.ts";

export interface Reader extends Sender {
  readonly world: World;
  readonly counter: VisitCounter;
  readonly ids: Ids;
}

type Read = Readonly<Record<"method" | "target" | "path" | "body" | "expected", string>>;

export function parseRead(line: string): Read {
  const [request = "", expected = mine] = line.split(/ => ?/u);
  const [method = "", target = "", body = ""] = request.includes(" ") ? request.split(" ") : ["GET", request];
  const path = method === "STREAM" ? "/v1/stream" : target.startsWith("/") ? target : `/v1/${target}`;
  return { method, target, path, body, expected };
}

type Copy = Awaited<ReturnType<World["copy"]>>;

/** Rejects unless each response has the expected text. */
export async function measureAll(reader: Reader, reads: readonly string[]): Promise<Map<string, Visits>> {
  const counts = new Map<string, Visits>();
  await reader.world.settle();
  using copy = await reader.world.copy();
  for (const line of reads) {
    // Outdates the replies and permissions that earlier requests have left.
    copy.server.context.store.watches.fireAll();
    await reader.world.settle();
    counts.set(line, await measure(reader, copy, line));
  }
  return counts;
}

function measure(reader: Reader, copy: Copy, line: string): Promise<Visits> {
  const read = parseRead(line.replaceAll(/[A-Z]{4,}/gu, (word) => reader.ids[word] ?? word));
  const send = async (): Promise<string> => {
    if (read.method === "STREAM") return subscribe(copy.server, read, reader);
    if (read.method in dnsType) return resolve(copy.server, read, reader);
    const { status, text } = await copy.send({ ...read, sender: reader });
    if (status !== 200) throw new Error(`${line} in "${reader.namespace}": ${status} ${text}`);
    return text;
  };
  return reader.counter.countUncached(async () => {
    const text = await send();
    if (!text.includes(read.expected)) throw new Error(`${line} in "${reader.namespace}" returns ${text}`);
  });
}

async function subscribe(server: Server, { target }: Read, { token, namespace }: Sender): Promise<string> {
  const request = StreamRequest.make({ Datacenter: "dc1", Token: token, Topics: [utf8ByteString(target)] });
  const { Events } = await server.call(inNamespace(streamRead, namespace), request);
  return (Events ?? []).map(({ Data }) => Data).join();
}

async function resolve(rpc: Server, { method, target }: Read, { token, namespace }: Sender): Promise<string> {
  const shared = { clock: rpc.context.clock, log: silentLog, random: () => 0 };
  const resolver = new DnsResolver({
    ...shared,
    settings: () => testSettings,
    rpc,
    recursors: new Recursors({ ...shared, net: new MemoryNet().host("10.0.0.1") }),
    metrics: noMetrics,
    timerLabels: [],
    token: () => token,
    retention: new Retention(),
    hasLocalCatalog: true,
  });
  const name = `${target.replace("NS", namespace === "" ? "consul" : `${namespace}.ns.consul`)}.`;
  const request = question({ name, type: dnsType[method as keyof typeof dnsType] });
  const bytes = encodeMessage(request, { compress: false });
  const reply = await resolver.answer(request, bytes, { network: "udp", address: "::1" });
  if (reply.kind !== "message") return "";
  const { answers, rcode } = reply.message;
  return answers.length === 0 ? `rcode ${rcode}` : JSON.stringify(answers);
}
