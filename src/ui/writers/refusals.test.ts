/** Each refusal of a writer, beside the state in which it writes. `../writes` tests those that all resources share. */
import { expect, test } from "bun:test";
import { aclTokens } from "../../client/acl/store.ts";
import { toInstance, toNodeInfo } from "../../client/catalog/rows.ts";
import { toPair } from "../../client/kv/kv.ts";
import { toSession } from "../../client/sessions/session-list.ts";
import { toRawIntention } from "../data/sources/intention.ts";
import { toNamespace } from "../data/sources/namespaces.ts";
import type { PlannedStep } from "../model/kv/plans.ts";
import { deletionOf, updateOf } from "../writes/resource.ts";
import type { WriteAgent } from "../writes/writer.ts";
import { token as tokenResource, tokenClone } from "./acl.ts";
import { configEntry } from "./config-entries.ts";
import { deadLetterDeletion, deadLetterRetry } from "./dead-letters.ts";
import { exportCreation, exportDeletion } from "./exported-services.ts";
import { instanceMaintenance, instanceRemoval, type Registration } from "./instances.ts";
import { connectionAction, intention } from "./intentions.ts";
import { keyBatch, type StepOutcome } from "./keys-batch.ts";
import { keyRestore } from "./key-history.ts";
import { keyDeletion, keySave } from "./keys.ts";
import { namespace } from "./namespaces.ts";
import { forceLeave, nodeRemoval } from "./nodes.ts";
import { overrideEnd, overrideStart } from "./overrides.ts";
import { peeringDeletion, peeringEstablishment, peeringToken } from "./peerings.ts";
import { sessionEnd } from "./sessions.ts";
import { trafficSplit } from "./traffic-split.ts";
import { absent, filtered, outcomeOf, ScriptedAgent, type Script } from "./testing/scripted-agent.ts";

/** The outcome is `written` or the refusal's reason. `, sent` follows a refusal that came after a write request. */
type Row = readonly [situation: string, script: Script, outcome: string];

function testWriter(
  name: string,
  write: (agent: WriteAgent) => Promise<unknown>,
  rows: readonly Row[],
): void {
  test.each([...rows])(`${name}: %s`, async (_, script, outcome) => {
    expect(await outcomeOf(script, write)).toBe(outcome);
  });
}

const token = { AccessorID: "a", Description: "web" };
testWriter("cloning a token", (agent) => tokenClone.write(agent, aclTokens.toRow(token), undefined), [
  ["unchanged", { GET: token, PUT: token }, "written"],
  ["with another policy", { GET: { ...token, Policies: [{ ID: "p", Name: "admin" }] } }, "changed"],
  ["deleted", { GET: absent }, "gone"],
]);

const named = { ...token, Name: "ci" };
test("removing a token's name fails at an agent that keeps it", async () => {
  const agent = new ScriptedAgent({ PUT: named });
  const storing = tokenResource.store(agent.client, aclTokens.toRow(token), aclTokens.toRow(named));
  expect(await storing.catch(String)).toContain("the agent kept the token's name");
});

const defaults = { Kind: "service-defaults", Name: "db", ModifyIndex: 5 };
testWriter("deleting a config entry", (agent) => deletionOf(configEntry).write(agent, defaults, undefined), [
  ["unchanged", { GET: defaults }, "written"],
  ["edited", { GET: { ...defaults, Protocol: "http" } }, "changed"],
  ["its check-and-set fails", { GET: defaults, DELETE: false }, "changed, sent"],
]);

const splitter = { Kind: "service-splitter", Name: "db", Splits: [{ Weight: 100 }], ModifyIndex: 5 };
testWriter("splitting traffic", (agent) => trafficSplit.write(agent, splitter, [50]), [
  ["unchanged", { GET: splitter }, "written"],
  ["with other weights", { GET: { ...splitter, Splits: [{ Weight: 10 }] } }, "changed"],
  ["its check-and-set fails", { GET: splitter, PUT: false }, "changed, sent"],
]);

const { ModifyIndex: _, ...implied } = splitter;
testWriter("splitting traffic for the first time", (agent) => trafficSplit.write(agent, implied, [50]), [
  ["a colleague was first", { GET: splitter }, "taken"],
]);

for (const [name, writer] of [
  ["retrying", deadLetterRetry],
  ["deleting", deadLetterDeletion],
] as const) {
  testWriter(
    `${name} a dead letter`,
    (agent) => writer.write(agent, "jobs/00000000000000010000", undefined),
    [
      ["present", { PUT: 1, DELETE: 1 }, "written"],
      ["handled by a colleague", { PUT: 0, DELETE: 0 }, "gone, sent"],
    ],
  );
}

