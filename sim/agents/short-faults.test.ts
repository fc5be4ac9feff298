/** With the default timing, a fault of a few seconds deposes the leader. That must cost no write and no voter. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { returnedWrite } from "../../src/domain/errors/codes.ts";
import { recoveryIndexRaise } from "../../src/domain/index-raise.ts";
import { must } from "../../src/lib/assert.ts";
import type { Member } from "../../src/ports/members.ts";
import { features } from "../../src/wire/gossip/features.ts";
import { VersionGate } from "../../src/wire/gossip/version-gate.ts";
import type { SimHost } from "../cluster/host.ts";
import { SimCluster } from "./cluster.ts";
import { http } from "./http.ts";
import { patched } from "./scenario.ts";
import { timeoutMs } from "./testing/suites.ts";

setDefaultTimeout(timeoutMs);

const consensusOf = ({ core }: SimHost) => must(core?.consensus, "the server runs");

function start(seed = 1): { cluster: SimCluster; old: SimHost; others: SimHost[] } {
  const cluster = new SimCluster({ seed, plan: { serverCount: 3, stepMs: 0, raftMultiplier: 5 } }).start();
  cluster.network.hasTcpBackoff = true;
  cluster.pass(12_000);
  const old = cluster.leader;
  return { cluster, old, others: cluster.servers.filter((one) => one !== old) };
}

const cuts = ["from", "both"].flatMap((direction) =>
  [2_200, 4_000].flatMap((cutMs) => ["follower", "client"].map((place) => ({ direction, cutMs, place }))),
);

/** Cuts the leader off from the other servers, and sends three writes through one agent meanwhile. */
function writeDuringCut({ direction, cutMs, place }: (typeof cuts)[number], { givesUp = false } = {}) {
  const { cluster, old, others } = start();
  const host = place === "client" ? cluster.client : others[0]!;
  const put = (key: string, body: string, signal?: AbortSignal) =>
    http(host, `PUT /v1/kv/${key}`, { body, ...(signal && { signal }) });
  cluster.run(() => put("warm", ""));

  for (const { address } of others) {
    cluster.network.cut(old.address, address);
    if (direction === "both") cluster.network.cut(address, old.address);
  }
  cluster.scheduler.after(cutMs, undefined, () => cluster.network.heal());

  const write = async (delayMs: number): Promise<string> => {
    const key = `after-${delayMs}`;
    await cluster.sleep(delayMs);
    if (givesUp) await Promise.race([put(key, "old", cluster.timeout(900)), cluster.sleep(1_000)]);
    const { status } = await put(key, "new");
    await cluster.sleep(12_000);
    return `${status} ${(await http(host, `GET /v1/kv/${key}?raw&consistent`)).text}`;
  };
  const results = cluster.run(() => Promise.all([0, 50, 200].map(write)));
  return { results, isDeposed: cluster.leader !== old };
}

test.each(cuts)(
  "a write that was given up stays undone: a cut $direction of $cutMs ms, at a $place",
  (cut) => {
    expect(writeDuringCut(cut, { givesUp: true })).toEqual({
      results: Array(3).fill("200 new"),
      isDeposed: true,
    });
  },
);

test.each(["follower", "client"])(
  "a write that was given up at a %s stays undone beside a Consul server",
  (place) => {
    const consul = { name: "consul", status: "failed", tags: { id: "x" } } as unknown as Member;
    using _ = patched(
      VersionGate.prototype,
      "serversBelow",
      (real) =>
        function (this: VersionGate, level) {
          return level === features.originNodes.level ? [consul] : real.call(this, level);
        },
    );

    const { results } = writeDuringCut({ direction: "both", cutMs: 2_200, place }, { givesUp: true });
    expect(results).toEqual(Array(3).fill("200 new"));
  },
);

test.each(cuts.filter(({ cutMs }) => cutMs < 3_000))(
  "a write whose caller waits is repeated: a cut $direction, at a $place",
  (cut) => {
    expect(writeDuringCut(cut)).toEqual({ results: Array(3).fill("200 new"), isDeposed: true });
  },
);

test("an error that quotes the text of a returned write ends with the hold timeout", () => {
  const { cluster, others } = start();
  const read = () => http(others[0]!, `GET /v1/config/${encodeURIComponent(returnedWrite.text)}`);
  expect(cluster.run(read, "the read", 10_000).text).toContain(returnedWrite.text);
});

test.each([1, 2, 3])("a pause of the leader within a restore causes no election, seed %d", (seed) => {
  const { cluster, old } = start(seed);
  cluster.run(() => http(old, "PUT /v1/kv/a", { body: "backup" }));
  const { state } = cluster.run(() => consensusOf(old).snapshot());
  cluster.run(() => http(old, "PUT /v1/kv/a", { body: "later" }));

  const { term } = cluster;
  {
    using _ = old.store?.watches.onReplaced(() => old.stall(4_000));
    cluster.run(() => consensusOf(old).restore(state));
  }
  cluster.pass(3_000);
  const values = cluster.servers.map((one) => cluster.run(() => http(one, "GET /v1/kv/a?raw&stale")).text);
  expect([values, cluster.term]).toEqual([["backup", "backup", "backup"], term]);

  // The short timeout returns with the end of the restore.
  old.stall(600_000);
  cluster.pass(2_000);
  expect(cluster.term).toBeGreaterThan(term);
});

test.each([1, 2])("a leader that freezes within its raise follows its successor's, seed %d", (seed) => {
  const plan = { serverCount: 3, agentCount: 0, stepMs: 0, raftMultiplier: 5 };
  const cluster = new SimCluster({ seed, plan, hasTwoClusters: true }).start();
  cluster.pass(3_000);
  const [survivor, ...lost] = cluster.servers as [SimHost, SimHost, SimHost];
  survivor.crash(false);
  for (const one of lost) cluster.wipe(one);
  for (const one of cluster.servers) one.start();

  const isRaised = (): boolean => (survivor.core?.consensus?.status().lastIndex ?? 0) > recoveryIndexRaise;
  cluster.until(() => (isRaised() ? undefined : "there is no raise"), { stepMs: 1 });
  survivor.stall(12_000);
  cluster.pass(30_000);
  const { term, lastIndex } = consensusOf(cluster.leader).status();
  expect(consensusOf(survivor).status()).toMatchObject({
    role: "follower",
    isDiverged: false,
    term,
    lastIndex,
  });
  expect(lastIndex).toBeWithin(recoveryIndexRaise, recoveryIndexRaise + 100);
});

test.each([1, 2, 3])("a leader that returns after its removal votes within seconds, seed %d", (seed) => {
  const { cluster, old, others } = start(seed);
  const voterCount = (): number =>
    consensusOf(others[0]!)
      .status()
      .servers.filter(({ voter }) => voter).length;
  const body = {
    CleanupDeadServers: true,
    LastContactThreshold: "200ms",
    MaxTrailingLogs: 250,
    ServerStabilizationTime: "10s",
  };
  expect(cluster.run(() => http(old, "PUT /v1/operator/autopilot/configuration", { body })).status).toBe(200);
  old.stall(25_000);
  cluster.pass(25_000);
  expect(voterCount()).toBe(2);

  cluster.pass(7_000);
  expect(voterCount()).toBe(3);
  const survivor = others.find((one) => one !== cluster.leader)!;
  others.find((one) => one !== survivor)!.crash(false);
  cluster.pass(2_000);
  expect(cluster.run(() => http(survivor, "PUT /v1/kv/a")).status).toBe(200);
});
