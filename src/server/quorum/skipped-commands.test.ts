import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { ConsensusStatus } from "../../ports/consensus.ts";
import type { SurveyedServer } from "../../wire/structs/quorum.ts";
import { diagnose } from "./diagnosis.ts";
import { handOverWhileIncomplete, SkippedCommands } from "./skipped-commands.ts";
import { down, up } from "./testing/surveyed.ts";

const gap = { SkippedCommands: [99] };

function startHandOver(
  servers: readonly SurveyedServer[],
  { types = [99] as readonly number[], role = "leader", fails = false } = {},
) {
  const clock = new ManualClock();
  const targets: (string | undefined)[] = [];
  const consensus = {
    status: () => ({ role }) as ConsensusStatus,
    transferLeadership: async (id?: string) => {
      targets.push(id);
      if (fails) throw new Error("timed out");
    },
  };
  handOverWhileIncomplete({
    consensus,
    skipped: { types },
    clock,
    log: silentLog,
    survey: async () => servers,
  });
  return { clock, targets };
}

test.each([
  ["one without a gap", [up("b", gap), up("c")], ["c"]],
  ["a server that runs Consul", [up("b", gap), up("c", {}, { Partial: true })], ["c"]],
  ["none if all have a gap", [up("b", gap), up("c", gap)], []],
  ["none that is down or lags", [down("b"), up("c", { LastIndex: 1 })], []],
  ["none that stops", [up("b", gap), up("c", { Stop: "granted" })], []],
  ["none without a vote", [up("b", gap), up("c", gap), up("d")], []],
])("an incomplete leader chooses %s", async (_name, others, expected) => {
  const { clock, targets } = startHandOver([up("a", { ...gap, Alive: ["a", "b", "c", "d"] }), ...others]);
  await clock.pass(5_001);
  expect(targets).toEqual(expected);
});

test.each([{ types: [] }, { role: "follower" }])("a server with %j transfers nothing", async (own) => {
  const { clock, targets } = startHandOver([up("a"), up("b"), up("c")], own);
  await clock.pass(5_001);
  expect(targets).toEqual([]);
});

test("after a failed transfer, the next voter is tried a minute later", async () => {
  const { clock, targets } = startHandOver([up("a", gap), up("b"), up("c")], { fails: true });
  await clock.pass(64_000);
  expect(targets).toEqual(["b"]);
  await clock.pass(7_000);
  expect(targets).toEqual(["b", "c"]);
});

test("a gap outlasts a restart only inside the snapshot, and ends with a restore", async () => {
  let stored: string | undefined;
  const file = { read: async () => stored, write: async (text: string) => void (stored = text) };
  const restart = async (snapshotIndex: number): Promise<SkippedCommands> => {
    const skipped = new SkippedCommands(file, silentLog);
    await skipped.load(snapshotIndex);
    return skipped;
  };

  const first = await restart(0);
  first.clear();
  expect(stored).toBeUndefined();

  first.add(99, 10);
  first.add(17, 20);
  first.add(99, 30);
  expect((await restart(20)).types).toEqual([17, 99]);
  expect((await restart(19)).types).toEqual([99]);

  const last = await restart(50);
  expect(last.types).toEqual([99]);
  last.clear();
  expect([last.types, (await restart(50)).types]).toEqual([[], []]);
});

test("the remedy keeps the servers that have the data", () => {
  const remedyOf = (servers: readonly SurveyedServer[]): string =>
    diagnose(servers).Findings?.[0]?.Remedy ?? "";
  expect(remedyOf([up("a"), up("b", gap), up("c", gap)])).toContain("Keep the other servers");
  expect(remedyOf([up("a", gap), up("b", gap), up("c", gap)])).toContain("Write again");
});
