/** A leader is paused while responses are on their way to it. When it resumes, they look like fresh contact. */
import { expect, spyOn, test } from "bun:test";
import { must } from "../../src/lib/assert.ts";
import type { SimHost } from "../cluster/host.ts";
import { SimCluster } from "./cluster.ts";
import { http } from "./http.ts";

const pauseMs = 8_000;
const network = { delayMs: 5, longDelayMs: 0, longDelayRate: 0, lossRate: 0, copyRate: 0 };

/** Pauses the leader, and returns once a successor leads. The former leader hears nothing of that until `resume`. */
function deposeLeader(cluster: SimCluster): { former: SimHost; successor: SimHost; resume: () => void } {
  const former = cluster.leader;
  const others = cluster.servers.filter((one) => one !== former);
  const leadsAmongOthers = () => others.find((one) => one.core?.consensus?.status().role === "leader");

  void http(former, "PUT /v1/kv/in-flight");
  cluster.pass(1.5 * network.delayMs);
  former.stall(pauseMs);
  cluster.pass(10 * network.delayMs);
  for (const one of others) cluster.network.cut(one.address, former.address);
  cluster.until(() => (leadsAmongOthers() === undefined ? "no successor leads" : undefined));

  const resume = () => cluster.pass(former.stalledUntilMs - cluster.scheduler.nowMs + 1);
  return { former, successor: must(leadsAmongOthers(), "a successor leads"), resume };
}

const defaults = (Protocol: string) => ({ Kind: "service-defaults", Name: "api", Protocol });
const instance = (Port: number) => ({ Node: "n", Address: "10.9.9.9", Service: { Service: "db", Port } });

test("a deposed leader acknowledges no write that seems to change nothing in its own state", () => {
  const cluster = new SimCluster({ plan: { serverCount: 3, stepMs: 0, network } }).start();
  const send = (host: SimHost, line: string, body?: object): string => {
    const { status, text } = cluster.run(() => http(host, line, { body }));
    expect(status, text).toBe(200);
    return text;
  };
  const firstValues = [
    ["PUT /v1/config", defaults("tcp")],
    ["PUT /v1/catalog/register", instance(1)],
  ] as const;
  for (const [line, body] of firstValues) send(cluster.leader, line, body);

  const { former, successor, resume } = deposeLeader(cluster);
  const create = (line: string, body: object) =>
    (JSON.parse(send(successor, line, body)) as { ID: string }).ID;
  send(successor, "PUT /v1/config", defaults("http"));
  send(successor, "PUT /v1/catalog/register", instance(2));
  const session = create("PUT /v1/session/create", { NodeChecks: [] });
  const query = create("POST /v1/query", { Name: "db", Service: { Service: "db" } });

  resume();
  const statuses: number[] = [];
  const writes = [
    ...firstValues,
    [`PUT /v1/session/destroy/${session}`],
    [`DELETE /v1/query/${query}`],
  ] as const;
  for (const [line, body] of writes)
    void http(former, line, { body }).then(({ status }) => statuses.push(status));
  cluster.pass(100);
  cluster.network.heal();
  cluster.until(() => (statuses.length === writes.length ? undefined : "a write has no reply"));

  const read = (path: string): unknown => JSON.parse(send(successor, `GET ${path}`));
  expect({
    statuses,
    defaults: read("/v1/config/service-defaults/api"),
    instances: read("/v1/catalog/service/db"),
    sessions: read("/v1/session/list"),
    queries: read("/v1/query"),
  }).toMatchObject({
    statuses: writes.map(() => 200),
    defaults: { Protocol: "tcp" },
    instances: [{ ServicePort: 1 }],
    sessions: [],
    queries: [],
  });
});

test("a leader whose followers are too distant for a steady lease takes every write", () => {
  const plan = { serverCount: 3, stepMs: 0, network: { ...network, delayMs: 500 } };
  const cluster = new SimCluster({ plan }).start();
  const { leader } = cluster;
  const writeCount = 200;
  const statuses: number[] = [];
  const leasesMs: unknown[] = [];

  for (let at = 0; at < writeCount; at += 1) {
    leasesMs.push(leader.core?.consensus?.status().leaseMs);
    void http(leader, "PUT /v1/kv/a").then(({ status }) => statuses.push(status));
    cluster.pass(25);
  }
  cluster.until(() => (statuses.length === writeCount ? undefined : "a write has no reply"));

  expect(leasesMs).toContain(0);
  expect(new Set(statuses)).toEqual(new Set([200]));
});

test("a key does not expire while its renewal waits for a quorum", () => {
  const plan = { serverCount: 3, stepMs: 0, network: { ...network, delayMs: 200 } };
  const cluster = new SimCluster({ plan }).start();
  const { leader } = cluster;
  const outcomes: string[] = [];

  for (const key of ["a", "b", "c", "d", "e", "f"]) {
    const dueMs = cluster.scheduler.nowMs + 10_000;
    cluster.run(() => http(leader, `PUT /v1/kv/${key}?ttl=10s`));
    cluster.pass(dueMs - 200 - cluster.scheduler.nowMs);
    leader.stall(700);
    const renewal = cluster.run(() => http(leader, `PUT /v1/kv/${key}?renew=1h`));
    outcomes.push(`${renewal.text.trim()} ${cluster.run(() => http(leader, `GET /v1/kv/${key}`)).status}`);
  }

  expect(cluster.leader).toBe(leader);
  expect(outcomes).toEqual(outcomes.map(() => "true 200"));
});

test("the checks of new writes do not repeat the writes that wait for a transfer", () => {
  const plan = { serverCount: 3, stepMs: 0, network: { ...network, delayMs: 1 } };
  const cluster = new SimCluster({ plan }).start();
  const { leader } = cluster;
  const consensus = must(leader.core?.consensus, "the leader runs");
  const target = must(
    cluster.servers.find((one) => one !== leader),
    "it has a follower",
  );
  const targetId = consensus.status().servers.find(({ address }) => address.startsWith(target.address))?.id;
  const writeCount = 100;
  const statuses: number[] = [];

  target.stall(pauseMs);
  leader.life?.deliver(() => void Promise.allSettled([consensus.transferLeadership(targetId)]));
  cluster.pass(25);
  using proposals = spyOn(Object.getPrototypeOf(consensus) as typeof consensus, "propose");
  for (let at = 0; at < writeCount; at += 1) {
    void http(leader, `PUT /v1/kv/${at}`).then(({ status }) => statuses.push(status));
    cluster.pass(4);
  }
  expect(statuses).toEqual([]);
  cluster.until(() => (statuses.length === writeCount ? undefined : "a write has no reply"));

  expect(new Set(statuses)).toEqual(new Set([200]));
  expect(proposals.mock.calls.length).toBeLessThan(10 * writeCount);
});
