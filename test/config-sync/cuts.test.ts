/** Applies random pairs of commits. After each write, where a run could be killed, asks the server who has access. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import { testSeed } from "../support/seed.ts";
import { startTestProxy, type TestProxy } from "../support/test-proxy.ts";
import { defaults, intentions, noRules, World, type Files, type Token } from "./world.ts";

const world = new World();
let proxy: TestProxy;
let tokens: readonly Token[] = [];

/** Tokens hold the first policy and all roles. The other policies come and go. */
const policies = ["held", "p1", "p2"];
const roles = ["r1", "r2"];
const services = ["web", "db", "other"];
const role = (...names: readonly string[]): object => ({
  Description: "a",
  Policies: names.map((Name) => ({ Name })),
});
const base: Files = { "policies/held.hcl": noRules, "roles/r1.json": role(), "roles/r2.json": role() };

beforeAll(async () => {
  await world.startAlone();
  proxy = startTestProxy(world.url);
  await world.apply(base, "o");
  const [r1, r2] = roles.map((Name) => ({ Name }));
  const links = [{ Roles: [r1] }, { Roles: [r1, r2] }, { Roles: [r2], Policies: [{ Name: "held" }] }];
  tokens = await Promise.all(links.map((one) => world.call<Token>("PUT acl/token", one)));
});
afterAll(async () => {
  await proxy[Symbol.asyncDispose]();
  await world[Symbol.asyncDispose]();
});

function randomCommit(rng: Rng): Files {
  const some = <T>(items: readonly T[]): readonly T[] => items.filter(() => rng.chance(1, 2));
  const pick = (...items: readonly string[]): string => items[rng.below(items.length)] ?? "";
  const present = policies.filter((name) => name === "held" || rng.chance(4, 5));
  const files: Record<string, string | object> = {};
  for (const name of present) {
    const rules = some([
      'key_prefix ""',
      'key_prefix "a/"',
      'key "a/x"',
      'service_prefix ""',
      'service "db"',
    ]);
    files[`policies/${name}.hcl`] =
      rules.map((rule) => `${rule} { policy = "${pick("read", "write", "deny")}" }\n`).join("") || noRules;
  }
  for (const name of roles) files[`roles/${name}.json`] = role(...some(present));
  for (const [at, name] of ["*", "web", "db"].entries()) {
    const sources = some(["*", "web", "db"]).map((Name) => ({ Name, Action: pick("allow", "deny") }));
    if (sources.length > 0) files[`config/${at}.json`] = intentions(name, ...sources);
  }
  return files;
}

const requests = [
  ...["b", "a/y", "a/x"].map((Segment) => ({ Resource: "key", Segment })),
  ...["db", "web"].flatMap((Segment) => ["service", "intention"].map((Resource) => ({ Resource, Segment }))),
].flatMap((one) => ["read", "write"].map((Access) => ({ ...one, Access })));

async function readAccess(): Promise<ReadonlySet<string>> {
  const permissions = tokens.map(async ({ SecretID }, at) => {
    const options = {
      method: "POST",
      headers: { "X-Consul-Token": SecretID },
      body: JSON.stringify(requests),
    };
    const verdicts = (await (await fetch(`${world.url}/v1/internal/acl/authorize`, options)).json()) as {
      Allow: boolean;
    }[];
    return verdicts.filter(({ Allow }) => Allow).map((one) => `token ${at}: ${JSON.stringify(one)}`);
  });
  const connections = services.flatMap((source) =>
    services.map(async (destination) => {
      const { Allowed } = await world.call(
        `GET connect/intentions/check?source=${source}&destination=${destination}`,
      );
      return Allowed === true ? [`${source} to ${destination}`] : [];
    }),
  );
  return new Set((await Promise.all([...permissions, ...connections])).flat());
}

