import { expect, test } from "bun:test";
import { proposeConfigEntry } from "../../../fsm/mesh/config-commands.ts";
import { settled } from "../../../lib/testing/manual-clock.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { configEntryApply } from "../../../wire/rpc/config-entry-methods.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import type { ConfigEntryRequest } from "../../../wire/structs/config/requests.ts";
import { RulesWorld } from "../../testing/rules.ts";

const name = "a".repeat(65_536);

function splitter(Name: string, splits: number, Token = ""): ConfigEntryRequest {
  const Splits = Array.from({ length: splits }, (_, at) => ({
    Service: `s${at}`,
    Weight: at === 0 ? 100 : 0,
  }));
  return {
    Datacenter: "",
    Token,
    Op: "upsert",
    Entry: entryFromJson({ Kind: "service-splitter", Name, Splits }),
  };
}

test("only a writer of a large entry learns if it is stored, and how large", async () => {
  const world = new RulesWorld();
  await settled();
  const Entry = entryFromJson({ Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } });
  await world.server.call(configEntryApply, { ...splitter("", 0), Entry });
  await proposeConfigEntry(world.consensus, splitter(name, 300), "copy");
  const refusal = (request: ConfigEntryRequest) => rejection(world.server.call(configEntryApply, request));

  const upperCaseWriter = 'service_prefix "A" { policy = "write" }';
  for (const Name of [name, `${name}-absent`, name.toUpperCase()]) {
    expect(await refusal(splitter(Name, 301, upperCaseWriter))).toThrow("Permission denied");
  }
  const writer = 'service_prefix "a" { policy = "write" }';
  expect(await refusal(splitter(name, 301, writer))).toThrow("Size limit exceeded");
});
