/** Ownership, pruning, drift and the permissions of `config sync`. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { FileError } from "../../src/lib/errors/file-error.ts";
import { until } from "../../src/runtime/testing/until.ts";
import {
  defaults,
  host,
  intentions,
  jwtMethod,
  noRules,
  readRule,
  signedJwt,
  World,
  type Files,
  type Token,
} from "./world.ts";

const world = new World();
beforeAll(async () => {
  await world.start();
  await world.call("PUT acl/auth-method", jwtMethod);
});
afterAll(() => world[Symbol.asyncDispose]());

const role = (...names: readonly string[]): object => ({
  Description: "a",
  Policies: names.map((Name) => ({ Name })),
});
const pruneAll = "-prune -allow-empty";
const actions = (text: string): readonly string[] =>
  text
    .match(/^(?:keep|delete|extra) .*/gmu)
    ?.map((line) => line.replace(/ +/u, " ").replace(/[\da-f-]{36}/u, "ID")) ?? [];

test("a manual edit is drift, and -strict also counts unmarked objects", async () => {
  const files = { "policies/drift.hcl": readRule, "config/a.json": defaults("drift") };
  await world.apply(files, "drift");
  await world.call("PUT config", defaults("manual"));
  expect((await world.sync(files, "drift", "-check -prune")).exit).toBe(0);
  const strict = await world.sync(files, "drift", "-check -strict");
  expect([strict.exit, ...actions(strict.text)]).toEqual([
    2,
    "extra service-defaults manual (no file and no owner)",
  ]);

  const policy = await world.call<{ ID: string }>("GET acl/policy/name/drift");
  await world.call(`PUT acl/policy/${policy.ID}`, { ...policy, Rules: 'operator = "write"' });
  const { exit, text } = await world.sync(files, "drift", "-check -diff");
  expect(text).toMatch(/^update {2}acl-policy drift \(Rules\)\n[^]*-operator = "write"\n.*\+key_prefix/u);
  expect([exit, (await world.sync(files, "drift", "-dry-run")).exit]).toEqual([2, 0]);
  await world.apply(files, "drift");
  expect(await world.call("GET acl/policy/name/drift")).toMatchObject({ ID: policy.ID, Rules: readRule });
});

test("a file never takes an object of another owner or of Kubernetes", async () => {
  await world.call("PUT config", { ...defaults("pod"), Meta: { "external-source": "kubernetes" } });
  const files = {
    "policies/drift.hcl": noRules,
    "config/a.json": defaults("drift"),
    "config/b.json": defaults("pod"),
  };
  const { exit, text } = await world.sync(files, "other");
  expect([exit, ...(text.match(/managed by \w+/gu) ?? [])]).toEqual([
    1,
    "managed by drift",
    "managed by drift",
    "managed by kubernetes",
  ]);
  expect(actions(await world.apply({}, "other", pruneAll))).toEqual([]);
});

