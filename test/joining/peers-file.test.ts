/** Runs the steps of "Write peers.json by hand" in the manual, after a power cut that has left unequal logs. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { readFileSync, renameSync } from "node:fs";
import { must } from "../../src/lib/assert.ts";
import { until } from "../../src/runtime/testing/until.ts";
import type { LocalMachine } from "../../tools/harness/local-machine.ts";
import { AdvisedCluster, diagnosisOf, untilPassing } from "./advised-cluster.ts";

setDefaultTimeout(240_000);

const manual = readFileSync(new URL("../../docs/operate/outages.md", import.meta.url), "utf8");
const steps = manual.slice(manual.indexOf("### Write peers.json by hand"));

class RecoveredCluster extends AdvisedCluster {
  /** Stops all servers. Only the first of the result has the key `late`. */
  async cutPower(): Promise<[LocalMachine, ...LocalMachine[]]> {
    const [first] = [await this.add(), await this.add(), await this.add()];
    await this.write(first, "early");
    for (const one of this.servers) await this.untilKeys(one, ["early"]);
    await untilPassing(first);

    const { Leader } = await diagnosisOf(first);
    const leader = must(
      this.servers.find(({ name }) => name === Leader),
      "a passing cluster has a leader",
    );
    const followers = this.servers.filter((one) => one !== leader);
    await Promise.all(followers.map((one) => one.kill()));
    expect((await first.manage(leader, "kv/late", "1")).ok).toBe(false);
    await leader.kill();
    return [leader, ...followers];
  }

  writePeersFiles(): void {
    const peers = this.servers.map((one) => ({
      id: one.read("data/node-id").trim(),
      address: `127.0.0.1:${one.port + 1}`,
      non_voter: false,
    }));
    for (const one of this.servers) one.write("data/raft/peers.json", JSON.stringify(peers));
  }

  /** Runs the command of this kind as the manual spells it. Rejects with its output unless it exits with 0. */
  runStep(machine: LocalMachine, kind: string): Promise<string> {
    const quoted = must(
      new RegExp(`\`proconsul ${kind}([^\`]*)\``, "u").exec(steps)?.[1],
      `a step runs ${kind}`,
    );
    const rest = quoted
      .split(" ")
      .filter(Boolean)
      .map((word) => (word.endsWith(".snap") ? machine.path(word) : word));
    return machine.runOk([...kind.split(" "), `-http-addr=${machine.url}`, ...rest], this.token);
  }

  async expectHealthy(machine: LocalMachine, keys: readonly string[]): Promise<void> {
    for (const one of this.servers) {
      await one.until("readiness", async () => (await one.fetch("agent/ready")).ok);
      await this.untilKeys(one, keys);
    }
    await untilPassing(machine);

    expect(await this.runStep(machine, "operator diagnose")).toContain("failure tolerance: 1");
    await this.runStep(machine, "operator verify");
  }
}

test("the longest log prevails if its server starts first", async () => {
  await using cluster = new RecoveredCluster();
  const [former, ...others] = await cluster.cutPower();

  cluster.writePeersFiles();
  await former.start("status/peers");
  for (const one of others) await one.start();

  await cluster.expectHealthy(former, ["early", "late"]);
});

test("a longer log that starts last is saved and replaced", async () => {
  await using cluster = new RecoveredCluster();
  const [former, ...others] = await cluster.cutPower();

  cluster.writePeersFiles();
  await Promise.all(others.map((one) => one.start()));
  await cluster.write(others[0]!, "next");
  await former.start("status/peers");
  await cluster.untilKeys(former, ["early", "next"]);

  const file = await until("the saved writes", async () => {
    const { Findings } = await diagnosisOf(former);
    return Findings?.find(({ Kind }) => Kind === "lost-writes")?.Fact.match(/\S+\.snap/u)?.[0];
  });
  renameSync(file, former.path("diverged.snap"));
  expect(await cluster.runStep(former, "snapshot diff").catch(String)).toContain("- kv late");

  await cluster.expectHealthy(former, ["early", "next"]);
});
