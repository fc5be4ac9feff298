/** Two owners live through changes by hand, a move and an offboarding. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { startTestProxy } from "../support/test-proxy.ts";
import {
  defaults,
  intentions,
  jwtMethod,
  readRule,
  signedJwt,
  World,
  type Files,
  type Token,
} from "./world.ts";

const world = new World();
beforeAll(async () => {
  await world.startAlone();
  await world.call("PUT acl/auth-method", jwtMethod);
});
afterAll(() => world[Symbol.asyncDispose]());

const warning = 'managed by shop, whose next "config sync" undoes the change';
const allow = (Name: string): object => ({ Name, Action: "allow" });
const rule = (BindName: string, Selector = ""): object => ({ BindType: "role", BindName, Selector });
const idOf = async (line: string): Promise<string> =>
  [await world.call<{ ID: string }>(line)].flat()[0]?.ID ?? "";
const write = (text: string): Promise<{ readonly text: string }> =>
  world.run(`config write ${world.folder({ "e.hcl": text })}/e.hcl`);

test("a change by hand keeps the owner and warns, and the next sync undoes it", async () => {
  const files = {
    "config/db.json": intentions("db", allow("web"), allow("api")),
    "config/d.json": defaults("db"),
    "policies/shop.hcl": readRule,
    "roles/shop.json": { Policies: [{ Name: "shop" }] },
    "binding-rules/staff.json": [rule("shop")],
  };
  await world.apply(files, "shop");
  expect((await write('kind = "service-defaults"\nname = "db"\nmeta { fix = "1" }')).text).toContain(warning);
  expect((await world.call("GET config/service-defaults/db"))["Meta"]).toEqual({
    fix: "1",
    "managed-by": "shop",
  });
  for (const line of [
    "intention create -deny -replace web db",
    "intention delete api db",
    "acl policy update -name=shop -no-merge -description=fix",
    `acl role update -id=${await idOf("GET acl/role/name/shop")} -description=fix`,
    `acl binding-rule update -id=${await idOf("GET acl/binding-rules")} -description=fix`,
  ]) {
    expect(await world.run(line)).toEqual({ exit: 0, text: expect.stringContaining(warning) });
  }
  expect(await world.run("intention create -deny crawler db")).toEqual({
    exit: 1,
    text: expect.stringContaining("config write"),
  });

  expect(await world.apply(files, "shop")).toContain("5 to update, 0 to adopt");
  expect(
    (await write('kind = "service-defaults"\nname = "db"\nmeta { managed-by = "" }')).text,
  ).not.toContain("Warning");
  expect(await world.apply(files, "shop")).toContain("1 to adopt");
  await world.apply({}, "shop", "-prune -allow-empty");
});

test("a deletion by hand warns of the owner, and needs no permission to read", async () => {
  const files = {
    "config/d.json": defaults("cache"),
    "policies/cache.hcl": readRule,
    "roles/cache.json": { Description: "a" },
    "binding-rules/staff.json": [rule("cache")],
  };
  const deleteAll = async (flags: string): Promise<readonly boolean[]> => {
    const warned: boolean[] = [];
    for (const line of [
      "config delete -kind=service-defaults -name=cache",
      `acl binding-rule delete -id=${await idOf("GET acl/binding-rules")}`,
      `acl role delete -id=${await idOf("GET acl/role/name/cache")}`,
      `acl policy delete -id=${await idOf("GET acl/policy/name/cache")}`,
    ]) {
      const { exit, text } = await world.run(`${line} ${flags}`);
      expect(exit, text).toBe(0);
      warned.push(text.includes(warning));
    }
    return warned;
  };
  await world.apply(files, "shop");
  expect(await deleteAll("")).toEqual([true, true, true, true]);

  expect(await world.apply(files, "shop")).toContain("4 to create");
  await using proxy = startTestProxy(world.url);
  proxy.answer = (_, { method }) => (method === "GET" ? new Response("", { status: 403 }) : undefined);
  expect(await deleteAll(`-http-addr=${proxy.url}`)).toEqual([false, false, false, false]);
  expect(await world.apply(files, "shop", "-dry-run")).toContain("4 to create");
});

test("an empty mark releases an object, and a file's own mark gives no warning", async () => {
  await world.apply(
    {
      "policies/let.hcl": readRule,
      "roles/let.json": { Description: "a" },
      "binding-rules/staff.json": [rule("let")],
    },
    "let",
  );
  const ids = {
    policy: await idOf("GET acl/policy/name/let"),
    role: await idOf("GET acl/role/name/let"),
    "binding-rule": await idOf("GET acl/binding-rules"),
  };
  for (const [kind, id] of Object.entries(ids)) {
    const update = ["acl", kind, "update", `-id=${id}`];
    expect((await world.run([...update, "-description=mine"])).text).toContain(
      '-prune deletes the object. To release it from its owner, end its -description with "[managed-by: ]"',
    );
    expect((await world.run([...update, "-description=mine [managed-by: ]"])).text).not.toContain("Warning");
    expect(await world.call(`GET acl/${kind}/${id}`)).toMatchObject({ Description: "mine" });
  }
  // An owner without objects needs no -allow-empty.
  expect(await world.apply({}, "let", "-prune")).toContain("0 to delete");
  for (const [kind, id] of Object.entries(ids)) await world.call(`DELETE acl/${kind}/${id}`);

  for (let count = 0; count < 2; count += 1) {
    expect(
      (await write('kind = "service-defaults"\nname = "tf"\nmeta { managed-by = "terraform" }')).text,
    ).toBe("Config entry written: service-defaults/tf\n");
  }
});

test("warns of a rule's unmapped claim and absent role, and names the auth methods that files need", async () => {
  const rules = [
    rule("nobody", 'value.team == "a" and (value.taem == "b" or "c" in list.groups)'),
    rule("filed", 'value.team != "a"'),
    rule("${value.team}"),
  ];
  const files = { "roles/filed.json": { Description: "a" }, "binding-rules/staff.json": rules };
  expect<unknown>(
    (await world.apply(files, "lint", "-dry-run")).match(/(?<=Warning: binding-rules.staff.json: )[^,\n]*/gu),
  ).toEqual([
    "the auth method maps no claim to value.taem",
    "the auth method maps no claim to list.groups",
    'the role "nobody" is neither in the cluster nor in a file',
  ]);

  const { ID } = await world.call<{ ID: string }>("PUT acl/binding-rule", {
    AuthMethod: "staff",
    ...rule("a"),
  });
  expect((await world.export("-kind=acl")).text).toContain("auth methods, which are not exported: staff");
  await world.call(`DELETE acl/binding-rule/${ID}`);
  const foreign = { "binding-rules/absent.json": rules };
  expect((await world.sync(foreign, "lint")).text).toContain("or add -exclude=binding-rules/");
  await world.apply(foreign, "lint", "-exclude=binding-rules/");
});