test("-prune keeps what a token, role, binding rule, namespace or gateway may use", async () => {
  const policies = ["free", "of-token", "of-role", "of-kept", "of-pruned", "of-ns", "of-rule", "of-file"];
  const roles = {
    pruned: role("of-pruned"),
    kept: role("of-kept"),
    bound: role(),
    "t-a-x": role(),
    "t-a-y": role(),
    "ns-role": role(),
  };
  await world.apply(
    {
      ...Object.fromEntries(policies.map((name) => [`policies/${name}.hcl`, readRule])),
      ...Object.fromEntries(Object.entries(roles).map(([name, body]) => [`roles/${name}.json`, body])),
      "queries/q.json": { Service: { Service: "web" } },
      "config/c.json": { Kind: "file-system-certificate", Name: "cert", Certificate: "/c", PrivateKey: "/k" },
    },
    "prune",
  );
  await world.call("PUT acl/token", { Policies: [{ Name: "of-token" }], Roles: [{ Name: "kept" }] });
  await world.call("PUT acl/role", { ...role("of-role"), Name: "manual" });
  await world.call("PUT namespace", {
    Name: "team",
    ACLs: { PolicyDefaults: [{ Name: "of-ns" }], RoleDefaults: [{ Name: "ns-role" }] },
  });
  for (const [BindType, BindName] of [
    ["role", "bound"],
    ["role", "t-${value.team}-x"],
    ["policy", "of-rule"],
    ["service", "pruned"],
  ]) {
    await world.call("PUT acl/binding-rule", { AuthMethod: "staff", BindType, BindName });
  }
  const TLS = { Certificates: [{ Kind: "file-system-certificate", Name: "cert" }] };
  await world.call("PUT config", {
    Kind: "api-gateway",
    Name: "edge",
    Listeners: [{ Name: "a", Port: 1, Protocol: "http", TLS }],
  });

  expect((await world.sync({ "admins.txt": "" }, "prune", "-prune")).text).toContain(
    "-prune would delete all",
  );
  const files = { "roles/new.json": role("of-file") };
  expect(await world.apply(files, "prune", "-dry-run")).toContain(
    "keep    acl-policy free (no file; -prune deletes it)",
  );
  const pruned = await world.sync(files, "prune", "-prune");
  expect([pruned.exit, ...(pruned.text.match(/\S+ \S+(?=: the .* holds it)/gu) ?? [])]).toEqual([
    1,
    "acl-policy of-kept",
    "acl-policy of-rule",
    "acl-policy of-token",
    "acl-role bound",
    "acl-role kept",
    "acl-role t-a-x",
  ]);
  expect(actions(pruned.text)).toEqual([
    "delete acl-policy free",
    "keep acl-policy of-file (the acl-role new uses it)",
    "keep acl-policy of-kept (the acl-role kept uses it)",
    "keep acl-policy of-ns (the namespace team uses it)",
    "delete acl-policy of-pruned",
    "keep acl-policy of-role (the acl-role manual uses it)",
    "keep acl-policy of-rule (the binding rule ID names it)",
    "keep acl-policy of-token (the token ID uses it)",
    "keep acl-role bound (the binding rule ID names it)",
    "keep acl-role kept (the token ID uses it)",
    "keep acl-role ns-role (the namespace team uses it)",
    "delete acl-role pruned",
    "keep acl-role t-a-x (the binding rule ID can match it, so it waits for the other deletions)",
    "delete acl-role t-a-y",
    "keep file-system-certificate cert (the api-gateway edge uses it)",
  ]);
  expect(await world.call<unknown[]>("GET query")).toHaveLength(1);
  const exitOf = async (flags: string): Promise<number> => (await world.sync(files, "prune", flags)).exit;
  expect([await exitOf("-check -prune"), await exitOf("-dry-run -prune"), await exitOf("-check")]).toEqual([
    2, 1, 0,
  ]);

  for (const name of ["of-token", "of-rule"]) await world.run(`acl policy delete -name=${name}`);
  for (const name of ["kept", "bound"]) await world.run(`acl role delete -name=${name}`);
  expect([await exitOf("-prune"), await exitOf("-check -prune")]).toEqual([0, 0]);
  await world.call("PUT acl/token?ns=team", {});
  expect((await world.sync(files, "prune", "-prune")).text).toMatch(
    /acl-role ns-role: the token \S+ holds it/u,
  );
});

test("-exclude and -kind keep the objects that they leave out", async () => {
  const files = {
    "config/local/x.json": defaults("ex-a"),
    "config/b.json": defaults("ex-b"),
    "policies/ex.hcl": noRules,
  };
  await world.apply(files, "ex");
  const changed = { "config/local/x.json": defaults("ex-a", "tcp"), "config/b.json": defaults("ex-b") };
  for (const flags of ["-exclude=/policies/", "-kind=config"]) {
    expect(await world.apply(changed, "ex", `-prune -check -exclude=local ${flags}`)).toContain(
      "1 unchanged",
    );
  }

  const text = await world.apply(files, "ex", "-exclude=local -exclude=lokal");
  expect(text).toEndWith("2 unchanged\nWarning: -exclude=lokal matches no file and no object\n");
});

