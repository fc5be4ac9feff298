import { describe, expect, test } from "bun:test";
import { StateStore } from "../../state/store/store.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { encodeMsgpack, type JsonObject } from "../../wire/schema/codec.ts";
import { APIGateway } from "../../wire/structs/config/api-gateway.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { SourceIntention } from "../../wire/structs/config/intentions.ts";
import { ConfigEntryRequest } from "../../wire/structs/config/requests.ts";
import { IntentionRequest, type IntentionMutation } from "../../wire/structs/intention.ts";
import {
  readConfigEntry,
  servicesRoutingTo,
  configEntries,
  legacyIntentions,
} from "../../state/mesh/config-entries.ts";
import { configCommands, proposeConfigEntry } from "./config-commands.ts";
import { AclToken } from "../../wire/structs/acl.ts";
import { Encoded } from "../../wire/schema/encoded.ts";
import { vectorsOf } from "../../../tools/recordings.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { Fsm } from "../fsm.ts";
import { stateMachine } from "../state-machine.ts";
import { aclCommands } from "../acl/acl-commands.ts";
import { caCommands } from "./ca-commands.ts";
import { federationCommand } from "../federation/federation-commands.ts";
import { recordsOf } from "../testing/kit.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { caRoots } from "../../state/mesh/ca.ts";
import { aclTokens } from "../../state/acl/tables.ts";
import { VersionGate } from "../../wire/gossip/version-gate.ts";

interface Vector {
  readonly index?: number;
  readonly log_type?: number;
  readonly type?: number;
  readonly data_hex?: string;
  readonly hex?: string;
}

/** Consul writes maps in arbitrary order, so records are compared by their sorted bytes. */
function sorted(type: number, body: Uint8Array): string {
  // The names of policies and roles in a token or role are looked up when it is applied, and again when it is read.
  const bytes =
    type === 17 || type === 23
      ? new Encoded(AclToken, body).with({ Policies: null, Roles: null }).bytes
      : body;
  return Buffer.from([...bytes].sort((a, b) => a - b)).toString("hex");
}

const types = [13, 14, 15, 17, 19, 22, 23, 25, 27, 30];

describe("the log of a Consul server", () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  for (const { index, log_type: logType, data_hex: hex } of vectorsOf<Vector>("fsm_log.json")) {
    if (index === undefined || logType !== 0 || hex === undefined) continue;
    const bytes = Uint8Array.from(Buffer.from(hex, "hex"));
    if (
      [...aclCommands, ...caCommands, ...configCommands, federationCommand].some(
        ({ type }) => type === ((bytes[0] ?? 0) & 127),
      )
    ) {
      fsm.apply(index, bytes);
    }
  }
  const ours = recordsOf(store);
  const theirs = vectorsOf<Vector>("fsm_snapshot.json").flatMap(({ type, hex }) =>
    type !== undefined && types.includes(type) ? [{ type, body: Buffer.from(hex!, "hex").subarray(1) }] : [],
  );

  test("yields the records in its snapshot", () => {
    expect(theirs.length).toBeGreaterThan(12);
    for (const type of types) {
      const local = ours.filter((row) => row.type === type).map(({ body }) => sorted(type, body));
      const wanted = theirs.filter((row) => row.type === type).map(({ body }) => sorted(type, body));
      // Consul 1.9 forgets all auth methods but the first in its snapshots.
      if (type === 27) expect(local).toContain(wanted[0]!);
      // The recorded log leaves out the entry that wrote one of the config entries.
      else if (type === 22) expect(wanted).toEqual(expect.arrayContaining(local));
      else expect(local.sort(), `records of type ${type}`).toEqual(wanted.sort());
    }
  });

  test("yields the table indexes", () => {
    expect(store.maxIndex(caRoots.index)).toBeGreaterThan(0);
    expect(store.maxIndex(aclTokens.table.index)).toBe(59);
    expect(fsm.gaps.size).toBe(0);
  });
});

function commandOf(type: number, fields: (writer: MsgpackWriter) => void): Uint8Array {
  const writer = new MsgpackWriter();
  writer.byte(type);
  fields(writer);
  return writer.take().slice();
}

