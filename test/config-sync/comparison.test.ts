/** Differences that look small, and either matter or do not. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { startTestProxy } from "../support/test-proxy.ts";
import { defaults, intentions, readRule, World, type Files, type Token } from "./world.ts";

const world = new World();
beforeAll(() => world.start());
afterAll(() => world[Symbol.asyncDispose]());

test("an empty datacenter, which disables a policy everywhere, is drift", async () => {
  const files = { "policies/scoped.hcl": 'key "secret" { policy = "deny" }' };
  await world.apply(files, "lists");
  const policy = await world.call<{ ID: string }>("GET acl/policy/name/scoped");
  await world.call(`PUT acl/policy/${policy.ID}`, { ...policy, Datacenters: [""] });

  const { exit, text } = await world.sync(files, "lists", "-check");
  expect(text).toStartWith("update  acl-policy scoped (Datacenters[0])\n");
  expect(exit).toBe(2);
  await world.apply(files, "lists");
  await world.apply(files, "lists", "-check");
});

test("changes that refuse each other fail in the plan", async () => {
  const files = (protocol: string): Files => ({
    "config/a.json": defaults("main", protocol),
    "config/b.json": defaults("spare", protocol),
    "config/c.json": { Kind: "service-resolver", Name: "main", Failover: { "*": { Service: "spare" } } },
  });
  await world.apply(files("http"), "chain");

  const { exit, text } = await world.sync(files("grpc"), "chain", "-dry-run");
  expect(text).toMatch(
    /service-defaults main \(config\/a.json\): .*inconsistent protocols[^]*in an earlier commit/u,
  );
  expect(exit).toBe(1);
});

test("a policy or role keeps the case of its name, which Consul refuses to change", async () => {
  const files = (name: string, Description: string): Files => ({
    [`policies/${name}.hcl`]: readRule,
    [`policies/${name}.meta.json`]: { Description },
    [`roles/${name}.json`]: { Description },
  });
  await world.apply(files("Ops", "old"), "case");
  await world.apply(files("ops", "old"), "case", "-check");

  expect(await world.apply(files("ops", "new"), "case")).toContain("2 to update");
  for (const kind of ["policy", "role"]) {
    expect(await world.call(`GET acl/${kind}/name/ops`)).toMatchObject({
      Name: "Ops",
      Description: "new [managed-by: case]",
    });
  }
});

test("an empty meta file does not widen a policy to all datacenters", async () => {
  const files = (meta: string): Files => ({ "policies/far.hcl": readRule, "policies/far.meta.json": meta });
  await world.apply(files('{"Datacenters": ["dc2"]}'), "meta");

  const { exit, text } = await world.sync(files("\n"), "meta");
  expect(text).toContain("policies/far.meta.json:1: the file is empty");
  expect(exit).toBe(1);
  await world.apply(files("{}"), "meta");
});

test("names that only JavaScript folds stay apart", async () => {
  const names = ["ΣΑΣ", "σας", "\u0130", "i\u0307"];
  for (const name of names) await world.call("PUT config", defaults(name));
  const { files } = await world.export("-kind=service-defaults");
  expect(await world.apply(files, "folded")).toContain("4 to adopt");
});

test("the plan warns of an entry above the default size, and sends nothing to find the limit", async () => {
  await using proxy = startTestProxy(world.url);
  const methods = new Set<string>();
  proxy.answer = (_, { method }) => void methods.add(method);
  const plan = (length: number): Promise<string> => {
    const entry = { Kind: "proxy-defaults", Name: "global", Config: { a: "x".repeat(length) } };
    return world.apply({ "config/big.json": entry }, "big", `-dry-run -http-addr=${proxy.url}`);
  };
  expect(await plan(600_000)).toMatch(/may be refused:\n.*config\/big.json.* http_config.max_body_bytes/u);
  expect(await plan(500_000)).not.toContain("Warning");
  expect([...methods]).toEqual(["GET"]);
});

test("the plan warns of an interim write above the default size", async () => {
  const padding = (name: string): readonly object[] =>
    Array.from({ length: 600 }, (_, at) => ({
      Name: name + at,
      Action: "allow",
      Description: "x".repeat(500),
    }));
  const files = (denied: string, everywhere: string): Files => ({
    "config/a.json": intentions("wide", { Name: denied, Action: "deny" }, ...padding(denied)),
    "config/b.json": intentions("*", { Name: everywhere, Action: "deny" }, { Name: "*", Action: "allow" }),
  });
  await world.apply(files("a", "b"), "wide");
  expect(await world.apply(files("b", "a"), "wide", "-dry-run")).toMatch(
    /config\/a.json\): the interim write has .* http_config.max_body_bytes/u,
  );
  await world.apply({}, "wide", "-prune -allow-empty");
});

test("a role that does not fit its namespace fails in the plan", async () => {
  await world.call("PUT namespace", { Name: "narrow" });
  const long = `# ${"x".repeat(70_000)}\n${readRule}`;
  const plan = async (role: object): Promise<string> => {
    const files = { "roles/r.json": role, "policies/a.hcl": long, "policies/b.hcl": long };
    return (await world.sync(files, "narrow", "-dry-run -namespace=narrow")).text;
  };
  for (const role of [
    { NodeIdentities: [{ NodeName: "n", Datacenter: "dc1" }] },
    { TemplatedPolicies: [{ TemplateName: "builtin/node", TemplateVariables: { Name: "n" } }] },
  ]) {
    expect(await plan(role)).toMatch(/roles\/r.json:\d+: .* only in the default namespace/u);
  }
  expect(await plan({ Policies: [{ Name: "a" }, { Name: "b" }] })).toMatch(/roles\/r.json:\d+: .*131072/u);
  expect(
    await plan({ Policies: [{ Name: "a" }], ServiceIdentities: [{ ServiceName: "web" }] }),
  ).not.toContain("Error");
});

test("refusals that Consul lacks only warn there, and never block for an unchanged entry", async () => {
  const LoadBalancer = { Policy: "least_request", LeastRequestConfig: { ChoiceCount: 1 } };
  const entry = { Kind: "service-resolver", Name: "lb", LoadBalancer };
  await using proxy = startTestProxy(world.url);
  const answers = new Map<string, unknown>([["/v1/agent/members", []]]);
  proxy.answer = ({ pathname }) => {
    if (!answers.has(pathname)) return undefined;
    return Response.json(answers.get(pathname), { status: answers.get(pathname) === null ? 404 : 200 });
  };
  const plan = (flag: string): ReturnType<World["sync"]> =>
    world.sync({ "config/lb.json": entry }, "lb", `${flag} -http-addr=${proxy.url}`);
  expect(await plan("-dry-run")).toEqual({ exit: 1, text: expect.stringContaining("ChoiceCount") });

  answers.set("/v1/config/service-resolver", [entry]);
  expect(await plan("-check")).toEqual({
    exit: 0,
    text: expect.stringMatching(/^keep .* lb .*ChoiceCount/u),
  });

  answers.set("/v1/config/service-resolver", []).set("/v1/namespaces", null);
  expect(await plan("-dry-run")).toEqual({
    exit: 0,
    text: expect.stringMatching(/^Warning: config\/lb.json: .*ChoiceCount/u),
  });
});

test.each([
  { cause: "a Proconsul client of Consul servers", path: "/v1/namespaces", status: 501 },
  { cause: "an agent that blocks the namespaces", path: "/v1/namespaces", status: 403 },
  { cause: "an agent that blocks its members", path: "/v1/agent/members", status: 403 },
])("entries and policies are synced through $cause", async ({ path, status }) => {
  await using proxy = startTestProxy(world.url);
  proxy.answer = ({ pathname }) => (pathname === path ? new Response("", { status }) : undefined);
  await world.apply({ "policies/via.hcl": readRule }, "via");

  const files = { "policies/via.hcl": 'key "a" { policy = "read" }', "config/via.json": defaults("via") };
  expect(await world.apply(files, "via", `-http-addr=${proxy.url}`)).toContain("1 to create, 1 to update");
  await world.apply({}, "via", "-prune -allow-empty");
});

test("the order suits each version of Consul, and the plan leaves a refusal by only some to the write", async () => {
  await using proxy = startTestProxy(world.url);
  const consul = (build?: string): string => {
    const Tags = { role: "consul", dc: "dc1", build };
    const members = build ? [{ Name: "server", Addr: "127.0.0.1", Port: 8301, Status: 1, Tags }] : [];
    proxy.answer = ({ pathname }) => {
      if (pathname === "/v1/namespaces") return new Response("", { status: 404 });
      return pathname === "/v1/agent/members" ? Response.json(members) : undefined;
    };
    return `-prune -http-addr=${proxy.url}`;
  };
  const global = (Config: object): Files => ({
    "config/global.json": { Kind: "proxy-defaults", Name: "global", Config },
  });
  const routed = (local_request_timeout_ms: number): Files => ({
    ...global({ protocol: "http", local_request_timeout_ms }),
    "config/router.json": { Kind: "service-router", Name: "routed" },
  });
  const Listeners = [{ Port: 80, Protocol: "tcp", Services: [{ Name: "routed" }] }];
  const gateway = { "config/gate.json": { Kind: "ingress-gateway", Name: "gate", Listeners } };

  // The gateway has to go first, although 1.16.4 would not notice it.
  await world.apply({ ...global({}), ...gateway }, "routed");
  await world.apply(routed(1), "routed", consul());
  await world.apply(routed(2), "routed", consul());
  await world.apply(routed(3), "routed", consul("1.16.3:e0ab4d29"));
  await world.apply(routed(4), "routed", consul("1.16.4:2f3a1c7b"));
  await world.apply({}, "routed", "-prune -allow-empty");
});

test("an empty file creates a policy without rules, but never empties one", async () => {
  const empty = { "policies/blank.hcl": "" };
  await world.apply(empty, "blank");
  await world.apply({ "policies/blank.hcl": readRule }, "blank");
  expect(await world.sync(empty, "blank")).toEqual({
    exit: 1,
    text: expect.stringContaining("policies/blank.hcl:1: the file is empty"),
  });
});

test.each(["-exclude=binding-rules/", "-kind=config"])("%s leaves binding-rules/ unparsed", async (flag) => {
  const files = { "config/a.json": defaults("beside"), "binding-rules/k8s.json": { AuthMethod: "k8s" } };
  expect(await world.apply(files, "beside", `-prune -dry-run ${flag}`)).toContain("1 to create");
});

test("the order suits a Consul leader among Proconsul servers, and refuses only what both refuse", async () => {
  await using proxy = startTestProxy(world.url);
  const Tags = { role: "consul", dc: "dc1", build: "1.16.4:2f3a1c7b" };
  const members = [
    ...(await world.call<object[]>("GET agent/members")),
    { Name: "consul", Addr: "127.0.0.1", Port: 8301, Status: 1, Tags },
  ];
  const files = (local_request_timeout_ms: number): Files => ({
    "config/global.json": {
      Kind: "proxy-defaults",
      Name: "global",
      Config: { protocol: "http", local_request_timeout_ms },
    },
    "config/router.json": { Kind: "service-router", Name: "mixed" },
  });
  proxy.answer = ({ pathname }) => (pathname === "/v1/agent/members" ? Response.json(members) : undefined);
  const flags = `-http-addr=${proxy.url}`;
  await world.apply(files(1), "mixed", flags);
  await world.apply(files(2), "mixed", flags);

  const own = { Kind: "service-defaults", Name: "mixed", Protocol: "http" };
  await world.apply({ ...files(3), "config/own.json": own }, "mixed", flags);
  const indexOf = async (path: string): Promise<number> =>
    (await world.call<{ ModifyIndex: number }>(`GET config/${path}`)).ModifyIndex;
  expect(await indexOf("service-defaults/mixed")).toBeLessThan(await indexOf("proxy-defaults/global"));
  await world.apply({}, "mixed", "-prune -allow-empty");
});

test("a plan is checked against all kinds and namespaces, or warns that it is not", async () => {
  await world.call("PUT namespace", { Name: "team" });
  await world.call("PUT config?ns=team", { Kind: "service-resolver", Name: "db", Subsets: { v1: {} } });
  const files = (ServiceSubset: string): Files => ({
    "config/r.json": {
      Kind: "service-resolver",
      Name: "old-db",
      Redirect: { Service: "db", Namespace: "team", ServiceSubset },
    },
  });
  await world.apply(files("v1"), "far", "-dry-run -kind=service-resolver");
  expect((await world.sync(files("v2"), "far", "-dry-run")).text).toContain(
    'does not have a subset named "v2"',
  );

  await world.call("PUT config", defaults("unseen"));
  const { SecretID } = await world.tokenWith(
    "only-l7",
    'service "l7" { policy = "read" intentions = "write" }',
  );
  const Permissions = [{ Action: "allow", HTTP: { PathPrefix: "/" } }];
  const layer7 = { "config/i.json": intentions("l7", { Name: "web", Permissions }) };
  expect((await world.sync(layer7, "l7", "-dry-run -kind=intentions")).text).toContain(
    "incompatible with L7",
  );
  expect(await world.apply(layer7, "l7", `-dry-run -kind=intentions -token=${SecretID}`)).toContain(
    "the plan is unchecked",
  );

  // Servers do not report other namespaces as filtered to a tenant.
  await world.call("PUT config", { Kind: "service-resolver", Name: "shared", Subsets: { v1: {} } });
  await world.call("PUT acl/policy?ns=team", {
    Name: "reader",
    Rules: 'service_prefix "" { policy = "read" }',
  });
  const tenant = await world.call<Token>("PUT acl/token?ns=team", { Policies: [{ Name: "reader" }] });
  const Redirect = { Service: "shared", Namespace: "default", ServiceSubset: "v1" };
  const outward = { "config/r.json": { Kind: "service-resolver", Name: "out", Redirect } };
  expect(
    await world.apply(outward, "team", `-dry-run -kind=service-resolver -token=${tenant.SecretID}`),
  ).toMatch(/may be refused:\n.* out .*"v1".*the token sees no entries of the namespace default/u);

  const Splits = [{ Weight: 100, ServiceSubset: "v2" }];
  const inward = { "config/s.json": { Kind: "service-splitter", Name: "db", Splits } };
  expect(
    await world.sync(inward, "team", `-dry-run -kind=service-splitter -token=${tenant.SecretID}`),
  ).toEqual({
    exit: 1,
    text: expect.stringContaining("Servers refuse these"),
  });
});

test("an unknown JWT provider fails the plan only if the token sees one", async () => {
  const provider = (Issuer: string): Files => ({
    "config/p.json": {
      Kind: "jwt-provider",
      Name: "sso",
      Issuer,
      JSONWebKeySet: { Remote: { URI: "https://sso.test/" } },
    },
  });
  const requiring = (Name: string, source = "web"): Files => ({
    "config/i.json": {
      ...intentions("signed", { Name: source, Action: "allow" }),
      JWT: { Providers: [{ Name }] },
    },
  });
  expect(await world.apply(requiring("soo"), "jwt", "-dry-run")).toContain("the token sees no JWT providers");
  expect((await world.sync({ ...provider("a"), ...requiring("soo") }, "jwt", "-dry-run")).exit).toBe(1);
  expect(await world.apply({ ...provider("a"), ...requiring("sso") }, "jwt")).not.toContain("Warning");
  expect((await world.sync(requiring("soo"), "jwt", "-dry-run")).exit).toBe(1);

  // The halves of a commit that changes both apply one after the other.
  const both = { ...provider("b"), ...requiring("sso", "api") };
  expect(await world.sync(both, "jwt")).toEqual({
    exit: 1,
    text: expect.stringMatching(
      /Nothing was written:\n.*jwt-provider sso .* signed .*\n.*-kind=jwt-provider/u,
    ),
  });
  for (const flag of ["-kind=intentions", ""])
    expect(await world.apply(both, "jwt", flag)).toContain("1 to update");
  await world.apply({}, "jwt", "-prune -allow-empty");
});

test("roles that each need the other's denial fail in the plan, and apply after the advised commit", async () => {
  const rules = (granted: string, denied: string): string =>
    `key_prefix "${granted}/" { policy = "read" }\nkey "${denied}/x" { policy = "deny" }`;
  const role = (...names: readonly string[]): object => ({
    Description: "a",
    Policies: names.map((Name) => ({ Name })),
  });
  const policies = { "policies/pa.hcl": rules("a", "b"), "policies/pb.hcl": rules("b", "a") };
  await world.apply({ ...policies, "roles/ra.json": role(), "roles/rb.json": role() }, "knot");
  await world.call("PUT acl/token", { Roles: [{ Name: "ra" }, { Name: "rb" }] });

  const linked = { ...policies, "roles/ra.json": role("pa"), "roles/rb.json": role("pb") };
  expect(await world.sync(linked, "knot", "-dry-run")).toEqual({
    exit: 1,
    text: expect.stringMatching(
      /acl-role ra \(roles\/ra.json\): it would give the token \S+ key:read on "a\/x"[^]*First merge/u,
    ),
  });
  await world.apply({ ...linked, "policies/pa.hcl": 'key "b/x" { policy = "deny" }' }, "knot");
  await world.apply(linked, "knot");
});
