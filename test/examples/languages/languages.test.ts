/** Builds, lints and runs the examples of `docs/build/languages.md`. The tests mostly wait, so they run together. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Consul } from "../../../src/sdk/client.ts";
import { haveLoopbackRange } from "../../../tools/harness/host-needs.ts";
import { haveProgram } from "../../../tools/harness/needs.ts";
import { blocksOf } from "../../support/manual/steps.ts";
import { buildShop, page, root, rowOf, Shops, type Language, type Shop } from "./shops.ts";
import { management, policy, shopToken, Site } from "./site.ts";

const slowMs = 600_000;
const lockFlags = 3_304_740_253_564_472_344n;
const token = shopToken.SecretID;
const allLanguages: readonly Language[] = ["go", "python", "java"];
const hasTools = {
  go: haveProgram("go", ["version"]),
  python: haveProgram("python3.15", ["--version"]),
  java: haveProgram("java", ["--version"]) && haveProgram("mvn", ["--version"]),
};
const languages = haveLoopbackRange() ? allLanguages.filter((language) => hasTools[language]) : [];

const builds = mkdtempSync(join(tmpdir(), "shop-builds-"));
beforeAll(async () => {
  const results = await Promise.all(languages.map((language) => buildShop(language, builds)));
  expect(results.filter(({ code }) => code !== 0)).toEqual([]);
}, slowMs);
afterAll(() => rmSync(builds, { recursive: true, force: true }), slowMs);

/** Stops an example, which must deregister and end its term. */
async function stop(shop: Shop, language: Language, signal: "SIGTERM" | "SIGINT"): Promise<void> {
  // The JVM exits with 128 plus the signal's number.
  const code = language === "java" ? { SIGTERM: 143, SIGINT: 130 }[signal] : 0;
  expect(await shop.stop(signal)).toBe(code);
  expect(shop.lines()).toContain("deregistered");
  expect(shop.isLeading()).toBe(false);
}

/** Expects a lock that a client can take at once: it has no holder, no lock delay, and the flags of a lock. */
async function expectReleased(site: Site): Promise<void> {
  expect(await site.get<unknown>("/v1/session/list")).toEqual([]);
  await using admin = new Consul({ address: site.server.url, token: management });
  const lock = await admin.lock("shop/leader", { waitMs: 5000 });
  await lock.release();
}

async function expectHealthy(site: Site, shops: Shops, expected: readonly Shop[]): Promise<void> {
  const ids = expected.map(({ id }) => id).toSorted();
  await shops.until("all instances pass", async () => Bun.deepEquals(await site.instances("?passing"), ids));

  const value = crypto.randomUUID();
  await site.put("/v1/kv/shop/config", value);
  for (const shop of expected) {
    await shop.prints(`config ${value}`);
    expect(await (await fetch(`http://127.0.0.1:${shop.port}/`)).text()).toBe(value);
  }
}

test.each([...allLanguages])("the page's excerpt in %s is part of the example", (language) => {
  const unindent = (text: string): string => text.replaceAll(/^\s+/gmu, "");
  const source = unindent(readFileSync(join(root, rowOf(language).source), "utf8"));
  const excerpts = blocksOf(page).filter((block) => block.language === language);

  expect(excerpts).not.toEqual([]);
  for (const { text } of excerpts) expect(source).toContain(unindent(text));
});

test.concurrent.each(languages)(
  "%s has one leader at most while its agent leaves, freezes and is killed",
  async (language) => {
    await using site = new Site();
    using shops = new Shops(builds);
    await site.createToken();
    const [one, two] = [site.startClient(2), site.startClient(3)];
    const first = await shops.start(language, { url: one.url, token });
    await first.prints("working");
    const second = await shops.start(language, { url: two.url, token });
    await expectHealthy(site, shops, [first, second]);

    await one.end("SIGTERM");
    await shops.until("the second leads", second.isLeading);
    const replacement = site.replaceClient(one);
    await expectHealthy(site, shops, [first, second]);

    two.signal("SIGSTOP");
    await shops.until("the first leads again", first.isLeading);
    two.signal("SIGCONT");
    await expectHealthy(site, shops, [first, second]);

    await replacement.end("SIGKILL");
    site.startClient(one.host);
    await expectHealthy(site, shops, [first, second]);

    await stop(first, language, "SIGTERM");
    await shops.until("the second takes over", second.isLeading);
    await stop(second, language, "SIGINT");
    await expectReleased(site);
    await shops.until("no instance is left", async () => (await site.instances("")).length === 0);
    expect(shops.overlaps()).toEqual([]);
  },
  slowMs,
);

