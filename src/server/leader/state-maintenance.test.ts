import { expect, test } from "bun:test";
import { registerCommand, deregisterCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { kvsCommand } from "../../fsm/kv/commands.ts";
import { sessionCommand } from "../../fsm/sessions/commands.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { Member } from "../../ports/members.ts";
import { StateStore } from "../../state/store/store.ts";
import { DeregisterRequest, RegisterRequest } from "../../wire/structs/catalog.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { Session, SessionRequest } from "../../wire/sessions/structs.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { StateMaintenance } from "./state-maintenance.ts";
import { InstantConsensus, testContext, testPool, gated } from "../testing/kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { systemMetadata } from "../../state/cluster/system-metadata.ts";
import { proposeRaw } from "../../fsm/testing/propose-raw.ts";

/** Builds a leader whose pool has servers with these tags. */
function leader(tags: readonly Readonly<Record<string, string>>[] = []) {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const clock = new ManualClock();
  const [self] = testPool.members() as [Member];
  const members = (): readonly Member[] =>
    tags.map((given, at) => {
      const { ft_proconsul: _, ...rest } = self.tags;
      return { ...self, name: `s${at}`, tags: { ...rest, ...given } };
    });
  const context = gated({ ...testContext(store, consensus), clock, pool: { ...testPool, members } });
  const hints: number[] = [];
  const gc = { hint: (index: number) => void hints.push(index), stop: () => undefined };
  const maintenance = new StateMaintenance({ context, gc, log: silentLog, survey: async () => [] });
  return { store, consensus, clock, maintenance, hints };
}

test.each([
  [[{ ft_proconsul: "2" }, { build: "1.11.2:x" }, { build: "2.0.0" }], true],
  [[{ ft_proconsul: "2" }, { ft_proconsul: "1" }], false],
  [[{ ft_proconsul: "2" }, { build: "1.11.1" }], false],
  [[{ ft_proconsul: "2" }, { build: "1.9.17" }], false],
])("virtual IPs among servers with %j: %j", async (tags, isOn) => {
  const { store, maintenance } = leader(tags);
  await maintenance.start();
  expect(Object.fromEntries(systemMetadata.all(store).map(({ Key, Value }) => [Key, Value]))).toEqual(
    isOn ? { "virtual-ips": "true", "virtual-ips-term-gateway": "true" } : {},
  );
});

test("virtual IPs are enabled once the last old server is gone", async () => {
  const tags = [{ ft_proconsul: "2" }, { ft_proconsul: "1" }];
  const { store, clock, maintenance } = leader(tags);
  await maintenance.start();
  tags.pop();
  clock.advance(60_000);
  await Bun.sleep(0);
  expect(systemMetadata.scan(store).size).toBe(2);
  maintenance.stop();
});

test("keys deleted with a node's session are reported to the tombstone GC", async () => {
  const { consensus, maintenance, hints } = leader();
  await maintenance.start();
  const ID = "11111111-0000-4000-8000-000000000001";
  await propose(consensus, registerCommand, RegisterRequest.make({ Node: "n", Address: "10.0.0.1" }));
  const session = Session.make({ ID, Node: "n", Behavior: "delete" });
  await proposeRaw(consensus, sessionCommand, SessionRequest.make({ Op: "create", Session: session }));
  const DirEnt = DirEntry.make({ Key: "k" as ByteString, Session: ID });
  await proposeRaw(consensus, kvsCommand, KVSRequest.make({ Op: "lock", DirEnt }));
  expect(hints).toEqual([0]);
  await propose(consensus, deregisterCommand, DeregisterRequest.make({ Node: "n" }));
  expect(hints.length).toBe(2);
  expect(hints[1]).toBeGreaterThan(0);
  maintenance.stop();
});
