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

test("a refusal without a log entry is the same in each millisecond of a handover", () => {
  const cluster = new SimCluster({ plan: { serverCount: 3, stepMs: 0 } }).start();
  const { client, leader } = cluster;
  const send = async (line: string): Promise<string> => (await http(client, line)).text;
  const acquisition = (): string => {
    const { ID } = JSON.parse(cluster.run(() => send("PUT /v1/session/create"))) as { ID: string };
    return `PUT /v1/kv/a?acquire=${ID}`;
  };
  const [holder, contender] = [acquisition(), acquisition()];
  cluster.run(() => send(holder));
  const lines = [
    contender,
    "DELETE /v1/operator/invitation/0123456789ab",
    "DELETE /v1/operator/machine/missing",
  ];
  const sendAll = (): Promise<string[]> => Promise.all(lines.map(send));
  const expected = cluster.run(sendAll);
  expect(expected[0]).toBe("false");

  cluster.spawn(() => cluster.sleep(10).then(() => leader.core?.consensus?.transferLeadership()));
  const rounds = cluster.run(() =>
    Promise.all(Array.from({ length: 30 }, (_, ms) => cluster.sleep(ms).then(sendAll))),
  );
  expect(cluster.leader.name).not.toBe(leader.name);
  for (const texts of rounds) expect(texts).toEqual(expected);
});
