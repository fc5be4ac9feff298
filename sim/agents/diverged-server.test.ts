/** A leader restores another cluster's backup, and is cut off before any follower has received it. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { must } from "../../src/lib/assert.ts";
import { managementSecret } from "../cluster/host-config.ts";
import type { SimHost } from "../cluster/host.ts";
import { SimCluster } from "./cluster.ts";
import { dig } from "./dns.ts";
import { http, textOf, type Reply, type Sending } from "./http.ts";
import { timeoutMs } from "./testing/suites.ts";

setDefaultTimeout(timeoutMs);

const secrets = {
  backup: "bbbbbbbb-0000-4000-8000-000000000001",
  cluster: "cccccccc-0000-4000-8000-000000000002",
  recovery: "dddddddd-0000-4000-8000-000000000003",
};
const addresses = { backup: "192.0.2.1", cluster: "192.0.2.2" };
const as = (secret: string): Sending => ({ headers: { "x-consul-token": secret } });
const consensusOf = ({ core }: SimHost) => must(core?.consensus, "the server runs");

class Site extends SimCluster {
  send(host: SimHost, line: string, sending?: Sending): Promise<Reply> {
    return http(host, line, { ...as(managementSecret), ...sending });
  }

  call(host: SimHost, line: string, sending?: Sending): Reply {
    return this.run(() => this.send(host, line, sending), line, 30_000);
  }

  /** Writes a key, a service and a local management token, which all tell their origin. */
  fill(host: SimHost, origin: "backup" | "cluster"): void {
    const writes = {
      "kv/origin": origin,
      "catalog/register": { Node: "db", Address: addresses[origin], Service: { Service: "db" } },
      "acl/token": { SecretID: secrets[origin], Local: true, Policies: [{ Name: "global-management" }] },
    };
    for (const [path, body] of Object.entries(writes)) {
      expect(this.call(host, `PUT /v1/${path}`, { body }).status).toBe(200);
    }
  }

  separate(host: SimHost, others: readonly SimHost[]): void {
    for (const { address } of others.filter((one) => one !== host)) {
      this.network.cut(host.address, address);
      this.network.cut(address, host.address);
    }
  }

  leaderAmong(servers: readonly SimHost[]): SimHost {
    const find = () => servers.find((one) => consensusOf(one).status().role === "leader");
    this.until(() => (find() === undefined ? "there is no leader" : undefined));
    return must(find(), "a server leads");
  }
}

/** Leaves `old` cut off. It finds that it has diverged in `reconnect`. */
function interruptRestore({ downPolicy = "extend-cache", hasSecondary = false } = {}) {
  const source = new Site({ seed: 2, plan: { hasAcls: true, agentCount: 0 } }).start();
  source.pass(30_000);
  for (let count = 0; count < 100; count += 1) source.call(source.leader, `PUT /v1/kv/padding/${count}`);
  source.fill(source.leader, "backup");
  const { state } = source.run(() => consensusOf(source.leader).snapshot());

  const tokens = { agent_recovery: secrets.recovery, dns: managementSecret, replication: managementSecret };
  const federation = { serverCount: 4, agentCount: 0, datacenters: ["dc1", "dc1", "dc1", "dc2"] };
  const site = new Site({
    hasTwoClusters: true,
    plan: { serverCount: 3, hasAcls: true, ...(hasSecondary && federation) },
    config: {
      primary_datacenter: "dc1",
      acl: { tokens, down_policy: downPolicy },
      autopilot: { cleanup_dead_servers: false },
    },
  }).start();
  const servers = site.servers.slice(0, 3);
  const old = site.leaderAmong(servers);
  const others = servers.filter((one) => one !== old);
  site.fill(old, "cluster");

  using _ = old.store?.watches.onReplaced(() => site.separate(old, others));
  site.spawn(() =>
    consensusOf(old)
      .restore(state, 1_000_000)
      .catch(() => undefined),
  );
  const leader = site.leaderAmong(others);
  // Outlasts the short waits after a restore.
  site.call(old, "GET /v1/kv/origin?stale&index=1&wait=1ms");
  site.pass(2_500);

  const reconnect = (): void => {
    site.network.heal();
    site.until(() => (consensusOf(old).status().isDiverged === true ? undefined : "it has not diverged"));
  };
  return { site, old, leader, others, reconnect };
}

