import { expect, spyOn, test } from "bun:test";
import { must } from "../../src/lib/assert.ts";
import type { ServerHost } from "../../src/main/server/server-deps.ts";
import { PausedCommand } from "../../src/ports/consensus.ts";
import type { ReadOptions } from "../../src/server/blocking.ts";
import { ReadIndex } from "../../src/server/freshness/read-index.ts";
import type { SimHost } from "../cluster/host.ts";
import { SimCluster } from "./cluster.ts";
import { http } from "./http.ts";

const register = (host: SimHost, Port: number, headers = {}) =>
  http(host, "PUT /v1/catalog/register", {
    headers,
    body: { Node: "n", Address: "10.1.1.1", Service: { Service: "web", Port } },
  });

/** Longer than a request for the read index, and short enough that the follower stays current. */
const applyDelayMs = 60;

/** Delays each command of a server that has not led, so that its applied index trails its commit index. */
function applyingSlowly(host: SimHost, plain: ServerHost): ServerHost {
  const { clock } = must(host.life, "the host is up");
  let delayMs = 0;
  return {
    ...plain,
    pausesAtEachYield: true,
    defer: (resume) => void clock.after(delayMs, resume),
    watch: (machine, store) => {
      const watched = plain.watch?.(machine, store) ?? machine;
      return {
        ...watched,
        apply: (index, command, decoded) => {
          delayMs = host.hasLed ? 0 : applyDelayMs;
          return new PausedCommand(() => {
            delayMs = 0;
            return watched.apply(index, command, decoded);
          });
        },
      };
    },
  };
}

/** Writes rising ports while servers pause and crash. Returns the number of replies, and of those that miss a write. */
function run(seed: number): { readonly replies: number; readonly stale: number } {
  const network = { delayMs: 5, longDelayMs: 150, longDelayRate: 0.05, lossRate: 0, copyRate: 0 };
  const hostWorld = { serverHost: applyingSlowly };
  const cluster = new SimCluster({ seed, plan: { serverCount: 3, network }, hostWorld }).start();
  const rng = cluster.rng.fork("test");
  const seen = { replies: 0, stale: 0 };
  let acknowledged = 0;
  cluster.spawn(async () => {
    for (let port = 1; ; port++) {
      if ((await register(cluster.client, port)).status === 200) acknowledged = port;
      await cluster.sleep(1 + rng.below(100));
    }
  });
  for (const host of [...cluster.hosts, ...cluster.servers])
    cluster.spawn(async () => {
      for (;;) {
        await cluster.sleep(1 + rng.below(100));
        const before = acknowledged;
        const { status, text } = await http(host, "GET /v1/health/service/web?index=1&wait=1s");
        if (status !== 200) continue;
        seen.replies += 1;
        if (Number(/"Port":(\d+)/u.exec(text)?.[1] ?? 0) < before) seen.stale += 1;
      }
    });
  for (const server of cluster.servers) {
    cluster.pass(3_000);
    server.stall(rng.below(3_000));
  }
  cluster.pass(4_000);
  cluster.start().leader.crash(false);
  cluster.pass(4_000);
  return seen;
}

test.each([1, 2])(
  "a blocking query at a follower has each write acknowledged before it began: seed %d",
  (seed) => {
    using admit = spyOn(ReadIndex.prototype, "admit");
    const { replies, stale } = run(seed);
    expect([replies > 200, admit.mock.calls.length > 100, stale]).toEqual([true, true, 0]);
  },
  120_000,
);

test("the check finds a follower that skips the read index", () => {
  using _ = spyOn(ReadIndex.prototype, "admit").mockImplementation(async (call) => ({
    ...call,
    request: { ...(call.request as ReadOptions), hasReadIndex: true },
  }));
  expect(run(1).stale).toBeGreaterThan(0);
}, 120_000);

test("a follower knows of a token that was just created or deleted", () => {
  const acl = {
    enabled: true,
    default_policy: "deny",
    tokens: { initial_management: "root", agent: "root" },
  };
  const cluster = new SimCluster({ plan: { serverCount: 3, agentCount: 0 }, config: { acl } }).start();
  const { leader } = cluster;
  const follower = cluster.servers.find((one) => one !== leader) as SimHost;
  const headers = { "x-consul-token": "root" };
  const [AccessorID, SecretID] = ["1", "2"].map((digit) => `${digit}0000000-0000-4000-8000-000000000000`);
  const watch = () => http(follower, `GET /v1/health/service/web?index=1&token=${SecretID}`);
  const texts = cluster.run(async () => {
    await register(leader, 80, headers);
    await http(leader, "PUT /v1/acl/token", {
      headers,
      body: { AccessorID, SecretID, ServiceIdentities: [{ ServiceName: "web" }] },
    });
    const first = await watch();
    await http(leader, `DELETE /v1/acl/token/${AccessorID}`, { headers });
    return [first.text, (await watch()).text];
  });
  expect(texts).toEqual([expect.stringContaining('"Port":80'), "ACL not found"]);
}, 120_000);
