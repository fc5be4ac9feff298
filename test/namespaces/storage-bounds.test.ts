/** Every table states what bounds a namespace's share of it, and no churn within the quotas accumulates. */
import { expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { registerCommand } from "../../src/fsm/catalog/catalog-commands.ts";
import { propose } from "../../src/fsm/propose.ts";
import { stateMachine } from "../../src/fsm/state-machine.ts";
import { CoordinationWorld as World } from "../../src/http/testing/coordination-world.ts";
import { consensusIn } from "../../src/server/namespaces/binding.ts";
import { StateStore } from "../../src/state/store/store.ts";
import { unwrapRecord } from "../../src/wire/namespaces/envelope.ts";
import { RecordSplitter } from "../../src/wire/snapshot/record-splitter.ts";
import { recordTypeName } from "../../src/wire/snapshot/record-types.ts";
import type { NamespaceQuota } from "../../src/wire/namespaces/structs.ts";
import type { JsonObject } from "../../src/wire/schema/codec.ts";
import { RegisterRequest } from "../../src/wire/structs/catalog.ts";
import { prepare } from "../wake-ups/writes.ts";
import { requestOf, Tenant } from "./tenant.ts";
import { accessAndMeshWrites, dataWrites, removals, type Write } from "./writes.ts";

/** `evicted`: has a size limit of its own. `operator`: a namespace's administrator cannot add rows. */
type Bound = Exclude<keyof NamespaceQuota, "RequestsPerSecond"> | "evicted" | "operator" | "constant";

/** The tables and cells by the names of their constants. */
const bounds: Readonly<Record<Bound, string>> = {
  Keys: "kvs contenders changedLocks queueSettings",
  Bytes: "kvHistoryLog kvDeletionLog kvMetadataLog receipts tombstones recorded",
  Instances:
    "services countsByName countsByKind nodeTenants virtualIps virtualIpUses freeVirtualIps lastIndexes",
  Checks: "checks healthHistoryLog",
  Sessions: "sessions",
  Objects:
    "aclTokens aclPolicies aclRoles aclBindingRules aclAuthMethods tenantTokens configEntries configLinks systemMetadata",
  evicted: "activityLog aclObjectChanges tokenChanges appliedClockSteps overrides passages sequenceMarks",
  operator: `nodes coordinates namespaces preparedQueries legacyIntentions caRoots caProviderStates caConfigs
    peerings trustBundles peeringSecrets federationStates autopilotConfigs mirrors invitations invitationUses`,
  constant: "modes globalEntryChange appliedFeatures tally",
};

const folder = join(import.meta.dirname, "../../src/state");
const declaration = /^(?:export )?const (\w+)\b[^=;]*=\s+(?:new (?:\w*Table|Cell)\b|slot\()/gmu;
const declared = readdirSync(folder, { recursive: true, encoding: "utf8" })
  .filter((path) => path.endsWith(".ts") && !path.endsWith(".test.ts"))
  .flatMap((path) => [...readFileSync(join(folder, path), "utf8").matchAll(declaration)])
  .map(([, name = ""]) => name);

test("every table states its bound (add it to `bounds` in this file)", () => {
  expect(declared.toSorted()).toEqual(Object.values(bounds).join(" ").split(/\s+/u).sort());
});

/** Counts a snapshot's records by type. Omits histories and tombstones of keys, which have allowances in bytes. */
function recordCounts({ context }: Tenant): Readonly<Record<string, number>> {
  const splitter = new RecordSplitter();
  const snapshot = Buffer.concat([...stateMachine(StateStore.copyOf(context.store)).snapshot()]);
  const counts: Record<string, number> = {};
  for (const record of splitter.push(snapshot)) {
    const name = recordTypeName(unwrapRecord(record).type);
    if (name !== "ChunkingState" && name !== "Tombstone") counts[name] = (counts[name] ?? 0) + 1;
  }
  return counts;
}

// A bound in the list above is only a claim. This tries each write of a namespace against it.
test.each(["kept", "removed again"])(
  "no write with ever new names adds records that are %s",
  async (mode) => {
    const Quota = { Keys: 8, Bytes: 1000, Instances: 3, Checks: 3, Sessions: 3, Objects: 3 };
    const world = await Tenant.open({});
    const ids = await prepare(world);
    const operator = world.sender;
    await world.becomeAdministrator();
    await world.apply(["PUT namespace/team", { Quota }], operator);
    const writes = [
      ...dataWrites(ids),
      ...accessAndMeshWrites(ids, "team"),
      ...(mode === "kept" ? [] : removals(ids)),
    ];
    const counts: Readonly<Record<string, number>>[] = [];
    // The number of turns between the counts is a multiple of the quota, at which tombstones are dropped.
    for (let turn = 1; turn <= 4 * Quota.Objects; turn += 1) {
      const renamed = JSON.stringify(writes).replaceAll(
        /(?<=["/=])(?:[abe]|k|c1|leased)(?=["/?&])/gu,
        `$&${turn}`,
      );
      for (const write of JSON.parse(renamed) as Write[]) await world.send(requestOf(write));
      if (turn % (2 * Quota.Objects) === 0) counts.push(recordCounts(world));
    }
    expect(counts[1]).toEqual(counts[0]);
  },
  60_000,
);

const mebibyte = 1024 * 1024;
const nameBytes = 100_000;
const node = { Node: "n", SkipNodeUpdate: true };

/** Each creates something with a long, new name, removes it, and returns the reply to the creation. */
const churns: Readonly<Record<string, (world: World, name: string) => Promise<string>>> = {
  keys: (world, Key) =>
    world.text(
      "PUT txn?ns=team",
      ["set", "delete"].map((Verb) => ({ KV: { Verb, Key } })),
    ),
  trees: (world, Key) =>
    world.text(
      "PUT txn?ns=team",
      ["set", "delete-tree"].map((Verb) => ({ KV: { Verb, Key } })),
    ),
  locks: async (world, Key) => {
    const { status, text } = await world.send("PUT session/create?ns=team", {
      Behavior: "delete",
      NodeChecks: [],
    });
    if (status !== 200) return `${status} ${text}`;
    const { ID } = JSON.parse(text) as { ID: string };
    const reply = await world.text("PUT txn?ns=team", [{ KV: { Verb: "lock", Key, Session: ID } }]);
    await world.send(`PUT session/destroy/${ID}?ns=team`);
    return reply;
  },
  "service names": (world, Service) => cycle(world, { Service: { ID: "s", Service } }),
  "service kinds": (world, Kind) => cycle(world, { Service: { ID: "s", Service: "s", Kind } }),
  checks: (world, CheckID) =>
    cycle(world, { Service: { ID: "s", Service: "s" }, Check: { Node: "n", CheckID, ServiceID: "s" } }),
  "config entries": async (world, Name) => {
    const reply = await world.text("PUT config?ns=team", { Kind: "service-defaults", Name });
    await world.send(`DELETE config/service-defaults/${Name}?ns=team`);
    return reply;
  },
};

/** Registers the rows as a leader without size limits would. */
async function cycle(world: World, rows: JsonObject): Promise<string> {
  const request = RegisterRequest.fromJson({ ...node, ...rows }, "");
  const refusal = await propose(consensusIn(world.context, "team"), registerCommand, request);
  expect(refusal).toBeUndefined();
  return world.text("PUT catalog/deregister?ns=team", { Node: "n", ServiceID: "s" });
}

test.each(Object.entries(churns))(
  "the names of removed %s do not accumulate",
  async (kind, churn) => {
    const world = await World.open();
    const Quota = { Keys: 2, Bytes: nameBytes, Instances: 2, Checks: 2, Sessions: 2, Objects: 2 };
    // A quota refuses such names for all but keys. Shorter ones would need a hundred times as many turns.
    const isRefused = /^(?:service|checks|config)/u.test(kind);
    await world.text("PUT namespace", { Name: "team", Quota: isRefused ? null : Quota });
    await world.text("PUT kv-history/limits", { Rules: [{ Prefix: "", MaxVersions: 0 }] });
    expect(await churn(world, "x".repeat(nameBytes))).not.toMatch(/^[45]\d\d/u);
    for (let turn = 0; turn < 60; turn += 1) await churn(world, String(turn).padEnd(nameBytes, "x"));
    const chunks = [...stateMachine(world.store).snapshot()];
    expect(chunks.reduce((sum, { length }) => sum + length, 0)).toBeLessThan(5 * mebibyte);
  },
  60_000,
);

test("concurrent writes of shares keep to the quota, and dropped tombstones lower no index", async () => {
  const world = await Tenant.open({ Objects: 2 });
  const set = (name: string) =>
    world.send(requestOf([`PUT health/floor/${name}`, { MinHealthyPercent: 50 }]));
  await world.apply([
    "PUT catalog/register",
    { Node: "n1", SkipNodeUpdate: true, Service: { Service: "a" } },
  ]);
  const indexOf = async (name: string) =>
    (await world.send(requestOf([`GET health/service/${name}?passing`]))).index;
  const replies = await Promise.all(["a", "b", "c", "a"].map(set));
  expect(replies.map(({ status }) => status)).toEqual([200, 200, 413, 200]);
  expect(replies[2]?.text).toEndWith('"team" may have 2 minimum healthy shares');
  for (const name of "ab") await world.apply([`DELETE health/floor/${name}`]);
  const before = (await indexOf("a")) ?? 0n;
  expect((await set("b")).status).toBe(200);
  expect(await indexOf("a")).toBeGreaterThan(before);
  expect(JSON.parse(await world.apply(["GET health/floors"]))).toMatchObject([{ Service: "b" }]);
});