const exported = { peer: "east", service: "db" };
const exportsOf = (...names: readonly string[]): Script => ({
  GET: {
    Kind: "exported-services",
    Name: "default",
    ModifyIndex: 5,
    Services: names.map((Name) => ({ Name, Consumers: [{ Peer: "east" }] })),
  },
});
testWriter("exporting a service", (agent) => exportCreation.write(agent, exported, undefined), [
  ["not exported", exportsOf("web"), "written"],
  ["exported", exportsOf("web", "db"), "taken"],
]);
testWriter("ending an export", (agent) => exportDeletion.write(agent, exported, undefined), [
  ["exported", exportsOf("web", "db"), "written"],
  ["not exported", exportsOf("web"), "gone"],
]);

const instance = (CreateIndex: number) => ({
  Node: { Node: "n" },
  Service: { ID: "db-1", Service: "db", CreateIndex },
});
const registration: Registration = {
  instance: toInstance(instance(5)),
  reregistration: "nobody",
  isLocal: false,
};
testWriter(
  "deregistering an instance",
  (agent) => instanceRemoval.write(agent, { ...registration, sidecars: [] }, { withSidecars: false }),
  [
    ["unchanged", { GET: [instance(5)] }, "written"],
    ["hidden by ACLs", { GET: filtered([]) }, "written"],
    ["a new one has its ID", { GET: [instance(6)] }, "changed"],
    ["deregistered", { GET: [] }, "gone"],
  ],
);
testWriter(
  "maintenance",
  (agent) => instanceMaintenance.write(agent, registration.instance, { enable: true }),
  [
    ["registered", {}, "written"],
    ["deregistered", { PUT: absent }, "gone, sent"],
  ],
);

const connection = {
  SourceNS: "default",
  SourceName: "web",
  DestinationNS: "default",
  DestinationName: "db",
};
const entryOf = (source: object, ModifyIndex = 5) => ({
  Kind: "service-intentions",
  Name: "db",
  ModifyIndex,
  Sources: [{ Name: "web", ...source }],
});
const allow = (hadIntention: boolean) => (agent: WriteAgent) =>
  connectionAction.write(
    agent,
    { wanted: toRawIntention({ ...connection, Action: "allow" }), hadIntention },
    undefined,
  );
testWriter("allowing a connection that had no intention", allow(false), [
  ["still none", { GET: absent }, "written"],
  ["denied meanwhile", { GET: entryOf({ Action: "deny" }) }, "changed"],
  ["its check-and-set fails", { GET: absent, PUT: false }, "changed, sent"],
]);
testWriter("allowing a denied connection", allow(true), [
  ["still denied", { GET: entryOf({ Action: "deny" }) }, "written"],
  [
    "with HTTP rules meanwhile",
    { GET: entryOf({ Permissions: [{ Action: "deny", HTTP: { PathPrefix: "/" } }] }) },
    "changed",
  ],
]);

const denial = { ...connection, Action: "deny", ModifyIndex: 5 };
const intentionIn = (entry: unknown): Script => ({ "GET /v1/connect/": denial, "GET /v1/config/": entry });
for (const [name, write] of [
  ["editing", (agent: WriteAgent) => updateOf(intention).write(agent, toRawIntention(denial), (row) => row)],
  ["deleting", (agent: WriteAgent) => deletionOf(intention).write(agent, toRawIntention(denial), undefined)],
] as const) {
  testWriter(`${name} an intention`, write, [
    ["unchanged", intentionIn(entryOf({ Action: "deny" })), "written"],
    ["its entry changes after the reread", intentionIn(entryOf({ Action: "allow" }, 6)), "changed"],
  ]);
}

const pair = (ModifyIndex: number) => ({ Key: "a", ModifyIndex, Flags: 0, Value: "" });
testWriter("deleting a key", (agent) => keyDeletion.write(agent, toPair(pair(5)), undefined), [
  ["unchanged", { GET: [pair(5)] }, "written"],
  ["its check-and-set fails", { GET: [pair(6)], DELETE: false }, "changed, sent"],
  ["deleted", { GET: absent }, "gone"],
]);
testWriter("restoring a key", (agent) => keyRestore.write(agent, { key: "a", version: 3 }, toPair(pair(5))), [
  ["unchanged", {}, "written"],
  ["its check-and-set fails", { PUT: false }, "changed, sent"],
]);