/** Syncs, and expects no excess after any write. With `cutAt`, a first run dies after that one. */
async function applyWatched(
  files: Files,
  cutAt = Infinity,
): Promise<{ readonly text: string; readonly states: readonly ReadonlySet<string>[] }> {
  const states = [await readAccess()];
  let limit = cutAt;
  proxy.answer = ({ pathname, search }, request) => {
    if (request.method === "GET") return undefined;
    const forward = async (): Promise<Response> => {
      const { method, headers } = request;
      const reply = await fetch(world.url + pathname + search, {
        method,
        headers,
        body: await request.text(),
      });
      return states.push(await readAccess()) > limit
        ? new Response("connection lost", { status: 502 })
        : reply;
    };
    return forward();
  };

  const flags = `-prune -http-addr=${proxy.url}`;
  let { text } = await world.sync(files, "o", flags);
  if (states.length > cutAt) {
    limit = Infinity;
    text = await world.apply(files, "o", flags);
  }
  expect(text).not.toContain("Error");
  const allowed = (states[0] ?? new Set<string>()).union(await readAccess());
  expect(
    states.flatMap((state) => [...state.difference(allowed)]),
    text,
  ).toEqual([]);
  return { text, states };
}

test("no write of a random commit grants what neither commit grants", async () => {
  const rng = seededRng(testSeed);
  for (let pair = 0; pair < 6; pair += 1) {
    await applyWatched(randomCommit(rng), pair % 3 === 2 ? 1 + rng.below(6) : Infinity);
  }
});

test("policies that swap their denials apply in one run, also after a cut at the interim write", async () => {
  const rules = (name: string): string =>
    `key_prefix "" { policy = "read" }\nkey "${name}" { policy = "deny" }`;
  const files = (one: string, other: string): Files => ({
    ...base,
    "policies/p1.hcl": rules(one),
    "policies/p2.hcl": rules(other),
    "roles/r1.json": role("p1", "p2"),
  });
  await world.apply(files("a/x", "b"), "o", "-prune");
  expect((await applyWatched(files("b", "a/x"))).text).toContain("grant: acl-policy p1\n");
  await applyWatched(files("a/x", "b"), 1);
});

test("swapped denials apply in one run, and interrupt nothing that both commits allow", async () => {
  const files = (denied: string, everywhere: string): Files => ({
    ...base,
    "config/0.json": intentions("*", { Name: "*", Action: "allow" }, { Name: everywhere, Action: "deny" }),
    "config/2.json": intentions("db", { Name: denied, Action: "deny" }),
  });
  await world.apply(files("web", "db"), "o", "-prune");
  const { text, states } = await applyWatched(files("db", "web"));
  expect(text).toContain(
    "First limited to what both the cluster and the files grant: service-intentions db\n",
  );
  expect(states.map((state) => state.has("other to db"))).toEqual([true, true, true, true]);
});

test("ordinary commits and their reverts write each object once", async () => {
  const [all, secret] = ['key_prefix "" { policy = "read" }\n', 'key_prefix "a/" { policy = "deny" }\n'];
  const start = {
    ...base,
    "policies/p1.hcl": all + secret,
    "policies/p2.hcl": noRules,
    "roles/r1.json": role("p1", "p2"),
  };
  const { "policies/p1.hcl": rules, ...rest } = start;
  const Permissions = [{ Action: "allow", HTTP: { PathPrefix: "/" } }];
  const commits: readonly Files[] = [
    {
      ...start,
      "policies/db.hcl": 'service "db" { policy = "write" }',
      "roles/db.json": role("db"),
      "config/a.json": intentions("db", { Name: "web", Permissions }),
      "config/b.json": {
        Kind: "service-splitter",
        Name: "db",
        Splits: [{ Weight: 100, ServiceSubset: "v1" }],
      },
      "config/c.json": { Kind: "service-resolver", Name: "db", Subsets: { v1: {} } },
      "config/d.json": defaults("db"),
    },
    { ...rest, "policies/renamed.hcl": rules, "roles/r1.json": role("renamed", "p2") },
    { ...start, "policies/p1.hcl": all, "policies/p2.hcl": secret },
    { ...start, "policies/p1.hcl": all, "roles/r1.json": role("p2") },
  ];

  await world.apply(start, "o", "-prune");
  for (const files of commits.flatMap((commit) => [commit, start])) {
    expect((await applyWatched(files)).text).not.toContain("First limited");
  }
});