test.concurrent.skipIf(languages.length === 0)(
  "the languages share one lock, and need every rule of the policy and no other",
  async () => {
    await using site = new Site();
    using shops = new Shops(builds);
    await site.createToken();
    const { url } = site.startClient(2);
    await using admin = new Consul({ address: url, token: management });
    const accessor = shopToken.AccessorID;
    await shops.until("the client records", () =>
      admin.put("/v1/acl/record/{accessor}", { accessor }).then(() => true),
    );

    const running = new Map<Shop, Language>();
    for (const language of languages) running.set(await shops.start(language, { url, token }), language);
    const allPrint = (line: string) => Promise.all([...running.keys()].map((shop) => shop.prints(line)));
    for (const line of ["registered", "config none", "prices none"]) await allPrint(line);

    const register = (Node: string, Address: string, Status: string) => {
      const Service = { Service: "prices", Address, Port: 80 };
      const Check = { Name: "up", Status };
      return site.put("/v1/catalog/register", { Node, Address: "192.0.2.1", Service, Check });
    };
    await register("a", "", "passing");
    await register("b", "192.0.2.2", "passing");
    await allPrint("prices 192.0.2.1:80 192.0.2.2:80");
    await register("a", "", "critical");
    await allPrint("prices 192.0.2.2:80");

    while (running.size > 0) {
      const [leader, language] = await shops.until("one leads", () =>
        [...running].find(([shop]) => shop.isLeading()),
      );
      const [lock] = await site.get<readonly { Flags: number }[]>("/v1/kv/shop/leader");
      expect(lock?.Flags).toBe(Number(lockFlags));
      await stop(leader, language, "SIGTERM");
      running.delete(leader);
    }
    await expectReleased(site);
    expect(shops.overlaps()).toEqual([]);

    const { Rules, Notes } = await admin.get("/v1/acl/record/{accessor}", { accessor, join: 2 });
    const rulesOf = (text: string): readonly string[] => (text.match(/^\w.*/gmu) ?? []).toSorted();
    expect(Notes?.filter(({ Allowed }) => !Allowed)).toEqual([]);
    expect(rulesOf(Rules.replace('session "n2"', 'session_prefix ""'))).toEqual(rulesOf(policy));
  },
  slowMs,
);

test.concurrent.each(languages)(
  "%s starts over when the index goes back, and backs off after errors",
  async (language) => {
    // The index of each response to a read of the key. 0 is an error, as are all other responses.
    const script = [9, 10, 5, 7, 0, 0, 0];
    const reads: { readonly index: number; readonly atMs: number }[] = [];
    using agent = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      fetch: (request) => {
        const { pathname, searchParams } = new URL(request.url);
        // Java's library escapes the slash in a key.
        if (decodeURIComponent(pathname) !== "/v1/kv/shop/config") return new Response("", { status: 500 });

        const index = script[reads.length] ?? 0;
        reads.push({ index: Number(searchParams.get("index")), atMs: performance.now() });
        const headers = { "X-Consul-Index": String(index), "X-Consul-LastContact": "0" };
        return new Response("", { status: index === 0 ? 500 : 404, headers });
      },
    });
    using shops = new Shops(builds);

    await shops.start(language, { url: agent.url.origin, token });
    await shops.until("the script has ended", () => reads.length >= script.length);

    expect(reads.slice(0, script.length).map(({ index }) => index)).toEqual([0, 9, 10, 0, 7, 0, 0]);
    // Two backoffs, of 1 and 2 seconds.
    expect((reads[6]?.atMs ?? 0) - (reads[4]?.atMs ?? 0)).toBeGreaterThan(2900);
  },
  slowMs,
);

test.concurrent.each(languages)(
  "%s uses TLS if either CONSUL_HTTP_SSL or the address asks for it",
  async (language) => {
    const handshakeRecord = 0x16;
    for (const [scheme, CONSUL_HTTP_SSL] of Object.entries({ http: "1", https: "false" })) {
      let firstByte: number | undefined;
      using agent = Bun.listen({
        hostname: "127.0.0.1",
        port: 0,
        socket: { data: (_, bytes) => void (firstByte ??= bytes[0]) },
      });
      using shops = new Shops(builds);

      await shops.start(language, { url: `${scheme}://127.0.0.1:${agent.port}`, token }, { CONSUL_HTTP_SSL });
      expect(await shops.until("it sends", () => firstByte)).toBe(handshakeRecord);
    }
  },
  slowMs,
);
