/** Replays the rehearsed order of many random commits, and evaluates every state with all rules and names. */
import { expect, test } from "bun:test";
import { ruleAuthorizer } from "../../src/acl/rules/authorizer.ts";
import { policiesOf } from "../../src/acl/token-authorizer.ts";
import { AclRehearsal } from "../../src/cli/commands/config-sync/acl-rehearsal.ts";
import { rehearse } from "../../src/cli/commands/config-sync/rehearse.ts";
import { entryOfFile, keyOf, type SyncObject } from "../../src/client/config-sync/objects.ts";
import { isChange } from "../../src/client/config-sync/plan.ts";
import { must } from "../../src/lib/assert.ts";
import { completeWork } from "../../src/lib/async/sliced-work.ts";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import { byPrecedence, intentionMatches } from "../../src/mesh/intentions/decide.ts";
import { intentionsOf } from "../../src/mesh/intentions/of-entry.ts";
import { qualifiedEntry } from "../../src/wire/structs/config/references.ts";
import { factsOf, policy, role, stateOf, stepsOf, token } from "../../tools/harness/sync-plans.ts";
import { testSeed } from "../support/seed.ts";

const tokens = [token(["r1"]), token(["r2"]), token(["r1", "r2"]), token(["r2"], ["p1"])];
const pairCount = 80;

function randomAcls(rng: Rng): readonly SyncObject[] {
  const level = (): string => ["read", "write", "deny"][rng.below(3)] ?? "";
  const rules = (): readonly string[] => [
    ...['key_prefix ""', 'key_prefix "a/"', 'key "a/x"', 'service_prefix ""'].map(
      (rule) => `${rule} { policy = "${level()}" }`,
    ),
    `service "db" { policy = "${level()}" intentions = "${level()}" }`,
    `namespace_prefix "" { key_prefix "a" { policy = "${level()}" } }`,
    `operator = "${level()}"`,
    `mesh = "${level()}"`,
  ];
  const names = ["p1", "p2", "p3"].filter((name) => name === "p1" || rng.chance(4, 5));
  return [
    ...names.map((name) =>
      policy(
        name,
        rules()
          .filter(() => rng.chance(1, 3))
          .join("\n"),
      ),
    ),
    ...["r1", "r2"].map((name) =>
      role(
        name,
        names.filter(() => rng.chance(1, 2)),
      ),
    ),
  ];
}

function permissionsIn(objects: readonly SyncObject[], defaultPolicy: "allow" | "deny"): readonly string[] {
  const { policies, roles } = stateOf(objects);
  const rows = {
    policy: (id: string) => policies.map((one) => ({ ...one, HasBlocks: true })).find(({ ID }) => ID === id),
    role: (id: string) => roles.find(({ ID }) => ID === id),
  };
  return tokens.flatMap((one) => {
    const input = { accessor: "", defaultPolicy, keyListPolicy: true };
    const authorizer = ruleAuthorizer({ ...input, policies: completeWork(policiesOf(one, rows, "dc1")) });
    const checks = (["key", "service", "intention", "operator", "mesh", "peering"] as const).flatMap(
      (resource) => (["read", "write"] as const).map((level) => `${resource}:${level}` as const),
    );
    return ["", "team"].flatMap((namespace) =>
      checks.flatMap((check) =>
        ["b", "ab", "a/y", "a/x", "db"]
          .filter((name) => authorizer.in(namespace).may(check, name))
          .map((name) => `${one.AccessorID} ${namespace} ${check} ${name}`),
      ),
    );
  });
}

function randomIntentions(rng: Rng): readonly SyncObject[] {
  const paths = ["/a", "/b"].map((PathExact) => ({
    Permissions: [{ Action: "allow", HTTP: { PathExact } }],
  }));
  const entries = ["*", "a", "b"].flatMap((Name) => {
    const verdicts = [{ Action: "allow" }, { Action: "deny" }, ...(Name === "*" ? [] : paths)];
    const sources = [
      { Name: "*" },
      { Name: "a" },
      { Name: "b" },
      { Name: "*", Namespace: "*" },
      { Name: "*", Peer: "east" },
      { Name: "a", Peer: "east" },
    ];
    const Sources = sources
      .filter(() => rng.chance(1, 3))
      .map((one) => ({ ...one, ...verdicts[rng.below(verdicts.length)] }));
    const JWT = rng.chance(1, 6) ? { Providers: [{ Name: "sso" }] } : null;
    return Sources.length === 0 ? [] : { Kind: "service-intentions", Name, Sources, JWT };
  });
  const provider = {
    Kind: "jwt-provider",
    Name: "sso",
    JSONWebKeySet: { Remote: { URI: "https://sso.test/" } },
  };
  return [{ Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } }, provider, ...entries].map(
    (one) => entryOfFile(one, ""),
  );
}

/** Lists each kind of request that may pass. */
function requestsIn(objects: readonly SyncObject[], defaultPolicy: "allow" | "deny"): readonly string[] {
  const all = objects
    .flatMap(({ entry }) => (entry?.Kind === "service-intentions" ? intentionsOf(qualifiedEntry(entry)) : []))
    .sort(byPrecedence);
  const sources = ["a", "b", "c", "team/a"].flatMap((name) => ["", "east"].map((peer) => ({ name, peer })));
  return sources.flatMap((source) =>
    ["a", "b", "c"].flatMap((name) => {
      const by = all.find(
        (one) => intentionMatches(one, "source", source) && intentionMatches(one, "destination", { name }),
      );
      const paths =
        by?.Permissions?.map(({ HTTP }) => HTTP?.PathExact) ??
        ((by?.Action ?? defaultPolicy) === "allow" ? ["/a", "/b", "/c"] : []);
      return paths.flatMap((path) =>
        (by?.JWT ? ["jwt"] : ["jwt", "none"]).map((jwt) => JSON.stringify([source, name, path, jwt])),
      );
    }),
  );
}