test("-prune deletes nothing after a mistyped folder or exclusion", async () => {
  const denial = intentions("typo", { Name: "web", Action: "deny" });
  const rest = {
    "policies/typo-kept.hcl": readRule,
    "README.md": "",
    LICENSE: "",
    "scripts/typo.json": { run: 1 },
    "scripts/ci/run.sh": "",
    ".github/ci.yml": "",
    "vault/typo.hcl": 'path "secret/*" { capabilities = ["read"] }',
    "nomad/typo.hcl": 'namespace "default" { policy = "read" }',
    "jobs/typo.hcl": 'job "typo" { type = "service" }',
  };
  const dropped = { "config/a.json": denial, "policies/typo.hcl": readRule, "roles/typo.json": role("typo") };
  await world.apply({ ...rest, ...dropped }, "typo");

  const stray = await world.sync(
    { ...rest, "configs/mesh/a.json": denial, "policy/typo.hcl": readRule, "typo.json": role("typo") },
    "typo",
    "-prune",
  );
  expect([stray.exit, ...(stray.text.match(/\S+ defines .*/gu) ?? [])]).toEqual([
    1,
    "configs/mesh/a.json defines the service-intentions typo, but is not in config/",
    "policy/typo.hcl defines the acl-policy typo, but is not in policies/",
    "typo.json defines the acl-role typo, but is not in roles/",
  ]);
  expect(await world.sync(rest, "typo", "-prune -exclude=/role/")).toEqual({
    exit: 1,
    text: expect.stringContaining("give it a wildcard: -exclude='/rol[e]/'"),
  });

  for (const [path, flags] of [
    ["configs/a.json", "-exclude=configs/"],
    [".config/a.json", ""],
  ] as const) {
    expect(await world.sync({ ...rest, [path]: denial }, "typo", `-prune ${flags}`)).toEqual({
      exit: 1,
      text: expect.stringContaining(`${path} defines`),
    });
  }

  const unread = "-kind=acl,intentions -exclude=queries/theirs.json -exclude=/config/mesh/mesh.json";
  await world.apply(rest, "typo", `-prune -dry-run ${unread}`);
  expect((await world.sync(rest, "typo", `-prune ${unread} -exclude=config/a.json`)).exit).toBe(1);

  const patterns = [
    "*.txt",
    "/rol[e]/",
    "README.md",
    "LICENSE",
    "run.sh",
    ".github/ci.yml",
    ".git",
    "policies/drift.hcl",
  ];
  const flags = patterns.map((one) => `-exclude=${one}`).join(" ");
  expect(await world.apply(rest, "typo", `-prune ${flags}`)).toContain("3 to delete");
});

test("-prune passes over an unknown folder or file that it may not read", async () => {
  const kept = { "config/a.json": defaults("locked-a") };
  await world.apply({ ...kept, "config/b.json": defaults("locked-b") }, "locked");
  const folder = world.folder({ ...kept, "lost+found/1": "", ".secrets/ci.json": "{}" });
  const denied = (): Promise<never> => Promise.reject(new FileError("permission denied"));
  const files: typeof host.files = {
    ...host.files,
    listDirectory: (path) => (path.endsWith("lost+found") ? denied() : host.files.listDirectory(path)),
    read: (path) => (path.endsWith("ci.json") ? denied() : host.files.read(path)),
  };
  expect(await world.run(`config sync -prune ${folder} locked`, { files })).toEqual({
    exit: 0,
    text: expect.stringContaining("1 to delete"),
  });
  await world.apply({}, "locked", pruneAll);
});

