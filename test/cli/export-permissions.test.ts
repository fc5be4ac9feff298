/** `kv export` fails if ACLs hide keys, also from a caller without a token. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { anonymousId } from "../../src/domain/well-known-names.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

const slowMs = 120_000;
let cluster: Cluster;
let agent: ClusterAgent;
let narrow: string;

const put = (path: string, body: unknown) =>
  fetch(`${agent.url}/v1/${path}`, {
    method: "PUT",
    headers: { "X-Consul-Token": "root" },
    body: JSON.stringify(body),
  });

/** Returns the exit code and the number of keys. */
async function exported(...args: readonly string[]): Promise<readonly unknown[]> {
  const { code, stdout } = await agent.cli("kv", "export", ...args);
  return [code, (JSON.parse(stdout) as readonly unknown[]).length];
}

beforeAll(async () => {
  cluster = new Cluster(loopbackNetwork(1));
  const acl = '-hcl=acl { enabled = true, default_policy = "deny", tokens { initial_management = "root" } }';
  agent = cluster.start({
    name: "s1",
    host: 1,
    args: ["-server", "-bootstrap-expect=1", "-grpc-port=-1", acl],
  });
  const works = () =>
    put("kv/shop/public/a", 1).then(
      ({ ok }) => ok,
      () => false,
    );
  await until("a write succeeds", works, { explain: agent.output });
  await put("kv/shop/private/b", 1);
  const Rules = 'key_prefix "shop/" { policy = "read" } key_prefix "shop/private/" { policy = "deny" }';
  await put("acl/policy", { Name: "narrow", Rules });
  const token = await put("acl/token", { Policies: [{ Name: "narrow" }] });
  ({ SecretID: narrow } = (await token.json()) as { SecretID: string });
}, slowMs);
afterAll(() => cluster[Symbol.asyncDispose]());

test(
  "a token that may read a part gets that part, and a failure",
  async () => {
    expect(await exported(`-token=${narrow}`, "shop/")).toEqual([1, 1]);
    expect(await exported(`-token=${narrow}`, "shop/public")).toEqual([0, 1]);
  },
  slowMs,
);

test(
  "without a token, the rules of the anonymous token or the agent's default token decide",
  async () => {
    expect(await exported("shop/")).toEqual([1, 0]);
    await put(`acl/token/${anonymousId}`, { Policies: [{ Name: "narrow" }] });
    expect(await exported("shop/")).toEqual([1, 1]);
    expect(await exported("shop/public/")).toEqual([0, 1]);
    await put("agent/token/default", { Token: "root" });
    expect(await exported("shop/")).toEqual([0, 2]);
  },
  slowMs,
);
