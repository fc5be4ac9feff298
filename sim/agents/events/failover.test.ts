import { expect, test } from "bun:test";
import { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";

test("a killed leader is replaced within 800 ms, and one that is cut off only after the election timeout", () => {
  const cluster = new SimCluster({ plan: { serverCount: 3, raftMultiplier: 1, stepMs: 0 } }).start();
  const { client, hosts, network, scheduler } = cluster;
  const write = (): void => expect(cluster.run(() => http(client, "PUT /v1/kv/a")).text).toBe("true");

  write();
  const killedMs = scheduler.nowMs;
  cluster.leader.crash(false);
  // A write that is sent before the resets arrive has an unknown outcome.
  cluster.pass(10);
  write();
  expect(scheduler.nowMs - killedMs).toBeLessThan(800);

  const { leader, term } = cluster.start();
  write();
  for (const { address } of hosts) {
    network.cut(address, leader.address);
    network.cut(leader.address, address);
  }
  cluster.pass(950);
  expect(cluster.term).toBe(term);
  // The timeout is 1 to 2 s, and a split vote takes another one.
  cluster.until(() => (cluster.term > term ? undefined : "no server has taken over"), { timeoutMs: 3_200 });
});