function intention(op: string, fields: (writer: MsgpackWriter) => void): Uint8Array {
  return commandOf(12, (writer) => {
    writer.mapHeader(2);
    writer.text("Op");
    writer.text(op);
    fields(writer);
  });
}

test("the migration of legacy intentions is recorded as in Consul", () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  const one = (writer: MsgpackWriter): void => {
    writer.text("Intention");
    writer.mapHeader(1);
    writer.text("ID");
    writer.text("i");
  };
  fsm.apply(3, intention("create", one));
  expect(legacyIntentions.has(store, "i")).toBe(true);
  fsm.apply(4, intention("delete-all", one));
  expect(legacyIntentions.all(store)).toEqual([]);
  expect(getSystemMetadata(store, "intention-format")).toBe("config-entry");
  expect(store.maxIndex(legacyIntentions.index)).toBe(4);
  expect(fsm.gaps.size).toBe(0);
});

describe("an intention mutation from a Consul leader", () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  const change = (Op: string, given: Partial<IntentionMutation>): unknown => {
    const names = { Destination: { Name: "db" }, Source: { Name: "web" } };
    const Mutation = { ID: "", ...names, Value: null, ...given };
    const body = encodeMsgpack(IntentionRequest, IntentionRequest.make({ Op, Mutation }));
    return fsm.apply(store.maxIndex(configEntries.index) + 1, Uint8Array.of(12, ...body));
  };
  const source = (given: Partial<SourceIntention>): { readonly Value: SourceIntention } => ({
    Value: SourceIntention.make({ Name: "web", Action: "allow", ...given }),
  });
  const sources = (): readonly string[] =>
    (readConfigEntry(store, { kind: "service-intentions", name: "db" })?.Sources ?? []).map(
      (one) => `${one.Name} ${one.Action} ${one.Precedence}`,
    );

  test("changes the entry of its destination", () => {
    expect(change("upsert", { ...source({ Name: "*" }), Source: { Name: "*" } })).toBeUndefined();
    expect(change("upsert", source({ Action: "deny" }))).toBeUndefined();
    expect(sources()).toEqual(["web deny 9", "* allow 8"]);
  });

  test("is refused as Consul refuses it, and changes nothing then", () => {
    const Permissions = [
      {
        Action: "allow",
        HTTP: { PathExact: "/", PathPrefix: "", PathRegex: "", Header: null, Methods: null },
        JWT: null,
      },
    ];
    const refusal = change("upsert", source({ Action: "", Permissions }));
    expect((refusal as Refusal).text).toStartWith('service "db" has protocol "tcp"');
    expect((change("create", source({ LegacyID: "1" })) as Refusal).text).toStartWith(
      "cannot use legacy intention API",
    );
    expect(sources()).toEqual(["web deny 9", "* allow 8"]);
  });

  test("removes the entry along with its last source", () => {
    expect(change("delete", {})).toBeUndefined();
    expect(change("delete", { Source: { Name: "*" } })).toBeUndefined();
    expect(change("delete", {})).toBeUndefined();
    expect(configEntries.all(store)).toEqual([]);
    expect(fsm.gaps.size).toBe(0);
  });
});

test("an entry that conflicts with the others is rejected when it is applied", () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  let index = 0;
  const apply = (Op: string, json: JsonObject): unknown => {
    const request = { Datacenter: "", Entry: entryFromJson(json), Op, Token: "" };
    return fsm.apply((index += 1), Uint8Array.of(22, ...encodeMsgpack(ConfigEntryRequest, request)));
  };
  const provider = { Kind: "jwt-provider", Name: "okta" };
  const intentions = {
    Kind: "service-intentions",
    Name: "db",
    JWT: { Providers: [{ Name: "okta" }] },
    Sources: [{ Name: "web", Action: "allow" }],
  };
  expect((apply("upsert", intentions) as Refusal).text).toContain(
    "Referenced JWT Provider does not exist. Provider Name: okta",
  );
  expect(readConfigEntry(store, { kind: "service-intentions", name: "db" })).toBeUndefined();
  expect(apply("upsert", provider)).toBe(true);
  expect(apply("upsert", intentions)).toBe(true);
  const inUse = "cannot delete jwt provider config entry referenced by an intention";
  expect((apply("delete", provider) as Refusal).text).toStartWith(inUse);
  expect(store.maxIndex(configEntries.index)).toBe(3);
  expect([apply("delete", intentions), apply("delete", provider)]).toEqual([true, true]);
});

