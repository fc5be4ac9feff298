import { expect, spyOn, test } from "bun:test";
import { namespaceCommand } from "../../fsm/namespaces/namespace-command.ts";
import { propose } from "../../fsm/propose.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { refusalError } from "../../raft/node/refusal.ts";
import { Namespace, NamespaceQuota } from "../../wire/namespaces/structs.ts";
import { kvsApply } from "../../wire/rpc/methods.ts";
import { AclWorld } from "../acl/testing/kit.ts";
import { kvEndpoints } from "../kv/kv.ts";
import { Server } from "../server.ts";
import {
  Cluster,
  failure,
  followerStatus,
  leaderless,
  leaderStatus,
  write,
} from "../testing/role-cluster.ts";

const following = (host: number) => ({
  ...followerStatus,
  leaderId: `id-${host}`,
  leaderAddress: `10.0.0.${host}:8300`,
});

test.each([
  "directly",
  "through a third server",
  "and is forwarded again",
  "behind another write",
  "without its origin",
  "to a local caller",
])("a held write that comes back %s precedes those that waited for it", async (path) => {
  const cluster = new Cluster();
  const { clock } = cluster;
  cluster.random = () => 50;
  if (path !== "without its origin") cluster.originHeader = (_, origin) => origin;
  const first = await cluster.add("10.0.0.1", leaderStatus);
  const second = await cluster.add("10.0.0.2", leaderless);
  const third = await cluster.add("10.0.0.3", following(2));
  const origin = path === "to a local caller" ? "10.9.9.9" : "10.9.9.9@client";
  const indexes: unknown[] = [];
  const put = ({ server }: typeof first): void => {
    const at = indexes.push("pending") - 1;
    void server
      .call({ ...kvsApply, job: clock.slicer.startJob(origin) }, { ...write(`${at}`), ReturnsIndex: true })
      .then((index) => (indexes[at] = index));
  };
  first.consensus.failure = refusalError("transferInProgress");
  if (path === "behind another write") put(first);
  for (let count = 0; count < 3; count += 1) put(second);
  await clock.pass(10);
  second.consensus.become(following(1));
  await clock.pass(200);
  second.consensus.become(leaderStatus);
  if (path === "to a local caller") put(second);
  if (path === "and is forwarded again") {
    third.consensus.become(leaderStatus);
    second.consensus.become(following(3));
  }
  first.consensus.become(following(path === "through a third server" ? 3 : 2));
  await clock.pass(1_000);
  expect(indexes).toEqual(indexes.map((_, at) => at + 1));
  expect(second.server.isHoldingWrites).toBe(false);
});

test("a held write counts once against its namespace's rate", async () => {
  const cluster = new Cluster();
  cluster.random = () => 50;
  const { server, consensus } = await cluster.add("10.0.0.1", leaderStatus);
  const team = Namespace.make({ Name: "team", Quota: NamespaceQuota.make({ RequestsPerSecond: 1 }) });
  await propose(consensus, namespaceCommand, { Op: "upsert", Policy: null, Namespace: team });
  const put = () => failure(server.call({ ...kvsApply, namespace: "team" }, write("one")));
  consensus.failure = refusalError("restoreInProgress");
  const held = put();
  await cluster.clock.pass(200);
  consensus.failure = undefined;
  await cluster.clock.pass(200);
  expect(await held).toBe("no failure");
  expect(String(await put())).toContain("Namespace quota exceeded");
});

test("a write that a restore holds is checked against the restored tokens", async () => {
  const world = await AclWorld.open();
  const { consensus } = world.context;
  const server = new Server(world.context, kvEndpoints);
  const { ID } = await world.policy({ Name: "writer", Rules: 'key "a" { policy = "write" }' });
  const { state } = await consensus.snapshot();
  const { SecretID: Token } = await world.token({ Policies: [{ ID, Name: "" }] });
  const refusing = spyOn(consensus, "propose").mockImplementation(() =>
    Promise.reject(refusalError("restoreInProgress")),
  );
  const held = failure(server.call(kvsApply, { ...write("one"), Token }));
  await settled();
  expect(refusing).toHaveBeenCalled();
  refusing.mockRestore();
  await consensus.restore(state, 0);
  expect(String(await held)).toContain("ACL not found");
});

test("a write that waits for its caller's earlier one asks the quorum if its server is elected meanwhile", async () => {
  const cluster = new Cluster();
  const { clock } = cluster;
  cluster.random = () => 50;
  const first = await cluster.add("10.0.0.1", leaderStatus);
  const second = await cluster.add("10.0.0.2", leaderless);
  const put = (value: string) =>
    failure(second.server.call({ ...kvsApply, job: clock.slicer.startJob("10.9.9.9") }, write(value)));
  const [commit, quorum] = [Promise.withResolvers<null>(), Promise.withResolvers<void>()];
  spyOn(first.consensus, "propose").mockReturnValue(commit.promise);
  spyOn(second.consensus, "verifyLeader").mockReturnValue(quorum.promise);
  const writes = [put("earlier"), put("later")];
  await clock.pass(10);
  second.consensus.become(following(1));
  await clock.pass(200);

  second.consensus.become({ ...leaderStatus, leaseMs: 0 });
  await clock.pass(10);
  commit.resolve(null);
  await clock.pass(1_000);
  expect(second.consensus.commands).toBeEmpty();

  quorum.resolve();
  await clock.pass(1_000);
  expect(await Promise.all(writes)).toEqual(["no failure", "no failure"]);
  expect(second.consensus.commands).toHaveLength(1);
});
