import { expect, test } from "bun:test";
import { allowAll } from "../../../acl/authorizer.ts";
import { mayOnly, testAccess } from "../../../acl/testing/kit.ts";
import { readConfigEntries } from "../../../state/mesh/config-entries.ts";
import { proposeConfigEntry } from "../../../fsm/mesh/config-commands.ts";
import { silentLog } from "../../../lib/log.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import { StateStore } from "../../../state/store/store.ts";
import * as methods from "../../../wire/rpc/config-entry-methods.ts";
import type { Rpc } from "../../../wire/rpc/method.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { emptyEntry, nameOfEntry } from "../../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import type { RootContext } from "../../context.ts";
import { configEntryEndpoints } from "./config-entry.ts";
import { Server } from "../../server.ts";
import { InstantConsensus, testContext } from "../../testing/kit.ts";
import { configEntryReplication } from "./entry-replication.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";

function open(more: Partial<RootContext> = {}): {
  readonly server: Server;
  readonly context: RootContext;
} {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const context = { ...testContext(store, consensus), ...more };
  return { context, server: new Server(context, configEntryEndpoints) };
}

test("a secondary datacenter forwards writes to the primary and replicates all entries", async () => {
  const main = open();
  const primary: Rpc = { call: (method, request, signal) => main.server.call(method, request, signal) };
  const clock = new ManualClock();
  const branch = open({ primary, clock });
  const write = (json: JsonObject): Promise<boolean> =>
    branch.server.call(methods.configEntryApply, {
      Datacenter: "dc1",
      Entry: entryFromJson(json),
      Op: "upsert",
      Token: "",
    });
  const namesIn = ({ store }: RootContext): readonly string[] =>
    readConfigEntries(store, "").map(nameOfEntry);
  await write({ Kind: "service-defaults", Name: "web", Protocol: "http" });
  expect([namesIn(main.context), namesIn(branch.context)]).toEqual([["web"], []]);
  const copy = configEntryReplication({ context: branch.context, log: silentLog, primary, token: () => "" });
  copy.start();
  await clock.pass(1000);
  expect(namesIn(branch.context)).toEqual(["web"]);
  await write({ Kind: "service-defaults", Name: "db", Protocol: "tcp" });
  const Entry = emptyEntry("service-defaults", "web");
  await branch.server.call(methods.configEntryDelete, { Datacenter: "dc1", Entry, Op: "delete", Token: "" });
  await clock.pass(2000);
  expect(namesIn(branch.context)).toEqual(["db"]);
  copy.stop();
});

test("dependent entries are written after their dependencies and deleted before them", async () => {
  const main = open();
  const primary: Rpc = { call: (method, request, signal) => main.server.call(method, request, signal) };
  const clock = new ManualClock();
  const branch = open({ clock });
  const change = async (Op: "upsert" | "delete", json: JsonObject): Promise<void> => {
    const request = { Datacenter: "dc1", Entry: entryFromJson(json), Op, Token: "" };
    await proposeConfigEntry(main.context.consensus, request);
  };
  const entries = [
    { Kind: "service-defaults", Name: "web", Protocol: "http" },
    {
      Kind: "ingress-gateway",
      Name: "in",
      Listeners: [{ Port: 1, Protocol: "http", Services: [{ Name: "web" }] }],
    },
  ];
  for (const one of entries) await change("upsert", one);
  const copy = configEntryReplication({ context: branch.context, log: silentLog, primary, token: () => "" });
  copy.start();
  await clock.pass(1000);
  expect(readConfigEntries(branch.context.store, "").map(nameOfEntry)).toEqual(["in", "web"]);
  for (const one of entries.toReversed()) await change("delete", one);
  await clock.pass(2000);
  expect(readConfigEntries(branch.context.store, "")).toEqual([]);
  copy.stop();
});

test("datacenter-local entries are kept", async () => {
  const main = open();
  const primary: Rpc = { call: (method, request, signal) => main.server.call(method, request, signal) };
  const clock = new ManualClock();
  const branch = open({ clock });
  for (const kind of ["exported-services", "service-defaults"] as const) {
    const Entry = emptyEntry(kind, "default");
    await proposeConfigEntry(branch.context.consensus, { Datacenter: "dc1", Entry, Op: "upsert", Token: "" });
  }
  const copy = configEntryReplication({ context: branch.context, log: silentLog, primary, token: () => "" });
  copy.start();
  await clock.pass(1000);
  expect(readConfigEntries(branch.context.store, "").map(({ Kind }) => Kind)).toEqual(["exported-services"]);
  copy.stop();
});

test("entries that the token may not read stay as they are", async () => {
  const authorizer = mayOnly((right, name) => right !== "service:read" || name === "web");
  const main = open({ access: testAccess((secret) => (secret === "copier" ? authorizer : allowAll)) });
  const primary: Rpc = { call: (method, request, signal) => main.server.call(method, request, signal) };
  const clock = new ManualClock();
  const branch = open({ clock });
  for (const { server } of [main, branch]) {
    const Entry = emptyEntry("service-defaults", "db");
    await server.call(methods.configEntryApply, { Datacenter: "dc1", Entry, Op: "upsert", Token: "root" });
  }
  const copy = configEntryReplication({
    context: branch.context,
    log: silentLog,
    primary,
    token: () => "copier",
  });
  copy.start();
  await clock.pass(2000);
  expect(readConfigEntries(branch.context.store, "").map(nameOfEntry)).toEqual(["db"]);
  copy.stop();
});