test("-kind=acl-policy keeps a renamed policy for the run that updates its role", async () => {
  const files = (name: string, linked = name): Files => ({
    [`policies/${name}.hcl`]: readRule,
    "roles/split.json": role(linked),
  });
  await world.apply(files("split-1"), "split");
  await world.call("PUT acl/token", { Roles: [{ Name: "split" }] });
  const flags = "-prune -kind=acl-policy";
  expect((await world.sync(files("split-2", "split-1"), "split", flags)).text).toContain("holds it");
  expect(actions(await world.apply(files("split-2"), "split", flags))).toEqual([
    "keep acl-policy split-1 (the acl-role split uses it)",
  ]);
  expect(actions(await world.apply(files("split-2"), "split", "-prune"))).toEqual([
    "delete acl-policy split-1",
  ]);
});

test("a renamed policy removes no denial, unless it covers fewer datacenters", async () => {
  const files = (name: string): Files => ({
    [`policies/${name}.hcl`]: 'key "a" { policy = "deny" }',
    "roles/renamed.json": role(name),
  });
  await world.apply(files("name-1"), "renamed");
  const narrowed = { ...files("name-2"), "policies/name-2.meta.json": { Datacenters: ["dc2"] } };
  expect(
    (await world.apply(narrowed, "renamed", "-prune -dry-run")).match(/removes a denial/gu),
  ).toHaveLength(2);
  expect(await world.apply(files("name-2"), "renamed", "-prune")).not.toContain("denial");
});

test("the plan flags each removed denial", async () => {
  const deny = (name: string): string => `key "${name}" { policy = "deny" }\n`;
  const path = (Action: string, PathPrefix: string): object => ({ Action, HTTP: { PathPrefix } });
  const common = { "config/d.json": defaults("vault"), "policies/d-linked.hcl": deny("linked") };
  const before = {
    ...common,
    "policies/d-edited.hcl": `${deny("a")}${deny("b")}service "s" { policy = "read" intentions = "deny" }\nnamespace "team" { ${deny("n")} }`,
    "policies/d-gone.hcl": deny("gone"),
    "policies/d-narrow.hcl": deny("narrow"),
    "roles/d.json": role("d-linked"),
    "config/i.json": intentions(
      "vault",
      { Name: "a", Action: "deny" },
      { Name: "b", Action: "deny" },
      { Name: "c", Permissions: [path("deny", "/x"), path("deny", "/y")] },
    ),
    "config/j.json": intentions("gone", { Name: "*", Action: "deny" }),
  };
  const after = {
    ...common,
    "policies/d-edited.hcl": deny("b"),
    "policies/d-narrow.hcl": deny("narrow"),
    "policies/d-narrow.meta.json": { Datacenters: ["dc2"] },
    "roles/d.json": role(),
    "config/i.json": intentions(
      "vault",
      { Name: "a", Action: "allow" },
      { Name: "b", Action: "deny" },
      { Name: "c", Permissions: [path("deny", "/y")] },
    ),
  };
  expect(await world.apply(before, "deny")).not.toContain("denial");
  expect<unknown>(
    (await world.apply(after, "deny", "-prune")).match(/(?<=! removes a denial: ).*/gu),
  ).toEqual([
    'key "a" { policy = "deny" }',
    'service "s" { intentions = "deny" }',
    'namespace "team" { key "n" { policy = "deny" } }',
    'key "gone" { policy = "deny" }',
    'key "narrow" { policy = "deny" }, outside dc2',
    'key "linked" { policy = "deny" } of the policy d-linked',
    'from "*"',
    'from "a"',
    'from "c", Permissions[0]',
  ]);
});

