import { expect, setDefaultTimeout, test } from "bun:test";
import { runSeedsUntil } from "../../../../test/support/seed.ts";
import { keysOf } from "../../../quorum/recovery.ts";
import type { SimHost } from "../../host.ts";
import { raiseIndex, recoverByHand, recoverByPlan, recoverWithoutRaise } from "./actions.ts";
import { renderVerdict } from "./report.ts";
import { runSequence, runSequenceSeed, type Script, type SequenceVerdict } from "./run.ts";
import type { SequenceWorld } from "./world.ts";

setDefaultTimeout(600_000);

const first = ({ hosts }: SequenceWorld): SimHost[] => hosts.slice(0, 1);
const others = ({ hosts }: SequenceWorld): SimHost[] => hosts.slice(1);
// The survivor is the first server, to which a leader would hand over if all else were equal.
const survivor: Script[number] = [
  "peers-some",
  (world) => {
    const host = world.hosts[0]!;
    recoverWithoutRaise(world, host);
    host.start();
    return "1";
  },
];
const reunion: Script[number] = [
  "peers-all",
  (world) => recoverByHand(world, [...others(world), ...first(world)]),
];

/** Runs seeds, which must pass, until the report of one has this text. */
function runUntil(text: string, run: (seed: number) => SequenceVerdict): void {
  runSeedsUntil([text], (seed) => {
    const verdict = run(seed);
    expect(verdict.failure, `seed ${seed}, ${renderVerdict(verdict)}`).toBeUndefined();
    return [renderVerdict(verdict)];
  });
}

test.each([
  { serverCount: 3, hasAcls: false },
  { serverCount: 3, hasAcls: true },
  { serverCount: 5, hasAcls: true },
])("a survivor with a raised index never passes for healthy among %j", (options) => {
  runUntil("false acknowledgements", (seed) =>
    runSequence(seed, [survivor, ["raise", raiseIndex], reunion], options),
  );
});

test("a sole voter that has raised its term acknowledges nothing falsely", () => {
  const script: Script = [["peers-some", (world) => recoverByHand(world, first(world))], reunion];
  const verdict = runSequence(1, script, { serverCount: 3, hasAcls: false });
  expect(verdict).toMatchObject({ failure: undefined, falseAcknowledgers: [] });
});

test("a leader's stop beside such a survivor keeps the leader's data", () => {
  const stopLeader = (world: SequenceWorld): string => {
    const { leader, falseAcknowledgers } = world;
    // An election may have ended the shared term, or given it to the survivor.
    const [odd] = falseAcknowledgers;
    const status = odd?.core?.consensus?.status();
    if (odd === leader || status?.isDiverged !== false || status.lastIndex < 100_000_000) return "skipped";

    const keys = keysOf(leader.store!);
    leader.stop();
    world.wait(60_000, () => (leader.isUp ? "the leader runs" : undefined));
    expect(keysOf(world.leader.store!)).toEqual(expect.arrayContaining(keys));
    return "stopped";
  };
  const script: Script = [survivor, ["raise", raiseIndex], reunion, ["stop", stopLeader]];

  runUntil("stop(stopped)", (seed) => runSequence(seed, script, { serverCount: 3, hasAcls: false }));
});

test("two planned recoveries from unequal logs of one term never pass for one", () => {
  // A follower's log lacks some entries, so its plan continues at another index, but in the same term.
  const recoverLagging = (world: SequenceWorld): string => {
    const { leader, hosts } = world;
    const follower = hosts.filter((host) => host !== leader).slice(0, 1);
    follower[0]?.crash(false);
    world.pass(1_000);
    const started = recoverByPlan(world, follower);
    // Leaves the second history room to reach the same index.
    world.pass(15_000);
    return started;
  };
  const recoverOthers = (world: SequenceWorld): string =>
    recoverByPlan(
      world,
      world.hosts.filter(({ isUp }) => !isUp),
    );
  // With equal ends, the leader sends neither a snapshot nor an entry that the first server could reject.
  const reuniteAtOneIndex = (world: SequenceWorld): string => {
    const isEqual = (): boolean => new Set(world.hosts.map(({ disk }) => disk.data.end.index)).size === 1;
    world.isWriting = false;
    for (let left = 500; left > 0 && !isEqual(); left -= 1) {
      world.write(world.currentLeader);
      world.pass(100);
    }

    for (const host of world.hosts) host.crash(false);
    const hasOneEnd = isEqual() && new Set(world.hosts.map(({ disk }) => disk.data.end.term)).size === 1;
    world.isWriting = true;
    return `${recoverByHand(world, world.hosts)}${hasOneEnd ? " at one position" : ""}`;
  };
  const script: Script = [
    ["recover", recoverLagging],
    ["recover", recoverOthers],
    ["peers-all", reuniteAtOneIndex],
  ];

  runUntil("at one position", (seed) => runSequence(seed, script, { serverCount: 3, hasAcls: false }));
});

test("drawn sequences keep the rules", () => {
  runUntil(": contradicting peers", (seed) => runSequenceSeed(seed));
});
