import { expect, test } from "bun:test";
import { StorageError } from "../../../lib/errors/storage-error.ts";
import { TestCluster, text, until } from "../testing/kit.ts";

test.each([
  { isApplied: true, expected: [3, 4] },
  { isApplied: false, expected: [3] },
])(
  "a repair is repeated if the damaged entry is applied meanwhile: $isApplied",
  async ({ isApplied, expected }) => {
    await using cluster = new TestCluster(1);
    const damage = new StorageError("corrupt", "entry 4 is damaged");
    const listeners: ((found: StorageError) => void)[] = [];
    const attempts: number[] = [];
    const integrity = {
      onDamage: (listener: (found: StorageError) => void) => listeners.push(listener),
      scrub: () => [],
      repair: async (through: number) => {
        attempts.push(through);
        if (through >= 4) return;
        if (isApplied) await leader.propose(text("b"));
        throw damage;
      },
    };
    Object.assign(cluster.members[0]!.store, { integrity });
    const leader = await cluster.start();
    await cluster.settled(leader.propose(text("a")));

    listeners[0]!(damage);
    await until(
      cluster.clock,
      () => cluster.failures.length > 0 || leader.status().damage?.isRepaired === true,
    );
    expect([attempts, cluster.failures]).toEqual([[...expected], isApplied ? [] : [damage]]);
  },
);