test("reads return the cluster's data, although the backup's was retained and cached", () => {
  const { site, old, reconnect } = interruptRestore();
  const lookUp = (query: string) => site.call(old, `GET /v1/health/service/db?${query}`).text;
  const readStale = () => [
    lookUp("stale"),
    lookUp("stale&cached"),
    JSON.stringify(site.run(() => dig(site, old, "A db.service.consul"))),
  ];
  for (const text of [1, 2, 3].flatMap(readStale)) expect(text).toContain(addresses.backup);

  reconnect();
  expect(lookUp("stale")).toContain(addresses.cluster);
  site.pass(5_000);

  for (const text of [...readStale(), ...["", "consistent", "index=1"].map(lookUp)]) {
    expect(text).toContain(addresses.cluster);
  }
});

test("watches and streams replace the backup's data, and then wait at the leader", () => {
  const { site, old, leader, reconnect } = interruptRestore();
  const watch = (index: number) => `GET /v1/kv/origin?raw&stale&index=${index}`;
  const backupIndex = site.call(old, watch(0)).index;
  const seen: string[] = [];
  const follow = (index: number) =>
    site.spawn(async () => seen.push((await site.send(old, watch(index))).text));
  let events = "";
  const read = (part: Uint8Array | string): void => {
    events += textOf(part);
  };
  follow(backupIndex);
  site.spawn(() => site.send(old, "GET /v1/stream?stale&topic=key:origin", { read }));
  site.pass(200);
  expect(events).toContain(btoa("backup"));

  reconnect();
  site.pass(5_000);
  expect(seen).toEqual(["cluster"]);
  expect(events).toContain(btoa("cluster"));

  const late = site.call(old, watch(backupIndex));
  expect(late.text).toBe("cluster");

  follow(late.index);
  site.pass(60_000);
  site.call(leader, "PUT /v1/kv/origin", { body: "changed" });
  site.pass(500);
  expect(seen).toEqual(["cluster", "changed"]);
  expect(events).toContain(btoa("changed"));
});

test("writes, registrations and a client agent's requests reach each leader, and the server stores none", () => {
  const { site, old, leader, others, reconnect } = interruptRestore();
  const { lastIndex, appliedIndex } = consensusOf(old).status();
  reconnect();

  site.call(old, "PUT /v1/agent/service/register", { body: { Name: "web" } });
  site.pass(2_000);
  expect(site.call(leader, "GET /v1/catalog/service/web").text).toContain(old.name);

  const successor = must(
    others.find((one) => one !== leader),
    "the leader has a follower",
  );
  site.run(() => consensusOf(leader).transferLeadership());
  site.leaderAmong([successor]);
  site.separate(site.client, others);
  site.pass(30_000);
  for (const host of [old, site.client]) {
    expect(site.call(host, "GET /v1/kv/origin?raw&stale").text).toBe("cluster");
    expect(site.call(host, `PUT /v1/kv/${host.name}`).text).toBe("true");
  }

  expect(consensusOf(old).status()).toMatchObject({ lastIndex, appliedIndex, isDiverged: true });
  expect(site.call(old, "GET /v1/status/leader").text).toBe('""');
  expect(site.call(old, "GET /v1/agent/ready").status).toBe(503);
});