test("proxy-defaults is validated with its Protocol field, as on a Consul leader", () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  let index = 0;
  const write = (json: JsonObject, Protocol?: string): unknown => {
    const Entry = { ...entryFromJson(json), ...(Protocol !== undefined && { Protocol }) } as ConfigEntry;
    const request = { Datacenter: "", Entry, Op: "upsert", Token: "" };
    return fsm.apply((index += 1), Uint8Array.of(22, ...encodeMsgpack(ConfigEntryRequest, request)));
  };
  const defaults = { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } };
  const splitter = { Kind: "service-splitter", Name: "shop", Splits: [{ Weight: 100, Service: "web" }] };
  expect([write(defaults), write(splitter)]).toEqual([true, true]);
  // Consul rejects an identical rewrite; our leader sets Protocol explicitly.
  expect((write(defaults) as Refusal).text).toContain('uses a protocol "tcp"');
  expect(write(defaults, "http")).toBe(true);
});

test("ordinary writes preserve the gateway status set by the leader", () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  const status = (Message: string): APIGateway["Status"] => ({
    Conditions: [
      {
        Type: "Accepted",
        Status: "True",
        Reason: "Accepted",
        Message,
        Resource: null,
        LastTransitionTime: 1n,
      },
    ],
  });
  const write = (index: number, Op: string, Entry: APIGateway): unknown => {
    const request = { Datacenter: "", Entry, Op, Token: "" };
    return fsm.apply(index, Uint8Array.of(22, ...encodeMsgpack(ConfigEntryRequest, request)));
  };
  const read = (): APIGateway | undefined => readConfigEntry(store, { kind: "api-gateway", name: "gw" });
  write(1, "upsert", APIGateway.make({ Name: "gw", Status: status("a user's") }));
  expect(read()?.Status.Conditions).toBeNull();
  const withStatus = APIGateway.make({ Name: "gw", Status: status("the leader's"), ModifyIndex: 1 });
  expect(write(2, "upsert-with-status-cas", withStatus)).toBe(true);
  write(3, "upsert", APIGateway.make({ Name: "gw", Meta: { a: "b" } }));
  expect(read()).toMatchObject({ Meta: { a: "b" }, Status: status("the leader's") });
});

test("unknown command types are skipped, counted and reported once", () => {
  const fsm = new Fsm(new StateStore(), configCommands, []);
  const reported: number[] = [];
  fsm.onGap((type) => reported.push(type));
  for (const type of [35, 35, 99, 35 + 128]) {
    expect(fsm.apply(reported.length + 1, Uint8Array.of(type, 0xc0))).toBeUndefined();
  }
  expect(reported).toEqual([35, 99]);
  expect([...fsm.gaps]).toEqual([
    [35, 2],
    [99, 1],
  ]);
});

test("the services that route to a service are found, also after a restart", async () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  let index = 0;
  const consensus = { propose: async (bytes: Uint8Array) => fsm.apply((index += 1), bytes) };
  const write = (Op: string, json: JsonObject): Promise<boolean> =>
    proposeConfigEntry(
      { ...consensus, gate: VersionGate.ofNoServers() },
      { Datacenter: "dc1", Entry: entryFromJson(json), Op, Token: "" },
    );
  const split = (Name: string, Service: string): JsonObject => ({
    Kind: "service-splitter",
    Name,
    Splits: [{ Weight: 100, Service }],
  });
  await write("upsert", { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } });
  await write("upsert", split("shop", "Web"));
  await write("upsert", split("blog", "web"));
  await write("upsert", split("mail", "web-mail"));
  await write("upsert", { Kind: "service-resolver", Name: "old", Redirect: { Service: "web" } });
  expect(servicesRoutingTo(store, "web")).toEqual(["old", "blog", "shop"]);
  await write("upsert", split("blog", "other"));
  await write("delete", split("shop", ""));
  expect(servicesRoutingTo(store, "WEB")).toEqual(["old"]);
  fsm.restore(Buffer.concat([...fsm.snapshot()]));
  expect(servicesRoutingTo(store, "web")).toEqual(["old"]);
  expect(servicesRoutingTo(store, "other")).toEqual(["blog"]);
});