test("saving a changed key is a check-and-set, and returns the colleague's version", async () => {
  const agent = new ScriptedAgent({ GET: [pair(6)], PUT: false });
  const content = { value: new Uint8Array(), flags: 0n, ttlMs: undefined };
  const result = await keySave.write(agent.client, { key: "a", seen: toPair(pair(5)) }, content);

  expect(result).toMatchObject({ isSaved: false, current: { ModifyIndex: 6 } });
  expect(agent.writes).toEqual([expect.stringContaining("cas=5") as string]);
});

const deletion: PlannedStep = [{ kind: "delete", key: "a", expects: 5 }];
const copy: PlannedStep = [{ kind: "put", key: "b", value: new Uint8Array(), flags: 0n, expects: 0 }];
test.each<[string, PlannedStep, readonly object[]]>([
  ["done", deletion, [{ KV: pair(5) }]],
  ["changed", deletion, [{ KV: pair(6) }]],
  ["gone", [...copy, ...deletion], []],
  ["expired", [{ ...copy[0], expiresAtMs: 1 }], []],
])("a step of a batch is %s", async (kind, step, Results) => {
  const agent = new ScriptedAgent({ GET: "", PUT: { Results } });
  const outcomes = new Map<PlannedStep, StepOutcome>();
  await keyBatch.write(agent.client, { steps: [step] }, { outcomes });

  expect<unknown>(outcomes.get(step)).toEqual({ kind });
});

const team = { Name: "team" };
testWriter(
  "deleting a namespace",
  (agent) => deletionOf(namespace).write(agent, toNamespace(team), undefined),
  [
    ["unchanged", { GET: team }, "written"],
    ["with a new quota", { GET: { ...team, Quota: { Keys: 5 } } }, "changed"],
    ["being deleted", { GET: { ...team, DeletedAt: "2026-01-02T03:04:05Z" } }, "gone"],
  ],
);

const node = (Status: string, ID = "1") => ({ Node: "n", ID, Checks: [{ CheckID: "serfHealth", Status }] });
for (const [name, writer] of [
  ["deregistering", nodeRemoval],
  ["forcing out", forceLeave],
] as const) {
  testWriter(`${name} a node`, (agent) => writer.write(agent, toNodeInfo(node("critical")), undefined), [
    ["still failed", { GET: node("critical") }, "written"],
    ["recovered", { GET: node("passing") }, "changed"],
    ["another has its name", { GET: node("critical", "2") }, "changed"],
    ["removed", { "GET /v1/catalog/": null, GET: absent }, "gone"],
    ["hidden by ACLs", { "GET /v1/catalog/": filtered(null), GET: absent }, "written"],
  ]);
}

const subject = { Node: "n", ServiceID: "db-1", ServiceName: "db" };
const drained = [{ ...subject, Drain: { Time: "2026-01-02T03:04:05Z" } }];
const drainTarget = { kind: "Drain", subject, seen: [] } as const;
testWriter(
  "draining",
  (agent) => overrideStart.write(agent, drainTarget, { reason: "", duration: "", weight: "", force: false }),
  [
    ["not drained", { GET: [], PUT: drained }, "written"],
    ["drained by a colleague", { GET: drained }, "changed"],
    ["deregistered", { GET: [], PUT: absent }, "gone, sent"],
  ],
);
testWriter("undraining", (agent) => overrideEnd.write(agent, drainTarget, undefined), [
  ["drained anew by a colleague", { GET: drained }, "changed"],
  ["undrained by a colleague", { GET: [], PUT: [], DELETE: [] }, "gone, sent"],
]);

const peering = { Name: "east", ID: "1" };
testWriter("creating a peering", (agent) => peeringToken.write(agent, { ...peering, ID: "" }, []), [
  ["its name is free", { GET: absent, POST: { PeeringToken: "t" } }, "written"],
  ["its name is taken", { GET: peering }, "taken"],
]);
for (const [name, write] of [
  ["establishing", (agent: WriteAgent) => peeringEstablishment.write(agent, peering, "t")],
  ["deleting", (agent: WriteAgent) => peeringDeletion.write(agent, peering, undefined)],
] as const) {
  testWriter(`${name} a peering`, write, [
    ["unchanged", { GET: peering }, "written"],
    ["another has its name", { GET: { ...peering, ID: "2" } }, "changed"],
    ["being deleted", { GET: { ...peering, State: "DELETING" } }, "gone"],
    ["deleted", { GET: absent }, "gone"],
  ]);
}

testWriter("ending a session", (agent) => sessionEnd.write(agent, toSession({ ID: "s" }), undefined), [
  ["alive", { GET: [{ ID: "s" }] }, "written"],
  ["hidden by ACLs", { GET: filtered([]) }, "written"],
  ["ended", { GET: [] }, "gone"],
]);
