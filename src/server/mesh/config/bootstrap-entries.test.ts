import { expect, test } from "bun:test";
import { readConfigEntries } from "../../../state/mesh/config-entries.ts";
import { silentLog } from "../../../lib/log.ts";
import { StateStore } from "../../../state/store/store.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import { normalizeEntry } from "../../../wire/structs/config/rules/entry-rules.ts";
import { InstantConsensus, testContext } from "../../testing/kit.ts";
import { writeBootstrapEntries } from "./bootstrap-entries.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";

test("a leader creates missing bootstrap entries and keeps existing ones", async () => {
  const store = new StateStore();
  const context = testContext(store, new InstantConsensus(stateMachine(store)));
  const write = (...given: JsonObject[]): Promise<void> =>
    writeBootstrapEntries(
      context,
      given.map((one) => normalizeEntry(entryFromJson(one))),
      silentLog,
    );
  const web = { Kind: "service-defaults", Name: "web", Protocol: "http" };
  await write(web);
  await write(
    { ...web, Protocol: "tcp" },
    { Kind: "service-splitter", Name: "db", Splits: [{ Weight: 100 }] },
    { Kind: "mesh" },
  );
  const found = readConfigEntries(store, "");
  expect(found.map(({ Kind }) => Kind)).toEqual(["mesh", "service-defaults"]);
  expect(found[1]).toMatchObject({ Protocol: "http" });
});
