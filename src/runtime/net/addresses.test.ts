import { afterAll, beforeAll, expect, test } from "bun:test";
import { createSocket, type Socket } from "node:dgram";
import { ADDRCONFIG, type LookupAddress } from "node:dns";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { decode, encode, type Answer } from "dns-packet";
import { rejection } from "../../lib/testing/rejection.ts";
import { until } from "../testing/until.ts";
import { createHostResolver, createSystemResolver, type NameSources, type ResolveHost } from "./addresses.ts";
import { haveLinux } from "../../../tools/harness/host-needs.ts";

const never = new AbortController().signal;
const folder = mkdtempSync(join(tmpdir(), "host-addresses-"));
let server: Socket;
let sources: NameSources;
let hostAddresses: ResolveHost;
const requests: string[] = [];
/** The server replies once this resolves. */
let mayReply = Promise.resolve();

/**
 * `moving` returns a new address each time, with a long TTL. `old` ignores AAAA queries, `mute` ignores all, and
 * `broken` fails.
 */
beforeAll(async () => {
  server = createSocket("udp4").on("message", (bytes, from) => {
    const packet = decode(bytes);
    const { name = "", type } = packet.questions?.[0] ?? {};
    requests.push(`${type} ${name}`);
    if (name.includes("mute") || (name === "old.test" && type === "AAAA")) return;
    const has = ["moving.test", "near.domain.test", "old.test"].includes(name);
    const responses: Answer[] =
      has && type === "A" ? [{ name, type: "A", ttl: 600, data: `127.0.0.${requests.length}` }] : [];
    const code = name.startsWith("broken") ? 2 : has ? 0 : 3;
    const reply = { id: packet.id, type: "response" as const, flags: 0x180 | code };
    void mayReply.then(() =>
      server.send(
        encode({ ...reply, questions: packet.questions ?? [], answers: responses }),
        from.port,
        from.address,
      ),
    );
  });
  await new Promise<void>((resolve) => server.bind(0, "127.0.0.1", resolve));
  const [hostsFile, resolvConf] = [join(folder, "hosts"), join(folder, "resolv.conf")];
  writeFileSync(hostsFile, "::1 both.test\n127.0.0.9 both.test\n");
  writeFileSync(resolvConf, "search domain.test\n");
  sources = { hostsFile, resolvConf, servers: [`127.0.0.1:${server.address().port}`] };
  hostAddresses = createHostResolver(sources);
});
afterAll(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

// Other platforms use the system's resolver.
const it = test.if(haveLinux());

it("resolves a name on every call, whatever its TTL", async () => {
  const found = new Set<string>();
  for (let turn = 0; turn < 3; turn += 1) found.add((await hostAddresses("moving.test", never)).join());
  expect(found.size).toBe(3);
});

it("returns IP addresses as is, and prefers the hosts file to DNS", async () => {
  requests.length = 0;
  expect(await hostAddresses("::1", never)).toEqual(["::1"]);
  expect(await hostAddresses("both.test", never)).toEqual(["127.0.0.9", "::1"]);
  expect(requests).toEqual([]);
});

it("resolves short names with the search domains", async () => {
  expect(await hostAddresses("near", never)).toHaveLength(1);
});

it("resolves short names in the machine's domain if resolv.conf has no search list", async () => {
  const resolvConf = join(folder, "absent.conf");
  const resolveHost = createHostResolver({ ...sources, resolvConf, hostName: "me.domain.test" });
  expect(await resolveHost("near", never)).toHaveLength(1);
});

it("asks the system for a name that the name servers lack", async () => {
  expect(await hostAddresses("localhost", never)).toContain("127.0.0.1");
});

it("does not wait for a server that ignores AAAA queries", async () => {
  expect(await hostAddresses("old.test", AbortSignal.timeout(20_000))).toHaveLength(1);
});

it("distinguishes a server failure and a timeout from NXDOMAIN", async () => {
  expect(await rejection(hostAddresses("broken.test", never))).toThrow(
    "lookup broken.test: server misbehaving",
  );
  expect(await rejection(hostAddresses("mute.test", AbortSignal.timeout(50)))).toThrow(
    "lookup mute.test: i/o timeout",
  );
});

it("gives up on a silent name after the time in resolv.conf, and tries the next", async () => {
  const resolvConf = join(folder, "impatient.conf");
  writeFileSync(resolvConf, "search mute.test\noptions ndots:5 timeout:2 attempts:1\n");
  const resolveHost = createHostResolver({ ...sources, resolvConf });

  const missing = rejection(resolveHost("missing.test", never));
  expect(await resolveHost("moving.test", AbortSignal.timeout(10_000))).toHaveLength(1);
  expect(await missing).toThrow("lookup missing.test: i/o timeout");
});

it("asks the next server beside a silent one, for many lookups at once", async () => {
  const silent = createSocket("udp4");
  await new Promise<void>((resolve) => silent.bind(0, "127.0.0.1", resolve));
  requests.length = 0;
  const servers = [`127.0.0.1:${silent.address().port}`, ...(sources.servers ?? [])];
  const resolveHost = createHostResolver({ ...sources, servers });
  const lookups = Array.from({ length: 50 }, () => resolveHost("near", AbortSignal.timeout(20_000)));
  expect((await Promise.all(lookups)).flat()).toHaveLength(50);
  silent.close();
});

it("cancels one lookup, and neither a concurrent nor a later one", async () => {
  const [finished, pending] = [new AbortController(), new AbortController()];
  await hostAddresses("moving.test.", finished.signal);

  const gate = Promise.withResolvers<void>();
  mayReply = gate.promise;
  requests.length = 0;
  const other = hostAddresses("moving.test.", never);
  const cancelled = rejection(hostAddresses("mute.test.", pending.signal));
  await until("both queries", () => requests.includes("A moving.test") && requests.includes("A mute.test"));

  finished.abort();
  pending.abort();
  gate.resolve();
  expect(await cancelled).toThrow("i/o timeout");
  expect(await other).toHaveLength(1);

  const later = await Promise.all([hostAddresses("near", never), hostAddresses("near", never)]);
  expect(later.flat()).toHaveLength(2);
});

it("applies edits of both files to the next lookup", async () => {
  const [hostsFile, resolvConf] = [join(folder, "edited-hosts"), join(folder, "edited.conf")];
  const resolveHost = createHostResolver({ ...sources, hostsFile, resolvConf });
  writeFileSync(resolvConf, "search domain.test\n");
  expect(await resolveHost("near", never)).toHaveLength(1);

  writeFileSync(resolvConf, "search test\n");
  expect(await resolveHost("moving", never)).toHaveLength(1);

  writeFileSync(hostsFile, "127.0.1.1 moving\n");
  expect(await resolveHost("moving", never)).toEqual(["127.0.1.1"]);
});

test("the system gets one lookup for each name at a time, also after its callers gave up", async () => {
  const asked: string[] = [];
  let answer = Promise.withResolvers<readonly LookupAddress[]>();
  const resolveHost = createSystemResolver(sources.hostsFile, (host) => {
    asked.push(host);
    return answer.promise;
  });

  const impatient = new AbortController();
  const first = rejection(resolveHost("a.test", impatient.signal));
  await until("the lookup", () => asked.length === 1);
  impatient.abort();
  expect(await first).toThrow("lookup a.test: i/o timeout");

  const later = [resolveHost("a.test", never), resolveHost("b.test", never), resolveHost("::2", never)];
  answer.resolve([
    { address: "::1", family: 6 },
    { address: "127.0.0.1", family: 4 },
  ]);
  expect(await Promise.all(later)).toEqual([["::1", "127.0.0.1"], ["::1", "127.0.0.1"], ["::2"]]);
  expect(asked).toEqual(["a.test", "b.test"]);

  answer = Promise.withResolvers();
  const failed = rejection(resolveHost("a.test", never));
  await until("another lookup", () => asked.length === 3);
  answer.reject(Object.assign(new Error("getaddrinfo"), { code: "ENOTFOUND" }));
  expect(await failed).toThrow("lookup a.test: no such host");
});

test.each([
  ["ENOTFOUND", "no such host"],
  ["EAI_AGAIN", "server misbehaving"],
  ["EMFILE", "getaddrinfo EMFILE"],
])("the system's %s is reported as %j, after one lookup", async (code, reason) => {
  let count = 0;
  const resolveHost = createSystemResolver(sources.hostsFile, () => {
    count += 1;
    return Promise.reject(Object.assign(new Error(`getaddrinfo ${code}`), { code, errno: -3008 }));
  });
  expect(await rejection(resolveHost("a.test", never))).toThrow(`lookup a.test: ${reason}`);
  expect(count).toBe(1);
});

it.each(["no address", "::1"])("asks for all families if the configured ones have %s", async (address) => {
  const resolveHost = createSystemResolver(sources.hostsFile, async (_host, hints) => {
    if (hints === 0) return [{ address: "127.0.0.1", family: 4 }];
    if (address === "::1") return [{ address, family: 6 }];
    throw Object.assign(new Error("getaddrinfo"), { code: "ENOTFOUND", errno: -3007 });
  });
  expect(await resolveHost("local.test", never)).toEqual(["127.0.0.1"]);
});

it("asks the system for the configured address families, except for a name in the hosts file", async () => {
  const given: number[] = [];
  const resolveHost = createSystemResolver(sources.hostsFile, async (_host, hints) => {
    given.push(hints);
    return [];
  });

  await resolveHost("both.test", never);
  await resolveHost("other.test", never);
  expect(given).toEqual([0, ADDRCONFIG]);
});
