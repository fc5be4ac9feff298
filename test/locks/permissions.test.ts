/** Locks with the tokens of a namespace, and with tokens that are revoked during a wait. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul } from "../../src/sdk/client.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

const slowMs = 60_000;
let cluster: Cluster;
let agent: ClusterAgent;

const connect = (namespace: string, token = "root"): Consul =>
  new Consul({ address: agent.url, namespace, token });

beforeAll(async () => {
  cluster = new Cluster(loopbackNetwork(1));
  const acl = '-hcl=acl { enabled = true, default_policy = "deny", tokens { initial_management = "root" } }';
  agent = cluster.start({
    name: "s1",
    host: 1,
    args: ["-server", "-bootstrap-expect=1", "-grpc-port=-1", acl],
  });
  const root = connect("default");
  const works = () => root.put("/v1/session/create", { body: {} }).then(Boolean, () => false);
  await until("the server is registered", works, { explain: agent.output });
  await root.put("/v1/namespace", { body: { Name: "team" } });
}, slowMs);
afterAll(() => cluster[Symbol.asyncDispose]());

async function createToken(root: Consul, Name: string) {
  const Rules = 'key_prefix "" { policy = "write" } session_prefix "" { policy = "write" }';
  const { ID } = await root.put("/v1/acl/policy", { body: { Name, Rules } });
  const { AccessorID, SecretID } = await root.put("/v1/acl/token", { body: { Policies: [{ ID }] } });
  return { policy: ID, token: AccessorID, secret: SecretID };
}

test(
  "the lock command needs no agent:read",
  async () => {
    const { secret } = await createToken(connect("team"), "cli");
    expect(await agent.cli("lock", `-token=${secret}`, "job", "echo held")).toMatchObject({
      code: 0,
      stdout: "held\n",
    });
  },
  slowMs,
);

test.each([
  ["default", "token"],
  ["default", "policy"],
  ["team", "token"],
  ["team", "policy"],
] as const)(
  "a waiter in %s is skipped once its %s is deleted",
  async (namespace, key) => {
    const root = connect(namespace);
    const created = await createToken(root, key);
    const holder = await root.lock(key);
    const waiter = connect(namespace, created.secret)
      .lock(key, { value: "revoked" })
      .catch((error: unknown) => error);
    await until(
      "it waits",
      async () => (await root.get("/v1/locks/{key}", { key }))[0]?.Waiters?.length === 1,
    );
    await fetch(`${agent.url}/v1/acl/${key}/${created[key]}?ns=${namespace}`, {
      method: "DELETE",
      headers: { "X-Consul-Token": "root" },
    });
    await holder.release();
    expect(await waiter).toMatchObject({ status: 403 });
    expect([await root.kv.get(key), await root.get("/v1/locks/{key}", { key })]).toEqual(["", []]);
  },
  slowMs,
);