test("-take moves only the matching objects, and none of Kubernetes", async () => {
  const moved = { "config/web.json": intentions("web", allow("lb")) };
  const stays = { "policies/a.hcl": readRule };
  await world.apply({ ...moved, ...stays }, "a");
  await world.call("PUT config", { ...defaults("pod"), Meta: { "external-source": "kubernetes" } });

  expect((await world.sync(moved, "b")).text).toContain(
    "managed by a. To take it over, add -take=/config/web.json",
  );
  const greedy = await world.sync(
    { ...moved, ...stays, "config/pod.json": defaults("pod") },
    "b",
    "-take=config/",
  );
  expect(greedy.text.match(/managed by \w+/gu)).toEqual(["managed by a", "managed by kubernetes"]);

  const text = await world.apply(moved, "b", "-prune -take=/config/web.json -take=typo");
  expect(text).toContain("adopt   service-intentions web (from a)");
  expect(text).toContain("Warning: -take=typo matches no file");
  expect(await world.apply(stays, "a", "-prune")).toContain("0 to delete");
  expect((await world.run("intention check lb web")).text).toBe("Allowed\n");
  await world.run("config delete -kind=service-defaults -name=pod");
});

test("a method's file replaces its owner's rules, and an offboarding fails while a login holds the role", async () => {
  const kept = { "roles/guest.json": { Description: "guests" } };
  const files = (...rules: readonly object[]): Files => ({
    ...kept,
    "roles/ops.json": { Description: "ops" },
    "binding-rules/staff.json": rules,
  });
  const selectors = async (): Promise<readonly string[]> =>
    (await world.call<{ Selector: string }[]>("GET acl/binding-rules"))
      .map(({ Selector }) => Selector)
      .sort();
  for (let copy = 0; copy < 2; copy += 1)
    await world.call("PUT acl/binding-rule", { AuthMethod: "staff", ...rule("ops") });
  await world.apply({ "binding-rules/staff.json": [rule("other", 'value.team == "b"')] }, "b");

  expect(await world.apply(files(rule("ops")), "ops")).toMatch(
    /^adopt +acl-binding-rule staff: role ops\ndelete +acl-binding-rule staff: role ops \(copy/mu,
  );
  expect(await selectors()).toEqual(["", 'value.team == "b"']);

  const login = await world.call<Token>("POST acl/login", { AuthMethod: "staff", BearerToken: signedJwt() });
  for (const bad of [rule("ops", "value.team =="), rule("${value.absent}")]) {
    expect((await world.sync(files(bad), "ops", "-dry-run")).text).toMatch(
      /binding-rules\/staff.json:\d+: invalid Binding Rule/iu,
    );
  }
  expect(await world.apply(files(rule("ops", 'value.team == "a"')), "ops")).toMatch(
    /earlier logins with staff keep their access.*GET \/v1\/acl\/tokens\?authmethod=staff\n/u,
  );
  expect(await selectors()).toEqual(['value.team == "a"', 'value.team == "b"']);

  expect(await world.sync(kept, "ops", "-prune")).toEqual({
    exit: 1,
    text: expect.stringContaining(`acl-role ops: the token ${login.AccessorID} holds it`),
  });
  expect(await selectors()).toEqual(['value.team == "b"']);
  await world.call(`DELETE acl/token/${login.AccessorID}`);
  expect(await world.apply(kept, "ops", "-prune")).toContain("delete  acl-role ops");
});

test("a policy is not widened while a token holds a role that the same commit removes", async () => {
  const policy = (prefix: string): string => `key_prefix "${prefix}" { policy = "read" }`;
  await world.apply(
    { "policies/wide.hcl": policy("a/"), "roles/gone.json": { Policies: [{ Name: "wide" }] } },
    "wide",
  );
  await world.call("PUT acl/token", { Roles: [{ Name: "gone" }] });

  const { exit, text } = await world.sync(
    { "policies/wide.hcl": policy(""), "config/a.json": defaults("safe") },
    "wide",
    "-prune",
  );
  expect([exit, text]).toEqual([1, expect.stringMatching(/wait for them:\n {2}update {2}acl-policy wide/u)]);
  expect(await world.call("GET acl/policy/name/wide")).toMatchObject({ Rules: policy("a/") });
  expect(await world.call("GET config/service-defaults/safe")).toMatchObject({ Name: "safe" });
});

test("the catch-all query comes from a file, and -strict counts queries only beside queries/", async () => {
  const files = (NearestN: number): Files => ({
    "queries/all.json": {
      Name: "",
      Template: { Type: "name_prefix_match" },
      Service: { Service: "${name.full}", Failover: { NearestN } },
    },
  });
  expect(await world.apply(files(1), "dns")).toContain("create  prepared-query (catch-all)");
  await world.apply(files(2), "dns");
  expect(await world.call("GET query")).toMatchObject([{ Name: "", Service: { Failover: { NearestN: 2 } } }]);

  const check = async (others: Files): Promise<number> =>
    (await world.sync(others, "b", "-check -strict -allow-empty")).exit;
  expect([await check({}), await check({ "queries/README.md": "" })]).toEqual([0, 2]);
});
