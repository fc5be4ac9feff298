import { expect, test } from "bun:test";
import {
  readConfigEntries,
  readConfigEntry,
  configEntries,
  legacyIntentions,
} from "../../../state/mesh/config-entries.ts";
import { encodeCommand } from "../../../fsm/propose.ts";
import { silentLog } from "../../../lib/log.ts";
import { StateStore } from "../../../state/store/store.ts";
import { Intention, IntentionRequest } from "../../../wire/structs/intention.ts";
import { InstantConsensus, testContext } from "../../testing/kit.ts";
import { migrateLegacyIntentions } from "./intention-format.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";
import { txnCommand } from "../../../fsm/txn-commands.ts";
import { TxnOp, TxnRequest } from "../../../wire/structs/txn.ts";
import { allIntentions, matchIntentions } from "../../config/intention-reads.ts";
import { requireMigratedIntentions } from "../../config/legacy-intentions.ts";

test("a follower applies the transactions with which an old secondary replicates intentions", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const replicate = async (Op: string): Promise<readonly string[]> => {
    const row = Intention.make({ ID: "1", SourceName: "web", DestinationName: "db", Action: "deny" });
    const Ops = [TxnOp.make({ Intention: IntentionRequest.make({ Op, Intention: row }) })];
    await consensus.propose(encodeCommand(txnCommand, TxnRequest.make({ Ops })));
    return allIntentions(store).map(({ Action }) => Action);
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
  expect(matchIntentions(store, { side: "destination", name: "db" }).map(({ ID }) => ID)).toEqual(["1", "2"]);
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