test("the plan flags a denial that an allowance overtakes, or a source of a similar name replaces", async () => {
  const path = (Action: string, PathPrefix: string): object => ({ Action, HTTP: { PathPrefix } });
  const [admin, all, debug] = [path("deny", "/admin"), path("allow", "/"), path("deny", "/debug")];
  const files = (Permissions: readonly object[], denied: object): Files => ({
    "config/d.json": defaults("safe"),
    "config/i.json": intentions("safe", { Name: "a", Permissions }, { ...denied, Action: "deny" }),
  });
  const flagged = async (changed: Files): Promise<unknown> =>
    (await world.apply(changed, "order", "-dry-run")).match(/(?<=! removes a denial: ).*/gu);

  const remote = { Name: "web", Peer: "east" };
  await world.apply(files([admin, debug, all], remote), "order");
  expect(await flagged(files([debug, admin, all], remote))).toBeNull();
  expect(await flagged(files([debug, all, admin], remote))).toEqual(['from "a", Permissions[0]']);
  expect(await flagged(files([admin, debug, all], { Name: "peer:east/web" }))).toEqual([
    'from "peer:east/web"',
  ]);
});

test("the plan flags a removed JWT requirement, and path rules that give way to an allowance", async () => {
  const JWT = { Providers: [{ Name: "sso" }] };
  const open = { Action: "allow", HTTP: { PathPrefix: "/open" } };
  const files = (sources: readonly object[], more: object = {}): Files => ({
    "config/p.json": {
      Kind: "jwt-provider",
      Name: "sso",
      JSONWebKeySet: { Remote: { URI: "https://sso.test/" } },
    },
    "config/d.json": defaults("guarded"),
    "config/i.json": { Kind: "service-intentions", Name: "guarded", Sources: sources, ...more },
  });
  const flagged = async (changed: Files): Promise<unknown> =>
    (await world.apply(changed, "jwt", "-dry-run")).match(/(?<=! removes a denial: ).*/gu);

  const [a, all] = [
    { Name: "a", Permissions: [{ ...open, JWT }] },
    { Name: "*", Action: "allow" },
  ];
  const unmatched = ['from "a", the requests that no permission matches'];
  await world.apply(files([a, all], { JWT }), "jwt");
  expect(await flagged(files([a], { JWT }))).toBeNull();
  expect(await flagged(files([a, all]))).toEqual(["requests without a JWT"]);
  expect(await flagged(files([{ ...a, Permissions: [open] }, all], { JWT }))).toEqual([
    'from "a", Permissions[0].JWT',
  ]);
  expect(await flagged(files([all], { JWT }))).toEqual(unmatched);
  expect(await flagged(files([{ Name: "a", Action: "allow" }], { JWT }))).toEqual(unmatched);
});

test("a comment does not hide the rules of a policy from a plan or an export", async () => {
  const rules = (level: string): string => `# For provider=aws\nacl = "${level}"\n`;
  await world.call("PUT acl/policy", { Name: "cloud", Rules: rules("read") });
  expect((await world.export("-kind=acl")).files["policies/cloud.hcl"]).toBe(rules("read"));
  expect(await world.apply({ "policies/cloud.hcl": rules("write") }, "cloud", "-dry-run -diff")).toContain(
    '+acl = "write"',
  );
});

test("-check finds each token with acl:write outside admins.txt", async () => {
  const { AccessorID: root } = await world.call<Token>("GET acl/token/self");
  const files = {
    "admins.txt": `${root.toUpperCase()} # root\n\nstaff\n`,
    "policies/later.hcl": readRule,
    "roles/bound.json": role("global-management"),
  };
  await world.apply(files, "prune");
  const login = await world.call<Token>("POST acl/login", { AuthMethod: "staff", BearerToken: signedJwt() });
  const later = await world.call<Token>("PUT acl/token", { Policies: [{ Name: "later" }] });
  expect((await world.sync(files, "prune", "-check")).exit).toBe(0);

  const unlisted = async (changes: object): Promise<readonly unknown[]> => {
    const { exit, text } = await world.sync({ ...files, ...changes }, "prune", "-check");
    return [exit, ...(text.match(/(?<=Not in admins.txt: the token )\S+/gu) ?? []).sort()];
  };
  expect(await unlisted({ "admins.txt": root })).toEqual([2, login.AccessorID]);
  expect(await unlisted({ "policies/later.hcl": 'acl = "write"' })).toEqual([2, later.AccessorID]);

  await world.call("PUT acl/policy", { Name: "no-acl", Rules: 'acl = "deny"' });
  await world.call("PUT acl/policy", { Name: "acl", Rules: 'acl = "write"' });
  await world.call("PUT acl/token", { Policies: [{ Name: "acl" }, { Name: "no-acl" }] });
  const admins = [
    await world.call<Token>("PUT acl/token", { Policies: [{ Name: "global-management" }] }),
    await world.call<Token>("PUT acl/token", { Roles: [{ Name: "bound" }] }),
    await world.call<Token>("PUT acl/token", {
      TemplatedPolicies: [{ TemplateName: "builtin/nomad-server" }],
    }),
    await world.tokenWith("in-team", 'namespace "team" { acl = "write" }'),
  ];
  expect(await unlisted({})).toEqual([2, ...admins.map(({ AccessorID }) => AccessorID).sort()]);
});

