/**
 * No change is missed: after any write, each blocking route and stream topic whose result changed is woken. A route's
 * index rises with each change, also between two polls, and never decreases. A retained response is
 * the one that a full read returns.
 *
 * `WAKE_UP_SEEDS=50 npx bun test test/wake-ups` tries more seeds, with longer histories.
 */
import { expect, test } from "bun:test";
import { testSeeds } from "../support/seed.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { Values } from "../../tools/compare/state/values.ts";
import { Writes } from "../../tools/compare/state/writes.ts";
import { RetainedFollower, RouteFollower, StreamFollower, type Follower } from "./followers.ts";
import { blockingRoutes, probesOf, routeOf, streamTopics, unprobed } from "./probes.ts";
import { World } from "./world.ts";
import { AimedWrites, prepare, type Step } from "./writes.ts";

const seeds = testSeeds(Number(process.env["WAKE_UP_SEEDS"] ?? 1));
/** These come on top of the fixed steps, which change every route. */
const randomStepCount = seeds.length > 1 ? 180 : 45;

/** Routes whose result no write can change. */
const constant = ["GET /v1/internal/ui/oidc-auth-methods"];

/** Any write of the API, often with odd names and fields. */
function anyWrite(world: World, writes: Writes): Step {
  return async () => {
    const write = writes.next();
    const { status, text } = await world.send(write);
    writes.learn(write, text);
    return `${write.method} ${write.path} ${write.body ?? ""}: ${status}`;
  };
}

/** Returns the first problem of each follower, and the routes and topics whose results changed. */
async function run(
  seed: number,
  namespace = "",
): Promise<{ problems: string[]; changed: ReadonlySet<string> }> {
  const rng = seededRng(seed);
  const values = new Values(rng.fork("values"));
  const world = new World();
  await world.start();
  world.sender = { ...world.sender, namespace };
  const ids = await prepare(world);
  const writes = new AimedWrites(world, values, ids);
  const aimed = writes.steps();
  const random = anyWrite(world, new Writes(rng.fork("writes")));
  const all: readonly Follower[] = [
    ...probesOf(ids).map((probe) => new RouteFollower(world, probe)),
    ...probesOf(ids)
      .filter(RetainedFollower.covers)
      .map((probe) => new RetainedFollower(world, probe)),
    ...Object.values(streamTopics).map((topic) => new StreamFollower(world.server, topic, namespace)),
  ];
  const followers = new Set(all);
  const problems: string[] = [];
  const chosen = Array.from({ length: namespace === "" ? randomStepCount : randomStepCount / 3 }, () =>
    rng.chance(2, 5) ? random : values.pick(aimed),
  );
  const steps = [async () => "the setup", ...writes.opening(), ...chosen, ...writes.closing()];
  for (const [at, step] of steps.entries()) {
    const done = await step();
    if (/: [45]\d\d$/u.test(done)) continue;
    await world.settle();
    for (const follower of followers) follower.resume();
    await world.settle();
    using copy = await world.copy();
    for (const follower of followers) {
      const problem = await follower.check(copy);
      if (problem === undefined) continue;
      problems.push(`after ${done} (step ${at}), ${follower.name} ${problem}`);
      followers.delete(follower);
    }
  }
  return { problems, changed: new Set(all.filter((one) => one.changeCount > 0).map((one) => one.covers)) };
}

test.each(seeds)(
  "every change wakes its readers and raises their index, with seed %s",
  async (seed) => {
    const { problems, changed } = await run(seed);
    expect(problems.join("\n\n")).toBe("");
    // A route that no write changed has not been tested: give it a sample in probes.ts and a write in writes.ts.
    const wanted = [...blockingRoutes.map(routeOf), ...Object.values(streamTopics)];
    const untested = wanted.filter((one) => !changed.has(one));
    expect(untested.sort()).toEqual([...Object.keys(unprobed), ...constant].sort());
  },
  360_000,
);

test.each(seeds)(
  "the same holds in a namespace, with seed %s",
  async (seed) => {
    const { problems, changed } = await run(seed, "team");
    expect(problems.join("\n\n")).toBe("");
    expect([...changed]).toEqual(expect.arrayContaining(Object.values(streamTopics)));
  },
  360_000,
);
