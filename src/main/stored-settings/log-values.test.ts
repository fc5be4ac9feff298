import { expect, test } from "bun:test";
import { testLoad } from "../../config/testing/kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { CaStore } from "../../server/authority/ca-store.ts";
import { InstantConsensus } from "../../server/testing/kit.ts";
import { StateStore } from "../../state/store/store.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { CaConfiguration } from "../../wire/structs/connect-ca.ts";
import { compareAutopilot, compareCa } from "./log-values.ts";

const load = (ca_config: JsonObject) =>
  testLoad("-config-file f.json", { "f.json": { connect: { ca_config } } }).config;

test("nothing is known until a leader has stored it", () => {
  expect(compareAutopilot(new StateStore(), load({}), "autopilot.min_quorum")).toBeUndefined();
  expect(compareCa(new StateStore(), load({}), "connect.ca_config")).toBeUndefined();
});

test.each<{ name: string; Config: JsonObject; given: JsonObject; count: number }>([
  {
    name: "a block in a list",
    Config: { AuthMethod: [{ Type: "a" }] },
    given: { auth_method: { type: "a" } },
    count: 0,
  },
  { name: "an invalid duration", Config: { LeafCertTTL: "soon" }, given: { leaf_cert_ttl: "2h" }, count: 1 },
])("a stored CA configuration with $name", async ({ Config, given, count }) => {
  const store = new StateStore();
  const caStore = new CaStore({
    consensus: new InstantConsensus(stateMachine(store)),
    store,
    datacenter: "dc1",
  });
  await caStore.setConfig(CaConfiguration.make({ Provider: "consul", Config }));
  expect(compareCa(store, load(given), "connect.ca_config")).toHaveLength(count);
});
