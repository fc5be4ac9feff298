/** Many jobs update one object at once, over slow links. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { managementSecret } from "../cluster/host-config.ts";
import { SimCluster } from "./cluster.ts";
import { http } from "./http.ts";
import { timeoutMs } from "./testing/suites.ts";

setDefaultTimeout(timeoutMs);

test.each([
  ["PUT /v1/acl/policy", { Name: "app" }],
  ["POST /v1/query", { Name: "app", Service: { Service: "web" } }],
])("a graceful stop of the leader fails none of 100 updates after %s", (creation, body) => {
  const network = { delayMs: 100, longDelayMs: 0, longDelayRate: 0, lossRate: 0, copyRate: 0 };
  const cluster = new SimCluster({
    plan: { serverCount: 3, hasAcls: true, raftMultiplier: 5, network },
  }).start();
  const { leader, client } = cluster;
  const send = (line: string) =>
    http(client, line, { body, headers: { "x-consul-token": managementSecret } });
  const { ID } = JSON.parse(cluster.run(() => send(creation)).text) as { ID: string };

  const updates = Array.from({ length: 100 }, () => send(`PUT ${creation.split(" ")[1]}/${ID}`));
  cluster.pass(350);
  leader.stop();
  const replies = cluster.run(() => Promise.all(updates));
  expect(replies.filter(({ status }) => status !== 200).map(({ text }) => text)).toEqual([]);
});