test("-prune keeps the defaults of a namespace that its token cannot see", async () => {
  await world.apply({ "policies/unseen.hcl": readRule }, "unseen");
  await world.call("PUT namespace", { Name: "unseen", ACLs: { PolicyDefaults: [{ Name: "unseen" }] } });
  const prune = async (name: string, rules: string): Promise<readonly string[]> => {
    const { SecretID } = await world.tokenWith(name, `acl = "write"\n${rules}`);
    return actions(await world.apply({}, "unseen", `${pruneAll} -kind=acl -token=${SecretID}`));
  };
  const blind = ["keep acl-policy unseen (the token cannot read all namespaces)"];
  expect(await prune("acl-only", "")).toEqual(blind);
  expect(await prune("but-one", 'operator = "read"\nnamespace "unseen" { policy = "deny" }')).toEqual(blind);
  expect(await prune("operator", 'operator = "read"')).toEqual([
    "keep acl-policy unseen (the namespace unseen uses it)",
  ]);

  const { SecretID } = await world.tokenWith("tenant", readRule);
  const { headers } = await fetch(`${world.url}/v1/namespaces`, { headers: { "X-Consul-Token": SecretID } });
  expect(headers.has("X-Consul-Results-Filtered-By-ACLs")).toBe(false);
});

test("refuses a plan that removes the caller's acl:write, even for a moment", async () => {
  const files = { "policies/ci.hcl": 'acl = "write"\noperator = "read"', "roles/ci.json": role("ci") };
  await world.apply(files, "ci");
  const flags = `-kind=acl -token=${(await world.call<Token>("PUT acl/token", { Roles: [{ Name: "ci" }] })).SecretID}`;
  for (const changes of [
    { "policies/ci.hcl": 'acl = "read"' },
    { "policies/ci.meta.json": { Datacenters: ["dc2"] } },
    { "roles/ci.json": role() },
    { "policies/ci-deny.hcl": 'acl = "deny"', "roles/ci.json": role("ci", "ci-deny") },
  ]) {
    const { exit, text } = await world.sync({ ...files, ...changes }, "ci", flags);
    expect([exit, text]).toEqual([1, expect.stringContaining("would remove acl:write")]);
  }
  const moved = {
    "policies/ci.hcl": noRules,
    "policies/ci3.hcl": files["policies/ci.hcl"],
    "roles/ci.json": role("ci3"),
  };
  await world.apply(moved, "ci", flags);
  await world.apply(files, "ci", `${flags} -prune`);
  const renamed = { "policies/ci2.hcl": 'acl = "write"\noperator = "read"', "roles/ci.json": role("ci2") };
  expect(actions(await world.apply(renamed, "ci", `${flags} -prune`))).toEqual(["delete acl-policy ci"]);
});

