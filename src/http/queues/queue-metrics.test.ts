import { expect, test } from "bun:test";
import { namedQueuesMax, QueueMetrics, scanStepsMax } from "../../server/queues/metrics.ts";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";

interface Observer {
  isLeader: boolean;
  /** Reports once, and returns the gauges that are set, by name and label values. */
  report(): Record<string, number>;
}

function observe({ context }: World): Observer {
  const gauges = new Map<string, number>();
  const keyOf = (name: string, labels: readonly { readonly value: string }[] = []): string =>
    [name, ...labels.map(({ value }) => value)].join(" ");
  const status = context.consensus.status();
  const reporter = new QueueMetrics({
    ...context,
    consensus: {
      ...context.consensus,
      status: () => ({ ...status, role: observer.isLeader ? "leader" : "follower" }),
    },
    metrics: {
      ...context.metrics,
      gauge: (name, value, labels) => void gauges.set(keyOf(name, labels), value),
      removeGauge: (name, labels) => void gauges.delete(keyOf(name, labels)),
    },
  });
  const observer: Observer = {
    isLeader: true,
    report: () => {
      reporter.report();
      return Object.fromEntries(gauges);
    },
  };
  return observer;
}

async function addDeadLetter(world: World, prefix: string): Promise<void> {
  await world.text(`PUT queue/settings/${prefix}?max-attempts=1`);
  const key = JSON.parse(await world.text(`PUT kv/${prefix}?sequence`)) as string;
  await world.text(`PUT queue/claim/${prefix}?session=a`);
  expect(await world.text(`PUT queue/release/${key}?session=a`)).toBe("true");
}

const named = (gauges: object): string[] => Object.keys(gauges).filter((key) => key.startsWith("queue."));

test("gauges count the items of each queue and namespace, and in total", async () => {
  const world = await World.open();
  await addDeadLetter(world, "q/");
  for (const query of ["", "", "", "&delay=1h"]) await world.text(`PUT kv/q/?sequence${query}`);
  await world.text("PUT queue/claim/q/?session=a");
  for (const Name of ["a", "z"]) await world.text("PUT namespace", { Name });
  await world.text("PUT namespace/default", { Description: "has a row" });
  await world.text("PUT kv/%C3%A4/?sequence&ns=z");
  await world.clock.pass(5000);
  expect(observe(world).report()).toMatchObject({
    "queue.items q/ default ready": 2,
    "queue.items q/ default claimed": 1,
    "queue.items q/ default delayed": 1,
    "queue.dead_letters q/ default": 1,
    "queue.items ä/ z ready": 1,
    "queue.oldest_age q/ default": expect.closeTo(5, 1) as number,
    "state.queues dc1": 2,
    "state.queue_items dc1 ready": 3,
    "state.dead_letters dc1": 1,
  });
});

test("the gauges of a deleted queue vanish, and all do with the leadership", async () => {
  const world = await World.open();
  const observer = observe(world);
  for (const prefix of ["p/", "q/"]) await world.text(`PUT kv/${prefix}?sequence`);
  expect(named(observer.report())).toHaveLength(10);
  await world.text("DELETE kv/p/?recurse");
  const left = observer.report();
  expect(named(left).map((key) => key.split(" ")[1])).toEqual(["q/", "q/", "q/", "q/", "q/"]);
  observer.isLeader = false;
  expect(observer.report()).toEqual({});
  observer.isLeader = true;
  expect(observer.report()).toEqual(left);
});

test("many queues take several reports, and the ones with dead letters get series", async () => {
  const world = await World.open();
  const observer = observe(world);
  for (let batch = 0; batch < scanStepsMax / 100; batch += 1) {
    const ops = Array.from({ length: 100 }, (_, at) => ({
      KV: { Verb: "sequence", Key: `m/${batch}/${at}/` },
    }));
    await world.text("PUT txn", ops);
  }
  await addDeadLetter(world, "z/");
  await addDeadLetter(world, `${"long".repeat(100)}/`);
  expect(Object.keys(observer.report())).toHaveLength(5 * namedQueuesMax);
  // The third report begins the next scan.
  for (const gauges of [observer.report(), observer.report()]) {
    expect(named(gauges)).toHaveLength(5 * namedQueuesMax);
    expect(named(gauges).filter((key) => key.includes("long"))).toEqual([]);
    expect(gauges).toMatchObject({
      "queue.dead_letters z/ default": 1,
      "state.queues dc1": scanStepsMax + 2,
      "state.queue_items dc1 ready": scanStepsMax,
      "state.dead_letters dc1": 2,
    });
  }
});
