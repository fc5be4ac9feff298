import { expect, test } from "bun:test";
import { ApiCaller } from "../support/api-caller.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { fast } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

test("transactions and locks reach the namespaces of another datacenter", async () => {
  await using cluster = new Cluster(loopbackNetwork(2));
  const start = (host: number, ...more: readonly string[]): ClusterAgent =>
    cluster.start({
      name: `s${host}`,
      host,
      args: ["-server", "-bootstrap", `-datacenter=dc${host}`, ...fast(cluster), ...more],
    });
  const remote = start(1);
  const local = start(2, `-retry-join-wan=${remote.address}`, "-retry-interval-wan=1s");
  const [there, here] = [new ApiCaller({ httpUrl: remote.url }), new ApiCaller({ httpUrl: local.url })];
  await here.until("GET health/service/consul?dc=dc1&passing", /serfHealth/u);
  await here.until("GET catalog/nodes", /^200 .*s2/u);
  const names = ["a", "b"];
  for (const Name of names) await there.json("PUT namespace", { Name });
  for (const Verb of ["set", "get"]) {
    const ops = ["", "b"].map((Namespace) => ({ KV: { Verb, Namespace, Key: "k" } }));
    expect(await here.json<object>("PUT txn?dc=dc1&ns=a", ops)).toMatchObject({
      Results: names.map((Namespace) => ({ KV: { Namespace } })),
    });
  }
  expect(await there.json<object[]>("GET kv/?recurse&ns=*")).toHaveLength(2);
  expect(await local.cli("lock", "-datacenter=dc1", "-namespace=a", "job", "echo held")).toMatchObject({
    code: 0,
    stdout: "held\n",
  });
}, 120_000);