test("stops at a filtered list, and checks with a read-only token", async () => {
  const { SecretID } = await world.tokenWith(
    "partial",
    'service "drift" { policy = "write" }\nquery "x" { policy = "write" }',
  );
  const files = { "config/a.json": defaults("drift", "tcp") };
  for (const [flags, message] of [
    [`-token=${SecretID} -kind=service-defaults`, "ACLs hide some service-defaults entries"],
    [`-token=${SecretID} -kind=prepared-query`, "ACLs hide some queries"],
    [`-token=${SecretID}`, "Permission denied"],
  ] as const) {
    expect(await world.sync(files, "drift", flags)).toEqual({
      exit: 1,
      text: expect.stringContaining(message),
    });
    expect(await world.run(`config export ${flags} ${world.folder()}`)).toEqual({
      exit: 1,
      text: expect.stringContaining(message),
    });
  }
  const anonymous = await world.run(`config export -kind=config ${world.folder()}`, {
    env: { CONSUL_HTTP_ADDR: world.url },
  });
  expect(anonymous.text).toContain("from a request without a token");

  const { ID: Session } = await world.call("PUT session/create", { Node: "server", NodeChecks: [] });
  await world.call("POST query", { Session, Service: { Service: "web" } });
  const reader = await world.call<Token>("PUT acl/token", {
    Policies: [{ Name: "builtin/global-read-only" }],
  });
  const checked = await world.sync(
    { ...files, "admins.txt": "" },
    "drift",
    `-token=${reader.SecretID} -check -prune`,
  );
  expect(checked).toEqual({ exit: 2, text: expect.stringContaining("1 to update, 0 to adopt, 1 to delete") });
});

test("-prune asks each datacenter for its tokens, and a secondary writes only queries", async () => {
  const files = { "policies/fed.hcl": noRules, "roles/fed.json": role(), "config/a.json": defaults("fed") };
  await world.apply(files, "fed");
  const primary = world.cluster.network.address(1);
  const second = world.startAgent(
    "second",
    3,
    "-server",
    "-bootstrap",
    "-datacenter=dc2",
    "-hcl=acl { enable_token_replication = true }",
    `-retry-join-wan=${primary}`,
  );
  const inSecondary = "-datacenter=dc2";
  await until(
    "replication",
    async () => (await world.sync(files, "fed", `${inSecondary} -check`)).exit === 0,
  );

  const withQuery = { ...files, "queries/fed.json": { Service: { Service: "web" } } };
  await world.apply(withQuery, "fed", inSecondary);
  expect(await world.call("GET query?dc=dc2")).toMatchObject([{ Name: "fed" }]);
  const { exit, text } = await world.sync(
    { ...withQuery, "config/b.json": defaults("fed-b") },
    "fed",
    inSecondary,
  );
  expect([exit, text]).toEqual([1, expect.stringContaining("writes only queries")]);
  expect(await world.call("GET config/service-defaults")).not.toContainEqual(
    expect.objectContaining({ Name: "fed-b" }),
  );

  expect((await world.run(`acl token create -local -role-name=fed -http-addr=${second.url}`)).exit).toBe(0);
  const pruned = await world.sync({}, "fed", pruneAll);
  expect([pruned.exit, ...actions(pruned.text)]).toEqual([
    1,
    "delete acl-policy fed",
    "keep acl-role fed (the token ID in dc2 uses it)",
    "delete service-defaults fed",
  ]);
  await second.end("SIGKILL");
  expect(actions(await world.apply({}, "fed", pruneAll))).toEqual([
    "keep acl-role fed (local tokens in dc2 may use it)",
  ]);
});

test("without ACLs, syncs the rest and refuses policies", async () => {
  const agent = world.cluster.start({ name: "open", host: 4, args: ["-dev"] });
  const flags = `-http-addr=${agent.url}`;
  const files = { "config/a.json": defaults("a") };
  await until("a leader", async () => (await world.sync(files, "o", `${flags} -prune`)).exit === 0);
  expect((await world.sync({ ...files, "policies/a.hcl": noRules }, "o", flags)).text).toContain(
    "ACLs disabled",
  );
  expect((await world.export(flags)).text).toContain("Exported 0 objects");
});