test.each(["extend-cache", "async-cache"])(
  "only a stale save accepts the backup's token, with %s",
  (downPolicy) => {
    const { site, old, leader, reconnect } = interruptRestore({ downPolicy });
    const accepted = (line: string): string[] =>
      Object.entries(secrets).flatMap(([name, secret]) =>
        site.call(old, line, as(secret)).status === 200 ? [name] : [],
      );
    expect(accepted("GET /v1/agent/self")).toEqual(["backup", "recovery"]);
    expect(accepted("GET /v1/health/service/db?stale&cached")).toContain("backup");

    reconnect();
    const expected = {
      "GET /v1/agent/self": ["cluster", "recovery"],
      "GET /v1/agent/diagnose": ["cluster", "recovery"],
      "PUT /v1/agent/maintenance?enable=false": ["cluster"],
      "GET /v1/acl/token/self?stale": ["cluster"],
      "GET /v1/kv/origin?stale": ["cluster"],
      "PUT /v1/kv/a": ["cluster"],
      "GET /v1/snapshot": ["cluster"],
      "GET /v1/snapshot?stale": ["backup"],
    };
    expect(accepted("GET /v1/health/service/db?stale&cached")).not.toContain("backup");
    expect(Object.fromEntries(Object.keys(expected).map((line) => [line, accepted(line)]))).toEqual(expected);
    expect(site.call(old, "GET /v1/snapshot?stale").index).toBeGreaterThan(1_000_000);

    const { AccessorID } = JSON.parse(site.call(old, "GET /v1/acl/token/self", as(secrets.cluster)).text);
    site.call(leader, `DELETE /v1/acl/token/${AccessorID}`);
    site.pass(31_000);
    expect(accepted("PUT /v1/kv/a")).toEqual([]);
    expect(accepted("GET /v1/agent/self")).toEqual(["recovery"]);
  },
);

test("stale reads return the cluster's data throughout a restart", () => {
  const { site, old, reconnect } = interruptRestore();
  reconnect();
  old.crash(false);
  site.pass(3_000);

  old.start();
  const read = (ms: number) => site.sleep(ms).then(() => site.send(old, "GET /v1/kv/origin?raw&stale"));
  const replies = site.run(() => Promise.all(Array.from({ length: 300 }, (_, at) => read(10 * at))));

  const served = replies.filter(({ isUnsent }) => isUnsent !== true);
  expect(new Set(served.map(({ text }) => text))).toEqual(new Set(["cluster"]));
});

test.each(["extend-cache", "allow"])(
  "without a leader, its own tokens only diagnose and save, with %s",
  (downPolicy) => {
    const { site, old, others, reconnect } = interruptRestore({ downPolicy });
    reconnect();

    for (const one of others) one.crash(false);
    site.pass(5_000);

    expect(site.call(old, "GET /v1/kv/origin?stale").text).toBe("No cluster leader");
    expect(site.call(old, "GET /v1/agent/self", as(secrets.backup)).status).toBe(403);
    expect(site.call(old, "GET /v1/agent/diagnose", as(secrets.recovery)).text).toContain("diverged");
    expect(site.call(old, "GET /v1/agent/diagnose", as(secrets.backup)).text).toContain("diverged");
    expect(site.call(old, "GET /v1/agent/diagnose", as("unknown")).status).not.toBe(200);
    expect(site.call(old, "PUT /v1/agent/may-stop", as(secrets.backup)).status).toBe(403);
    expect(site.call(old, "GET /v1/snapshot?stale", as(secrets.backup)).status).toBe(200);
  },
);

test("another datacenter takes only the cluster's local tokens for the anonymous one", () => {
  const { site, old, reconnect } = interruptRestore({ hasSecondary: true });
  reconnect();
  site.call(old, `PUT /v1/agent/join/${site.servers.at(-1)?.address}?wan=true`);
  site.pass(60_000);
  const list = (secret: string) => site.call(old, "GET /v1/catalog/services?dc=dc2", as(secret));

  expect(list(managementSecret).text).toContain("consul");
  expect(list(secrets.cluster)).toMatchObject({ status: 200, text: "{}" });
  expect(list(secrets.backup).status).toBe(403);
  expect(site.call(old, "GET /v1/snapshot?dc=dc2", as(secrets.cluster)).text).toContain("anonymous token");
});
