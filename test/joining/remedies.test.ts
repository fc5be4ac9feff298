/** Runs the first remedy of the diagnosis in situations that need an operator. */
import { describe, expect, setDefaultTimeout, test } from "bun:test";
import { cpSync, renameSync, writeFileSync } from "node:fs";
import {
  AdvisedCluster,
  diagnosisOf,
  firstRemedy,
  init,
  moveRaftAside,
  recover,
  untilPassing,
} from "./advised-cluster.ts";
import { LocalMachine } from "../../tools/harness/local-machine.ts";

setDefaultTimeout(240_000);

test("the index is raised after emptied servers have elected a survivor that lagged", async () => {
  await using cluster = new AdvisedCluster();
  const [first, second, survivor] = [await cluster.add(), await cluster.add(), await cluster.add()];
  await cluster.write(first, "kept");
  await cluster.untilKeys(survivor, ["kept"]);
  await survivor.kill();
  const lostIndex = await cluster.write(first, "lost");
  await Promise.all([first, second].map(moveRaftAside));
  await Promise.all(cluster.servers.map((one) => one.start()));

  const remedy = await firstRemedy(first, "Raise the index");
  await cluster.follow(first, remedy, "snapshot save");
  await cluster.follow(first, remedy, "snapshot restore");

  expect(await cluster.write(first, "next")).toBeGreaterThan(lostIndex + 1_000_000);
  await cluster.untilKeys(first, ["kept", "next"]);
  await untilPassing(first);
});

describe("a server with a restore that no other has received", () => {
  /** Returns the followers to their logs from before the restore, and lets them elect a successor. */
  async function diverge(cluster: AdvisedCluster): Promise<[LocalMachine, LocalMachine, LocalMachine]> {
    const [old, second, third] = [await cluster.add(), await cluster.add(), await cluster.add()];
    const backup = await old.saveSnapshot();
    for (const one of [second, third]) {
      await one.kill();
      cpSync(one.path("data/raft"), one.path("before"), { recursive: true });
      await one.start();
    }

    await old.until("a restore", async () => (await old.manage(old, "snapshot?raise-index", backup)).ok);
    await old.kill();
    await Promise.all([second, third].map(moveRaftAside));
    for (const one of [second, third]) renameSync(one.path("before"), one.path("data/raft"));

    await Promise.all([second.start(), third.start()]);
    await cluster.write(second, "later");
    await old.start("status/peers");
    await firstRemedy(old, "Stop s1, move its raft directory aside");
    return [old, second, third];
  }

  test("is unhealthy, and is replaced once the others commit", async () => {
    await using cluster = new AdvisedCluster();
    const [old, second, third] = await diverge(cluster);
    expect((await old.fetch("agent/ready")).status).toBe(503);
    expect(await (await old.manage(second, "agent/may-stop")).json()).toMatchObject({ MayStop: false });
    expect(await (await old.manage(second, "operator/autopilot/health")).json()).toMatchObject({
      Healthy: false,
      FailureTolerance: 0,
    });

    await third.kill();
    await firstRemedy(second, "Start or reconnect s3 first");
    await third.start();
    await firstRemedy(second, "Stop s1, move its raft directory aside");
    await moveRaftAside(old);
    await old.start();

    await cluster.untilKeys(old, ["later"]);
    await untilPassing(old);
  });

  test("is left out of a recovery", async () => {
    await using cluster = new AdvisedCluster();
    const [old, second, third] = await diverge(cluster);
    await third.kill();

    const remedy = await firstRemedy(second, "The newest log is on s2. Leave s1 out");
    await old.kill();
    await recover(second, `${remedy} -lost=s3`);

    await cluster.untilKeys(second, ["later"]);
  });
});

describe("the replacement of a sole server that has stopped", () => {
  async function replace(cluster: AdvisedCluster, versions: readonly string[] = []) {
    const [old, next] = [await cluster.add(versions[0]), await cluster.add(versions[1])];
    await cluster.write(old, "kept");
    await cluster.untilKeys(next, ["kept"]);
    await old.stop();
    return { old, next, remedy: await firstRemedy(next, "Start s1 with its data directory") };
  }

  test("takes over when the old server returns and leaves", async () => {
    await using cluster = new AdvisedCluster();
    const { old, next, remedy } = await replace(cluster);

    await old.start();
    await untilPassing(next);
    await cluster.follow(old, remedy, "leave");

    await cluster.write(next, "next");
    await cluster.untilKeys(next, ["kept", "next"]);
  });

  test("keeps the data through a recovery, although it had no vote", async () => {
    await using cluster = new AdvisedCluster();
    const { next, remedy } = await replace(cluster, ["2.0.0", "1.0.0"]);
    expect((await diagnosisOf(next)).Voters).toEqual(["s1"]);

    await recover(next, remedy);

    await cluster.write(next, "next");
    await cluster.untilKeys(next, ["kept", "next"]);
  });

  test("starts empty with bootstrap_expect", async () => {
    await using cluster = new AdvisedCluster();
    await using old = await LocalMachine.create("s1");
    await using next = await LocalMachine.create("s2");
    for (const one of [old, next]) {
      const node = { node_name: one.name, data_dir: one.path("data"), bind_addr: "127.0.0.1" };
      const sole = { server: true, bootstrap_expect: 1, retry_join: [`127.0.0.1:${old.port + 2}`] };
      one.write("config/server.json", JSON.stringify({ ...node, ...sole }));
      await one.start();
    }
    await cluster.write(old, "discarded");
    await old.stop();

    await moveRaftAside(next);
    renameSync(next.path("data/known-voters"), next.path("known-voters"));
    await next.start();

    await cluster.write(next, "next");
    await cluster.untilKeys(next, ["next"]);
  });

  test("starts empty with cluster init", async () => {
    await using cluster = new AdvisedCluster();
    const { next } = await replace(cluster);

    await moveRaftAside(next);
    renameSync(next.path("data/known-voters"), next.path("known-voters"));
    expect(await next.setUp([...init, "-empty"])).toStartWith("0:");
    await next.start();

    cluster.token = next.read("config/management.token").trim();
    await cluster.write(next, "next");
    await cluster.untilKeys(next, ["next"]);
  });
});

test.each(["rebuilt", "old"])(
  "an old server returns after a rebuild, and the %s cluster is kept",
  async (kept) => {
    await using cluster = new AdvisedCluster();
    const [rebuilt, old] = [await cluster.add(), await cluster.add()];
    await cluster.write(rebuilt, "early");
    writeFileSync(rebuilt.path("backup.snap"), Buffer.from(await rebuilt.saveSnapshot()));
    await cluster.write(rebuilt, "late");
    await Promise.all([old.kill(), moveRaftAside(rebuilt)]);
    expect(await rebuilt.setUp([...init, `-restore=${rebuilt.path("backup.snap")}`])).toStartWith("0:");
    await rebuilt.start();
    await old.start("status/peers");

    const remedy = await firstRemedy(old, "on the leader of each cluster that has one");
    expect((await diagnosisOf(old)).Findings?.[0]?.Fact).toEndWith("Leaders: s1.");
    await cluster.follow(rebuilt, remedy, "snapshot save -stale");

    const emptied = kept === "old" ? rebuilt : old;
    await moveRaftAside(emptied);
    if (kept === "old") await recover(old, await firstRemedy(old, "recover plan"));
    await emptied.start();

    await cluster.untilKeys(emptied, kept === "old" ? ["early", "late"] : ["early"]);
    await untilPassing(emptied);
  },
);
