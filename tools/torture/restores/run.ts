/** The run of `--restores on`: kills servers at random moments of a restore, and checks the writes that follow. */
import { pick } from "../../../sim/agents/scenario.ts";
import { defaultIndexRaise } from "../../../src/domain/index-raise.ts";
import { must } from "../../../src/lib/assert.ts";
import { messageOf } from "../../../src/lib/errors.ts";
import { seededRng, type Rng } from "../../../src/lib/rng.ts";
import { until } from "../../../src/runtime/testing/until.ts";
import type { LocalMachine } from "../../harness/local-machine.ts";
import { Site, snapshotsOf, type Write } from "./site.ts";

/** Makes each step of a restore long enough for a kill to hit it. */
const ballast = { keyCount: 8, valueBytes: 400_000 };
/** Time for writes to reach a leader whose quorum may be gone, and for an election that may be impossible. */
const exposureMs = { writes: 1_000, election: 3_000 };
/** By the number of servers that have stored the backup. */
const moments = [
  "before the leader stored it",
  "when only the leader had it",
  "when one follower had it",
  "when all had it",
];

export interface RestoreRun {
  readonly seed: number;
  readonly rounds: number;
  readonly program: string | undefined;
  readonly folder: string;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

interface Trial {
  readonly site: Site;
  readonly rng: Rng;
  readonly archive: ArrayBuffer;
  /** Time that a leader last took to store the backup. It scales the delays of the kills. */
  storeMs: number;
}

/** Returns true if no write was lost, and the cluster recovered each time. */
export async function tortureRestores({
  seed,
  rounds,
  program,
  folder,
  signal,
  say,
}: RestoreRun): Promise<boolean> {
  await using site = new Site(folder);
  const events: string[] = [];
  try {
    await site.start(program);
    const trial = await prepare(site, seededRng(seed));

    for (let round = 1; round <= rounds && !signal.aborted; round += 1) {
      await playRound(trial, (event) => {
        say(`round ${round}: ${event}`);
        events.push(event);
      });
    }
  } catch (error) {
    say(`BAD: ${messageOf(error)}; the logs are in ${folder}`);
    return false;
  }

  for (const event of new Set(events.toSorted()))
    say(`${event}: ${events.filter((one) => one === event).length}`);
  say(`good: ${site.acknowledged.length} writes acknowledged; the logs are in ${folder}`);
  return true;
}

async function prepare(site: Site, rng: Rng): Promise<Trial> {
  await site.heal();
  for (let number = 0; number < ballast.keyCount; number += 1)
    await until("a large write", () => site.call(`kv/ballast/${number}`, "x".repeat(ballast.valueBytes)));
  const archive = await must(site.servers[0], "the site has servers").saveSnapshot();
  return { site, rng, archive, storeMs: 0 };
}

async function playRound(trial: Trial, report: (event: string) => void): Promise<void> {
  const { site } = trial;
  // Only the restore can remove this write.
  const witness = await site.awaitWrite();
  const { victims, isReported } = await interruptRestore(trial, report);
  const endMs = performance.now();

  if (victims.length === 1) await site.awaitWrite();
  await Promise.all(victims.map(restart));
  await site.awaitWrite();
  await stopOthers(site, victims);
  await site.awaitWrite();

  const isRestored = await checkWrites(site, { witness, endMs });
  if (isReported && !isRestored) throw new Error("a restore that reported success is undone");
  report(
    `the restore ${isReported ? "succeeded" : "failed"}, and took ${isRestored ? "effect" : "no effect"}`,
  );

  if (await site.heal()) report("a diverged server got its remedy");
  await checkWrites(site, { witness, endMs });
}

/** Reports whether the restore, which ended at `endMs`, has taken effect. Throws if a write is lost. */
async function checkWrites(
  site: Site,
  { witness, endMs }: { readonly witness: Write; readonly endMs: number },
): Promise<boolean> {
  const acknowledged = [...site.acknowledged];
  const held = new Set(await until("the keys", () => site.call<string[]>("kv/?keys&consistent")));

  const isRestored = !held.has(witness.key);
  const fromMs = isRestored ? endMs : witness.sentMs;
  const lost = acknowledged.filter(({ key, sentMs }) => sentMs >= fromMs && !held.has(key));
  if (lost.length > 0)
    throw new Error(`${lost.length} acknowledged writes are lost, such as ${lost[0]?.key}`);
  return isRestored;
}

/** Three kills in four come after the leader has stored the backup. */
async function interruptRestore(
  trial: Trial,
  report: (event: string) => void,
): Promise<{ readonly victims: readonly LocalMachine[]; readonly isReported: boolean }> {
  const { site, rng, archive } = trial;
  const { servers } = site;
  const leader = await site.leader();
  const follower = pick(
    rng,
    servers.filter((one) => one !== leader),
  );
  const groups = {
    "the leader": [leader],
    "a follower": [follower],
    "two servers": [leader, follower],
    all: servers,
  };
  const [group, victims] = rng.chance(1, 2) ? ["the leader", [leader]] : pick(rng, Object.entries(groups));
  const earlier = new Set(servers.flatMap(snapshotsOf));

  const restored = site.restore(leader, archive, pick(rng, [0, 50, defaultIndexRaise]));
  const startMs = performance.now();
  const share = rng.below(1_000) / 1_000;
  if (rng.chance(1, 4) && trial.storeMs > 0) await Bun.sleep(2 * share * trial.storeMs);
  else {
    await awaitStored(leader, restored);
    trial.storeMs = performance.now() - startMs;
    // Favours the short window in which no follower has the backup.
    await Bun.sleep(2 * share ** 3 * trial.storeMs);
  }

  const killed = Promise.all(victims.map((one) => one.kill()));
  const holders = servers.filter((one) => snapshotsOf(one).some((name) => !earlier.has(name)));
  await killed;
  report(`killed ${group}`);
  report(`the kill came ${moments[holders.length]}`);
  return { victims, isReported: await restored };
}

/**
 * Makes the leader's quorum depend on a server that was killed, and then lets the other two vote without the leader.
 * That loses the writes which the server has acknowledged without storing them.
 */
async function stopOthers(site: Site, [victim]: readonly LocalMachine[]): Promise<void> {
  const leader = await site.leader();
  const third = must(
    site.servers.find((one) => one !== leader && one !== victim),
    "there are three servers",
  );
  await third.kill();
  await Bun.sleep(exposureMs.writes);

  await leader.kill();
  await restart(third);
  await Bun.sleep(exposureMs.election);
  await restart(leader);
}

/** Waits only for the HTTP port, since a diverged server never gets ready. */
async function restart(server: LocalMachine): Promise<void> {
  server.launchAgent();
  await server.until("a response", async () => (await server.fetch("agent/ready")).status > 0);
}

/** Resolves when the leader has a new snapshot, or the restore has ended. */
async function awaitStored(leader: LocalMachine, restored: Promise<boolean>): Promise<void> {
  const earlier = new Set(snapshotsOf(leader));
  while (snapshotsOf(leader).every((name) => earlier.has(name))) {
    if ((await Promise.race([restored, Bun.sleep(1)])) !== undefined) return;
  }
}
