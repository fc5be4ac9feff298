import { expect, test } from "bun:test";
import {
  readConfigEntries,
  readConfigEntry,
  configEntries,
  legacyIntentions,
} from "../../../state/mesh/config-entries.ts";
import { completeWork } from "../../../lib/async/sliced-work.ts";
import { encodeCommand } from "../../../fsm/propose.ts";
import { silentLog } from "../../../lib/log.ts";
import { StateStore } from "../../../state/store/store.ts";
import { Intention, IntentionRequest } from "../../../wire/structs/intention.ts";
import { InstantConsensus, testContext } from "../../testing/kit.ts";
import { ManualClock, settled } from "../../../lib/testing/manual-clock.ts";
import type { Rpc } from "../../../wire/rpc/method.ts";
import type { RootContext } from "../../context.ts";
import { legacyIntentionReplication, migrateLegacyIntentions } from "./intention-format.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";
import { txnCommand } from "../../../fsm/txn/commands.ts";
import { TxnOp, TxnRequest } from "../../../wire/txn/structs.ts";
import { collectIntentions, collectMatches, intentionById } from "./intention-reads.ts";
import { requireMigratedIntentions } from "./legacy-intentions.ts";

test("a follower applies the transactions with which an old secondary replicates intentions", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const replicate = async (Op: string): Promise<readonly string[]> => {
    const row = Intention.make({ ID: "1", SourceName: "web", DestinationName: "db", Action: "deny" });
    const Ops = [TxnOp.make({ Intention: IntentionRequest.make({ Op, Intention: row }) })];
    await consensus.propose(encodeCommand(txnCommand, TxnRequest.make({ Ops })));
    return completeWork(collectIntentions(store)).map(({ Action }) => Action);
  };
  expect(await replicate("update")).toEqual(["deny"]);
  expect(await replicate("delete")).toEqual([]);
  await migrateLegacyIntentions(testContext(store, consensus), silentLog);
  expect(await replicate("update")).toEqual([]);
});

test("legacy intentions are migrated to config entries once", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const context = testContext(store, consensus);
  const rows = [
    { ID: "1", SourceName: "web", DestinationName: "db", Action: "allow", Meta: { team: "a" } },
    { ID: "2", SourceName: "*", DestinationName: "db", Action: "deny" },
    { ID: "3", SourceName: "web", DestinationName: "cache", Action: "allow" },
    { ID: "4", SourceNS: "other", SourceName: "api", DestinationName: "db", Action: "allow" },
    { ID: "0", SourceNS: "*", SourceName: "*", DestinationName: "db", Action: "allow" },
  ];
  for (const row of rows) {
    const given = Intention.make({ ...row, SourceType: "consul", CreatedAt: 5n, UpdatedAt: 6n });
    const request = IntentionRequest.make({ Op: "create", Intention: given });
    await consensus.propose(encodeCommand({ type: 12, codec: IntentionRequest }, request));
  }
  expect(
    completeWork(collectMatches(store, { side: "destination", name: "db" })).map(({ ID }) => ID),
  ).toEqual(["1", "2"]);
  expect(() => requireMigratedIntentions(store)).toThrow("read only");
  await migrateLegacyIntentions(context, silentLog);
  const db = readConfigEntry(store, { kind: "service-intentions", name: "db" });
  expect(db?.Sources).toMatchObject([
    { Name: "web", Action: "allow", LegacyID: "1", LegacyMeta: { team: "a" }, LegacyCreateTime: 5n },
    { Name: "*", Action: "deny", LegacyID: "2", Precedence: 8 },
  ]);
  expect(readConfigEntries(store, "")).toHaveLength(2);
  expect(legacyIntentions.scan(store).size + configEntries.scan(store).size).toBe(2);
  const { lastIndex } = consensus.status();
  await migrateLegacyIntentions(context, silentLog);
  expect(consensus.status().lastIndex).toBe(lastIndex);
});

/** Starts a secondary's replication. `round` runs it against one listing, and returns the IDs in force. */
function secondary(): Disposable & {
  readonly store: StateStore;
  round(DataOrigin: string, rows: Readonly<Record<string, string>>, isPart?: boolean): Promise<string>;
} {
  const store = new StateStore();
  const clock = new ManualClock();
  let reply: unknown = { Intentions: null, DataOrigin: "" };
  const primary = { call: () => Promise.resolve(reply) } as Rpc;
  const context = { ...testContext(store, new InstantConsensus(stateMachine(store))), clock, primary };
  const authority = {} as NonNullable<RootContext["authority"]>;
  const routine = legacyIntentionReplication({ ...context, authority }, silentLog, () => "token");
  routine.start();
  return {
    store,
    round: async (DataOrigin, rows, ResultsFilteredByACLs = false) => {
      const Intentions = Object.entries(rows).map(([ID, DestinationName]) =>
        Intention.make({ ID, SourceName: "web", DestinationName, Action: "deny" }),
      );
      reply = { Intentions, DataOrigin, ResultsFilteredByACLs };
      await settled();
      await clock.pass(1000);
      await settled();
      return completeWork(collectIntentions(store))
        .map(({ ID }) => ID)
        .sort()
        .join();
    },
    [Symbol.dispose]: () => routine.stop(),
  };
}

test("a secondary copies legacy intentions, and keeps them until the primary's entries arrive", async () => {
  using dc = secondary();
  expect(await dc.round("", { a: "db", b: "cache" })).toBe("a,b");
  expect(await dc.round("legacy", { a: "db" })).toBe("a");
  expect(await dc.round("config", { a: "db" })).toBe("a");
  expect(legacyIntentions.scan(dc.store).size).toBe(1);
  expect(await dc.round("config", {})).toBe("");
});

test("a secondary keeps the legacy intentions that its token cannot read", async () => {
  using dc = secondary();
  expect(await dc.round("legacy", { a: "db", b: "cache" })).toBe("a,b");
  expect(await dc.round("legacy", { c: "db" }, true)).toBe("b,c");
  expect(await dc.round("config", {}, true)).toBe("b,c");
  expect(legacyIntentions.scan(dc.store).size).toBe(0);
});

test("a legacy intention is found by its source and its ID before the migration", async () => {
  const store = new StateStore();
  const ID = "11111111-0000-4000-8000-000000000001";
  const row = Intention.make({ ID, SourceName: "web", DestinationName: "db", Action: "deny" });
  const request = IntentionRequest.make({ Op: "create", Intention: row });
  await new InstantConsensus(stateMachine(store)).propose(
    encodeCommand({ type: 12, codec: IntentionRequest }, request),
  );
  expect(completeWork(collectMatches(store, { side: "source", name: "web" }))).toMatchObject([{ ID }]);
  expect(completeWork(intentionById(store, ID))).toMatchObject({ ID });
});
