import { expect, test } from "bun:test";
import { proposeConfigEntry } from "../../../fsm/mesh/config-commands.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";
import { StateStore } from "../../../state/store/store.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import { normalizeEntry } from "../../../wire/structs/config/rules/entry-rules.ts";
import { InstantConsensus } from "../../testing/kit.ts";
import { costProblem } from "../../../mesh/config/cost.ts";
import { readConfigEntries } from "../../../state/mesh/config-entries.ts";

const longClass = (ranges: number): string => `(?i)[${"!-\u07ff".repeat(ranges)}]`;

test.each<[string, (extra: number) => JsonObject]>([
  [
    "of the entry are too large",
    (extra) => ({
      Kind: "service-router",
      Name: "db",
      Routes: [{ Match: { HTTP: { PathRegex: longClass(6_000 + extra) } } }],
    }),
  ],
  [
    "of the filter are too large",
    (extra) => ({
      Kind: "service-resolver",
      Name: "db",
      Subsets: { a: { Filter: `Service.ID matches \`${longClass(300 + extra)}\`` } },
    }),
  ],
])("refuses only growth: %s", async (message, sized) => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const entryOf = (json: JsonObject) => normalizeEntry(entryFromJson(json));
  const problemOf = (extra: number) =>
    costProblem(entryOf(sized(extra)), readConfigEntries(store, entryOf(sized(0)).Kind)[0]);
  expect(problemOf(0)).toContain(message);

  for (const json of [{ Kind: "service-defaults", Name: "db", Protocol: "http" }, sized(0)]) {
    await proposeConfigEntry(consensus, { Datacenter: "", Token: "", Op: "upsert", Entry: entryOf(json) });
  }
  expect(problemOf(0)).toBeUndefined();
  expect(problemOf(1)).toContain(message);
});