const provider = (Name: string, Issuer: string, keys = Issuer): SyncObject =>
  entryOfFile(
    { Kind: "jwt-provider", Name, Issuer, JSONWebKeySet: { Remote: { URI: `https://${keys}.test/` } } },
    "",
  );
const requiring = (Name: string, issuer: string, source = "web"): SyncObject =>
  entryOfFile(
    {
      Kind: "service-intentions",
      Name,
      JWT: { Providers: [{ Name: issuer }] },
      Sources: [{ Name: source, Action: "allow" }],
    },
    "",
  );
const denying = entryOfFile(
  { Kind: "service-intentions", Name: "db", Sources: [{ Name: "web", Action: "deny" }] },
  "",
);
const [staff, customers, rotated] = [
  provider("sso", "staff"),
  provider("sso", "customers"),
  provider("sso", "staff", "new"),
];
const other = provider("other", "staff");

const marked = (object: SyncObject): SyncObject => entryOfFile({ ...object.body, Meta: { team: "a" } }, "");
const [db, api, all] = [requiring("db", "sso"), requiring("api", "sso"), requiring("*", "sso")];

test.each([
  { change: "intentions that drop it", before: [db], after: [customers, other, requiring("db", "other")] },
  { change: "their deletion", before: [db], after: [customers] },
  { change: "new ones", before: [], after: [customers, api] },
  {
    change: "other sources, even for new keys",
    before: [db],
    after: [rotated, requiring("db", "sso", "api")],
  },
  { change: "a denial in front of its wildcard", before: [all], after: [customers, all, denying] },
])("the update of a JWT provider is refused together with $change", ({ before, after }) => {
  const state = stateOf([staff, ...before]);
  const { blocked } = rehearse(stepsOf(state, after).filter(isChange), [], factsOf(state, [], "deny"));
  expect(Array.from(blocked, ([{ name }, { type }]) => `${type} ${name}`)).toEqual(["provider sso"]);
});

test.each([
  { change: "with unchanged users", before: [staff, db, all], after: [customers, db, all] },
  { change: "with other intentions", before: [staff, api], after: [customers, api, denying] },
  { change: "with the Meta of its users", before: [staff, db], after: [customers, marked(db)] },
  { change: "in its Meta with new users", before: [staff], after: [marked(staff), db] },
  { change: "by its creation with its users", before: [], after: [staff, db] },
  { change: "by its deletion with its users", before: [staff, db], after: [] },
])("a JWT provider changes $change", ({ before, after }) => {
  const state = stateOf(before);
  const changes = stepsOf(state, after).filter(isChange);
  expect(rehearse(changes, [], factsOf(state, [], "deny")).order).toHaveLength(changes.length);
});

test("a policy that waits for another one is not tried again after each write of the role's other policies", () => {
  const commit = (flip: number): readonly SyncObject[] => {
    const denials = Array.from({ length: 40 }, (_, at) =>
      policy(`p${at}`, `key "k${at ^ flip}" { policy = "deny" }`),
    );
    return [
      ...denials,
      role(
        "r",
        denials.map(({ name }) => name),
      ),
    ];
  };
  const state = stateOf(commit(0));
  const changes = stepsOf(state, commit(1)).filter(isChange);
  const rehearsal = new AclRehearsal(changes, must(factsOf(state, [], "allow").acl, "it has ACLs"));
  const obstacle = rehearsal.obstacle(must(changes[0], "all denials move"));
  expect(new Set(obstacle?.dependencies)).toEqual(new Set(["r", "p0", "p1"]));
});

test.each([
  ["policies and roles", randomAcls, permissionsIn],
  ["intentions", randomIntentions, requestsIn],
])("random commits of %s get an order that grants nothing more", (_, commit, accessIn) => {
  const rng = seededRng(testSeed);
  let [interims, blocked] = [0, 0];
  for (let pair = 0; pair < pairCount || interims + blocked < 5; pair += 1) {
    const [before, after, defaultPolicy] = [
      commit(rng),
      commit(rng),
      pair % 2 === 0 ? "deny" : "allow",
    ] as const;
    const state = stateOf(before);
    const rehearsed = rehearse(
      stepsOf(state, after).filter(isChange),
      [],
      factsOf(state, tokens, defaultPolicy),
    );
    if (rehearsed.blocked.size > 0) blocked += 1;
    if (rehearsed.order.some(({ isInterim }) => isInterim)) interims += 1;

    const allowed = new Set([before, after].flatMap((objects) => accessIn(objects, defaultPolicy)));
    const now = new Map(before.map((one) => [keyOf(one), one]));
    for (const step of rehearsed.order) {
      if (step.wanted === undefined) now.delete(keyOf(step));
      else now.set(keyOf(step), step.wanted);
      const excess = accessIn([...now.values()], defaultPolicy).filter((one) => !allowed.has(one));
      expect(excess, `pair ${pair}, ${keyOf(step)}`).toEqual([]);
    }
  }
  // About one commit of policies in 700 has no order, even with interim writes.
  expect(blocked).toBeLessThan(interims / 2);
});
