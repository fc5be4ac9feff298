import { expect, spyOn, test } from "bun:test";
import { generateKeyPairSync, sign } from "node:crypto";
import { renderGrant, type Grant } from "../../domain/acl-grants.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { namespaceCommand } from "../../fsm/namespaces/namespace-command.ts";
import { propose } from "../../fsm/propose.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { loginEndpoints } from "../../server/acl/login.ts";
import { AclWorld, besideConsulServer, rootSecret } from "../../server/acl/testing/kit.ts";
import type { RootContext } from "../../server/context.ts";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { Server } from "../../server/server.ts";
import { aclLogBytesMax, aclLogs, tokenChanges } from "../../state/activity/acl-log.ts";
import { StateStore } from "../../state/store/store.ts";
import { Namespace } from "../../wire/namespaces/structs.ts";
import { streamRead } from "../../wire/rpc/stream-methods.ts";
import { AclPolicy, AclToken } from "../../wire/structs/acl.ts";
import type { ActivityEvent } from "../../wire/structs/activity/reads.ts";
import { AclChange } from "../../wire/structs/activity/records.ts";
import { StreamRequest } from "../../wire/structs/stream.ts";
import { clientOf, type Send } from "../testing/in-process.ts";
import { completeCommand, PausedCommand } from "../../ports/consensus.ts";
import { aclAuthMethods, aclBindingRules, aclPolicies, aclTokens } from "../../state/acl/tables.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { Encoded } from "../../wire/schema/encoded.ts";

const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const pem = publicKey.export({ type: "spki", format: "pem" }).toString();
const managing = { Policies: [{ Name: "global-management" }] };
const readsApp = 'key_prefix "app/" { policy = "read" }';
const writesApp = 'key_prefix "app/" { policy = "write" }';

type Row = Record<"ID" | "AccessorID" | "SecretID", string>;
type Event = Partial<ActivityEvent>;

class World extends AclWorld {
  readonly rpc = new Server(this.context, [
    ...serverEndpoints(),
    ...loginEndpoints(() => Promise.reject(new Error("no provider"))),
  ]);
  readonly send: Send = clientOf(this.rpc);

  static async start(more: Partial<RootContext> = {}): Promise<World> {
    const world = new World(more);
    await world.maintenance.start();
    return world;
  }

  async ok<T = Row>(line: string, body: unknown = "", token = rootSecret): Promise<T> {
    const { status, text } = await this.send(line, body, token);
    expect(status, `${line}: ${text}`).toBe(200);
    return JSON.parse(text || "null") as T;
  }

  /** Oldest first. */
  async events(query = "kind=acl", token = rootSecret): Promise<Event[]> {
    return (await this.ok<Event[]>(`GET activity?${query}`, "", token)).reverse();
  }

  async tokenWith(Rules: string): Promise<string> {
    const { ID } = await this.ok("PUT acl/policy", { Name: `p${this.store.changes.lastIndex}`, Rules });
    return (await this.ok("PUT acl/token", { Policies: [{ ID }] })).SecretID;
  }

  async addMethod(Name: string, more: object = {}): Promise<void> {
    const Config = { JWTValidationPubKeys: [pem], BoundIssuer: "marker-issuer" };
    await this.ok("PUT acl/auth-method", { Name, Type: "jwt", Config, ...more });
    await this.ok("PUT acl/binding-rule", { AuthMethod: Name, BindType: "service", BindName: "web" });
  }

  logIn(AuthMethod: string, sub?: string): Promise<Row> {
    const parts = [{ alg: "ES256" }, { iss: "marker-issuer", iat: 1_699_999_999, sub }];
    const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
    const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
    const BearerToken = `${text}.${signature.toString("base64url")}`;
    return this.ok("POST acl/login", { AuthMethod, BearerToken, Meta: { pod: "marker-meta" } }, "");
  }
}

function snapshotOf(store: StateStore): Buffer {
  return Buffer.concat(Array.from(stateMachine(store).snapshot(), (chunk) => chunk.slice()));
}

function lineOf({ ACLKind, Name, Operation, Author, Cause, Fields, Before, After }: Event): string {
  const list = (grants: readonly Grant[] | null | undefined): string =>
    (grants ?? []).map(renderGrant).join("; ");
  const head = [ACLKind, Name, Operation, Cause, Author && `by ${Author}`, ...(Fields ?? [])];
  return `${head.filter(Boolean).join(" ")}: [${list(Before)}] [${list(After)}]`;
}

test("each change has its author, and the grants before and after", async () => {
  const world = await World.start();
  const alice = (await world.ok("PUT acl/token", { Name: "alice", ...managing })).SecretID;
  const as = (line: string, body: unknown = ""): Promise<Row> => world.ok(line, body, alice);
  const { ID } = await as("PUT acl/policy", { Name: "app", Rules: `${readsApp} mesh = "read"` });
  const role = await as("PUT acl/role", { Name: "ops", Policies: [{ ID }] });
  const { AccessorID } = await as("PUT acl/token", { Description: "deploys", Policies: [{ ID }] });
  const widened = { Name: "app", Rules: `${writesApp} mesh = "read"`, Datacenters: ["dc1"] };
  for (const Name of ["app", "app", "shop"]) await as(`PUT acl/policy/${ID}`, { ...widened, Name });
  const NodeIdentities = [{ NodeName: "n", Datacenter: "dc1" }];
  await as(`PUT acl/token/${AccessorID}`, { Description: "deploys", Policies: [{ ID }], NodeIdentities });
  for (const path of [`token/${AccessorID}`, `role/${role.ID}`, `policy/${ID}`]) {
    await as(`DELETE acl/${path}`);
  }

  expect((await world.events()).slice(2).map(lineOf)).toEqual([
    `policy app create by alice: [] [${readsApp}; mesh = "read"]`,
    "role ops create by alice: [] [policy app]",
    "token deploys create by alice: [] [policy app]",
    `policy app update by alice Datacenters Rules: [mesh = "read"; ${readsApp}] [mesh = "read"; datacenter dc1; ${writesApp}]`,
    "policy shop update by alice Name: [datacenter dc1; name app] [datacenter dc1; name shop]",
    "token deploys update by alice NodeIdentities: [policy shop] [policy shop; node n in dc1]",
    "token deploys delete by alice: [policy shop; node n in dc1] []",
    "role ops delete by alice: [policy shop] []",
    `policy shop delete by alice: [datacenter dc1; ${writesApp}; mesh = "read"] []`,
  ]);
  expect(await world.events(`search=${AccessorID}`)).toHaveLength(3);
  expect(await world.events("kind=acl&search=token+shop")).toHaveLength(2);
});

test("links to deleted objects do not count as removed", async () => {
  const world = await World.start();
  const Policies = [{ ID: (await world.ok("PUT acl/policy", { Name: "p1" })).ID }];
  const Roles = [{ ID: (await world.ok("PUT acl/role", { Name: "r1" })).ID }];
  const role = await world.ok("PUT acl/role", { Name: "r2", Policies });
  const edited = await world.ok("PUT acl/token", { Name: "edited", Policies, Roles });
  const deleted = await world.ok("PUT acl/token", { Name: "deleted", Policies, Roles });
  await world.ok(`DELETE acl/policy/${Policies[0]?.ID}`);
  await world.ok(`DELETE acl/role/${Roles[0]?.ID}`);

  await world.ok(`PUT acl/role/${role.ID}`, { Name: "r2", Description: "new" });
  await world.ok(`PUT acl/token/${edited.AccessorID}`, { Name: "edited", Description: "new" });
  await world.ok(`DELETE acl/token/${deleted.AccessorID}`);
  expect((await world.events()).slice(-3).map((event) => lineOf({ ...event, Author: "" }))).toEqual([
    "role r2 update Description: [] []",
    "token edited update Description: [] []",
    "token deleted delete: [] []",
  ]);
});

test("a refused batch leaves no entry, nor does a write beside an older peer", async () => {
  const [world, mixed] = [await World.start(), await World.start({ pool: besideConsulServer })];
  const before = await world.events();
  const Tokens = [AclToken.make({ AccessorID: "a", SecretID: "s" }), AclToken.make({ AccessorID: "b" })];
  const Stamp = { Time: 1, AccessorID: "", Cause: "" };
  expect(await proposeAcl(world.context.consensus, aclWrites.setTokens, { Tokens, Stamp })).toBeDefined();
  await mixed.ok("PUT acl/policy", { Name: "app", Rules: readsApp });
  expect([await world.events(), await mixed.events()]).toEqual([before, []]);
});

test("neither a time out of range nor an undecodable row fails its command", async () => {
  const world = await World.start();
  const { consensus } = world.context;
  const Stamp = { Time: 1, AccessorID: "", Cause: "" };
  const Tokens = [AclToken.make({ AccessorID: "a", SecretID: "s", ExpirationTime: 2n ** 80n })];
  await proposeAcl(consensus, aclWrites.setTokens, { Tokens, Stamp });
  expect((await world.events()).at(-1)?.After).toMatchObject([{ Value: "9999-12-31T23:59:59Z" }]);

  const row = new Encoded(AclPolicy, encodeMsgpack(AclPolicy, AclPolicy.make({ ID: "p", Name: "p" })));
  aclPolicies.table.put(world.store, 1, row.with({}, { Datacenters: Uint8Array.of(1) }));
  await proposeAcl(consensus, aclWrites.deletePolicies, { PolicyIDs: ["p"], Stamp });
  expect(aclPolicies.table.has(world.store, "p")).toBe(false);
});

test("long rules keep what changed, and concurrent updates claim no wrong earlier rules", async () => {
  const world = await World.start();
  const many = Array.from({ length: 600 }, (_, at) => `key "k${at}" { policy = "read" } # x`).join("\n");
  const { ID } = await world.ok("PUT acl/policy", {
    Name: "app",
    Rules: `${many}\n${many.replaceAll('"k', '"l')}`,
  });
  await world.ok(`PUT acl/policy/${ID}`, {
    Name: "app",
    Rules: `${many}\n${many.replaceAll('"k', '"l')}\n${writesApp}`,
  });
  const widening = (await world.events()).at(-1);
  expect([widening?.IsCut, widening?.After?.at(-1)?.Value]).toEqual([true, writesApp]);
  expect(widening?.After?.reduce((sum, { Value }) => sum + Value.length, 0)).toBeLessThanOrEqual(32 * 1024);

  const rule = (Value: string): Grant[] => [{ Kind: "rule", Value, ID: "" }];
  await proposeAcl(world.context.consensus, aclWrites.setPolicies, {
    Policies: [{ ...(await world.policy({ Name: "other" })), Rules: readsApp }],
    Stamp: { Time: 1, AccessorID: "", Cause: "" },
    RuleChanges: {
      ModifyIndex: 1,
      Added: rule("new"),
      Removed: rule("old"),
      Kept: rule("same"),
      IsCut: false,
    },
  });
  const raced = (await world.events()).at(-1) ?? {};
  expect([lineOf(raced), raced.IsCut]).toEqual(["policy other update Rules: [] [new; same]", true]);
});

test("no secret, value of Config, comment or description outlasts its object", async () => {
  const world = await World.start();
  await world.addMethod("sso", { Description: "marker-method" });
  const Config = { JWTValidationPubKeys: [pem], BoundIssuer: "marker-issuer", BoundAudiences: [] };
  await world.ok("PUT acl/auth-method/sso", { Type: "jwt", Config });
  const login = await world.logIn("sso");
  const Rules = `# marker-comment\n${readsApp} /* marker-block */ unknown = "marker-word"`;
  const { ID } = await world.ok("PUT acl/policy", { Name: "app", Description: "marker-policy", Rules });
  const named = await world.ok("PUT acl/token", {
    Name: "bob",
    Description: "marker-token",
    Policies: [{ ID }],
  });
  const unnamed = await world.ok("PUT acl/token", { Description: "marker-former" });
  await world.ok(`PUT acl/token/${unnamed.AccessorID}`, { Description: "label" });
  const secrets = [login, named, unnamed].map(({ SecretID }) => SecretID);
  const leaks = (text: string): unknown[] => [
    ...(text.match(/marker-[a-z]+|PUBLIC KEY/gu) ?? []),
    ...secrets.filter((secret) => text.includes(secret)),
  ];
  expect(new Set(leaks(snapshotOf(world.store).toString("latin1"))).size).toBe(11);

  for (const path of [
    "auth-method/sso",
    `policy/${ID}`,
    `token/${named.AccessorID}`,
    `token/${unnamed.AccessorID}`,
  ]) {
    await world.ok(`DELETE acl/${path}`);
  }
  const events = await world.events();
  expect(leaks(snapshotOf(world.store).toString("latin1") + JSON.stringify(events))).toEqual([]);
  expect(events.find(({ Operation }) => Operation === "update")?.Fields).toEqual(["Config", "Description"]);
  expect(events.at(-1)?.Name).toBe("label");
});

test("only acl:read sees the changes in lists, counts, indexes and streams", async () => {
  const world = await World.start();
  const all =
    'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" } key_prefix "" { policy = "read" }';
  const [other, auditor] = [await world.tokenWith(all), await world.tokenWith('acl = "read"')];
  const view = (token: string): Promise<unknown> =>
    Promise.all(
      ["activity", "activity?kind=acl", "activity?search=app", "activity/counts"].map(async (path) => {
        const { text, headers } = await world.send(`GET ${path}`, "", token);
        return [text, headers["X-Consul-Index"], headers["X-Proconsul-Total-Count"]];
      }),
    );
  const stream = (Token: string, more: Partial<StreamRequest> = {}) =>
    world.rpc.call(streamRead, StreamRequest.make({ Topics: [utf8ByteString("activity")], Token, ...more }));
  const [before, seen] = [await view(other), await view(auditor)];
  const { Index: MinQueryIndex, Events } = await stream(auditor);
  const woken: string[] = [];
  void stream(other, { Resume: true, MinQueryIndex }).then(() => woken.push("other"));
  const waiting = stream(auditor, { Resume: true, MinQueryIndex });
  const blocked = world.send(`GET activity?kind=acl&index=${MinQueryIndex}`, "", auditor);
  await settled();

  await world.ok("PUT acl/token", { Name: "app" });
  expect([(await waiting).Events?.[0]?.Data, (await blocked).text]).toEqual([
    expect.stringContaining('"Name":"app"'),
    expect.stringContaining('"Name":"app"'),
  ]);
  expect([await view(other), woken, Events?.length]).toEqual([before, [], 5]);
  expect(await view(auditor)).not.toEqual(seen);
  const resumed = await stream(other, { Resume: true, MinQueryIndex, MaxQueryTime: 1 });
  expect([(await stream(other)).Events, resumed.Events]).toEqual([[], []]);
});

test("a namespace has its own changes, and its administrator sees no others", async () => {
  const world = await World.start();
  await world.ok("PUT namespace", { Name: "team" });
  const { lastIndex } = world.store.changes;
  const Policies = [{ Name: "namespace-management" }];
  const admin = await world.ok("PUT acl/token?ns=team", { Name: "admin", Policies });
  await world.ok("PUT acl/token?ns=team", { Name: "brief", ExpirationTTL: "1m" }, admin.SecretID);
  await world.clock.pass(61_000);

  const events = await world.events("kind=acl&ns=team", admin.SecretID);
  expect(events.map(({ Name, Operation, Cause, Author }) => [Name, Cause ?? Operation, Author])).toEqual([
    ["admin", "create", undefined],
    ["brief", "create", "admin"],
    ["brief", "expired", undefined],
  ]);
  expect(await world.events("kind=acl&ns=default", admin.SecretID)).toEqual([]);
  expect(await world.events()).toHaveLength(1);
  expect(world.store.commitsSince(lastIndex)).toEqual([]);
});

test("a deleted token's name stays beside its own changes, also if its accessor ID is reused", async () => {
  const world = await World.start();
  const reader = await world.tokenWith(readsApp);
  const AccessorID = "cccccccc-0000-4000-8000-000000000000";
  for (const label of [{ Name: "alice" }, { Description: "bob" }, { Name: "carol" }]) {
    await world.send(`DELETE acl/token/${AccessorID}`, "", rootSecret);
    const { SecretID } = await world.ok("PUT acl/token", { AccessorID, ...label, ...managing });
    await world.ok("PUT kv/app/pool", JSON.stringify(label), SecretID);
  }

  const authors = (rows: readonly Event[]): unknown => rows.map(({ Author }) => Author);
  expect(authors(await world.events("kind=key"))).toEqual(["alice", "bob", "carol"]);
  expect(authors(await world.events("kind=key", reader))).toEqual(["alice", undefined, "carol"]);
  expect(authors(await world.ok<Event[]>("GET kv/app/pool?versions"))).toEqual(["carol", "bob", "alice"]);
});

test("a login has one entry, whether it logs out or expires, and names its changes afterwards", async () => {
  const world = await World.start();
  await world.addMethod("sso", { MaxTokenTTL: "1m", TokenNameFormat: "${auth_method_name}-user" });
  const { SecretID } = await world.logIn("sso");
  await world.logIn("sso");
  await world.ok("PUT catalog/register", { Node: "n", Address: "10.0.0.1" });
  await world.ok(
    "PUT catalog/register",
    { Node: "n", SkipNodeUpdate: true, Service: { Service: "web" } },
    SecretID,
  );
  await world.ok("POST acl/logout", "", SecretID);
  await world.clock.pass(61_000);

  const login =
    "token sso-user login: [] [service web; locality local; auth-method sso; expires 2023-11-14T22:14:21Z]";
  expect((await world.events("search=sso-user+token")).map(lineOf)).toEqual([login, login]);
  expect(await world.ok<unknown[]>("GET acl/tokens?authmethod=sso")).toEqual([]);
  expect(await world.events("kind=service")).toMatchObject([{ Author: "sso-user" }]);
});

test("the subject is the author of a login and of its changes, but only for acl:read", async () => {
  const world = await World.start();
  const reader = await world.tokenWith(readsApp);
  await world.addMethod("sso");
  await world.ok("PUT acl/role", { Name: "admin", ...managing });
  await world.ok("PUT acl/binding-rule", { AuthMethod: "sso", BindType: "role", BindName: "admin" });
  const logins = [];
  for (const sub of ["ann", "bob", "eve", undefined]) {
    logins.push(await world.logIn("sso", sub));
    await world.ok("PUT kv/app/pool", `${sub}`, logins.at(-1)?.SecretID);
  }
  await world.ok("POST acl/logout", "", logins[1]?.SecretID);
  await world.ok(`DELETE acl/token/${logins[2]?.AccessorID}`);
  const reused = await world.ok("PUT acl/token", { ...managing, AccessorID: logins[2]?.AccessorID });
  await world.ok("PUT kv/app/pool", "reused", reused.SecretID);

  const authors = async (query: string, token?: string): Promise<unknown> =>
    (await world.events(query, token)).map(({ Author }) => Author);
  expect(await authors("kind=key")).toEqual([
    "ann via sso",
    "bob via sso",
    "eve via sso",
    expect.stringContaining("token created via login"),
    undefined,
  ]);
  const [login, ...later] = await world.events("search=ann");
  expect([login?.Operation, login?.Author, login?.AccessorID, later.length]).toEqual([
    "login",
    "ann",
    undefined,
    1,
  ]);
  expect(await authors("search=ann", reader)).toEqual([]);
  for (const path of ["activity", "kv/app/pool?versions"]) {
    expect((await world.send(`GET ${path}`, "", reader)).text).not.toMatch(/ann|bob|eve/u);
  }

  await world.logIn("sso", `${"x".repeat(255)}😀 and more`);
  expect((await world.events()).at(-1)?.Author).toBe(`${"x".repeat(255)}\uFFFD…`);
});

test("?hide-logins counts them before the limit, unless a search selects them, and keeps revocations", async () => {
  const world = await World.start();
  await world.addMethod("sso");
  await world.ok(`DELETE acl/token/${(await world.logIn("sso", "ann")).AccessorID}`);
  await world.logIn("sso", "bob");
  const read = async (query: string, token = rootSecret): Promise<unknown> => {
    const { text, headers } = await world.send(`GET activity?limit=1&${query}`, "", token);
    return [(JSON.parse(text) as Event[])[0]?.Operation, headers["X-Proconsul-Hidden-Logins"]];
  };

  expect(await read("")).toEqual(["login", undefined]);
  expect(await read("hide-logins")).toEqual(["delete", "2"]);
  expect(await read("hide-logins&search=-bob")).toEqual(["delete", "1"]);
  expect(await read("hide-logins&search=bob")).toEqual(["login", undefined]);
  expect((await world.send("GET activity/counts?hide-logins", "", rootSecret)).text).not.toContain("login");
  expect(await read("hide-logins", await world.tokenWith(readsApp))).toEqual([undefined, undefined]);
});

test("a namespace lists the changes of its defaults, and its tokens' events include them", async () => {
  const world = await World.start();
  const alice = (await world.ok("PUT acl/token", { Name: "alice", ...managing })).SecretID;
  const auditor = await world.tokenWith('acl = "read"');
  await world.ok("PUT acl/role", { Name: "ops" });
  const RoleDefaults = [{ Name: "ops" }];
  const write = (more: object): Promise<Row> =>
    world.ok("PUT namespace/team", { Name: "team", ...more }, alice);
  const before = await world.events();

  await world.ok("PUT namespace", { Name: "team", ACLs: { RoleDefaults } }, alice);
  const { AccessorID } = await world.ok("PUT acl/token?ns=team", { Name: "plain" }, alice);
  await write({ Description: "no event", ACLs: { RoleDefaults } });
  await write({ ACLs: { PolicyDefaults: managing.Policies } });
  await world.ok(`DELETE acl/token/${AccessorID}?ns=team`, "", alice);
  await write({});

  expect((await world.events("kind=acl&ns=team")).map(lineOf)).toEqual([
    "namespace team create by alice: [] [default-role ops]",
    "token plain create by alice: [] [default-role ops]",
    "namespace team update by alice: [default-role ops] [default-policy global-management]",
    "token plain delete by alice: [default-policy global-management] []",
    "namespace team update by alice: [default-policy global-management] []",
  ]);
  expect([await world.events(), await world.events("kind=acl&ns=team", auditor)]).toEqual([before, []]);

  await world.ok("PUT namespace/default", { Name: "default", ACLs: { RoleDefaults } }, alice);
  expect(lineOf((await world.events()).at(-1) ?? {})).toBe(
    "namespace default update by alice: [] [default-role ops]",
  );
});

test("a command of an earlier leader records no defaults, and no entry stores the flag", async () => {
  const world = await World.start();
  await world.ok("PUT namespace/default", { Name: "default", ACLs: { PolicyDefaults: managing.Policies } });
  const Stamp = { Time: 1, AccessorID: "", Cause: "" };
  const record = async (id: string, Inherits?: true): Promise<unknown> => {
    const Tokens = [AclToken.make({ AccessorID: id, SecretID: `s${id}` })];
    await proposeAcl(world.context.consensus, aclWrites.setTokens, { Tokens, Stamp: { ...Stamp, Inherits } });
    const { last } = tokenChanges.read(world.store);
    return [last?.Stamp, last?.Added?.length];
  };
  expect([await record("a"), await record("b", true)]).toEqual([
    [Stamp, 0],
    [Stamp, 1],
  ]);

  const before = await world.events();
  const body = { Op: "upsert", Namespace: Namespace.make({ Name: "default" }), Policy: null };
  await propose(world.context.consensus, namespaceCommand, body);
  expect(await world.events()).toEqual(before);
});

test("logins evict no other object's change, no person's token and no other method's", async () => {
  const world = await World.start();
  await world.tokenWith(readsApp);
  for (const name of ["pods", "sso"]) await world.addMethod(name);
  await world.logIn("sso");
  const before = await world.events("kind=acl&search=-pods");
  await world.logIn("pods");

  const log = tokenChanges.write(world.store);
  const model = log.last ?? AclChange.zero;
  let bytesMax = 0;
  // These fill the log three times. Further rounds would repeat the last one.
  for (let at = 0; at < 8000; at += 1) {
    log.append({ ...model, ID: String(at) });
    if (at % 1000 === 0) expect(log.tokenAt(String(at), model.Index)).toBe(log.last);
    bytesMax = Math.max(bytesMax, log.bytes);
  }
  expect(await world.events("kind=acl&search=-pods")).toEqual(before);
  expect([bytesMax <= aclLogBytesMax, log.last?.ID, log.tokenAt("0", model.Index)]).toEqual([
    true,
    "7999",
    undefined,
  ]);
});

test("huge changes evict no small one", async () => {
  const world = await World.start();
  await world.ok("PUT acl/policy", { Name: "small", Rules: readsApp });
  const Datacenters = Array.from({ length: 45_000 }, () => "");
  for (let at = 0; at < 40; at += 1) {
    const { SecretID } = await world.ok("PUT acl/token", managing);
    await world.ok(
      "PUT acl/policy",
      { Name: `big${100 + at}`, Datacenters: Datacenters.slice(at && 43_000) },
      SecretID,
    );
  }
  expect(await world.events("kind=acl&search=big100")).toEqual([]);
  expect(await world.events("kind=acl&search=small")).toHaveLength(1);
  expect(await world.events("kind=acl&search=big139")).toMatchObject([{ IsCut: true }]);
});

test("the writes of logins count toward their auth method", async () => {
  const world = await World.start();
  await world.addMethod("ci");
  await world.ok("PUT acl/role", { Name: "admin", ...managing });
  await world.ok("PUT acl/binding-rule", { AuthMethod: "ci", BindType: "role", BindName: "admin" });
  for (const Name of ["kept", "kept-too"]) await world.ok("PUT acl/token", { Name, ...managing });
  await world.ok("PUT acl/token", { Name: "job" }, (await world.logIn("ci")).SecretID);

  const log = tokenChanges.write(world.store);
  const model = log.last ?? AclChange.zero;
  for (let at = 0; at < 8000; at += 1) {
    log.append({ ...model, Stamp: { ...model.Stamp, AccessorID: String(at) } });
  }
  expect(await world.events("kind=acl&search=kept")).toHaveLength(2);
});

test("a tenant that reuses the accessor ID of a login keeps its own name", async () => {
  const world = await World.start();
  await world.addMethod("sso");
  const { AccessorID, SecretID } = await world.logIn("sso");
  await world.ok("POST acl/logout", "", SecretID);
  await world.ok("PUT namespace", { Name: "team" });
  const Policies = [{ Name: "namespace-management" }];
  const own = await world.ok("PUT acl/token?ns=team", { AccessorID, Name: "teams-own", Policies });
  await world.ok("PUT acl/policy?ns=team", { Name: "wide" }, own.SecretID);
  await world.ok(`DELETE acl/token/${AccessorID}?ns=team`);
  expect(await world.events("kind=acl&ns=team&search=wide")).toMatchObject([{ Author: "teams-own" }]);
});

test("the rules of a block repeat only the start of a long name", async () => {
  const world = await World.start();
  await world.ok("PUT acl/policy", {
    Name: "long",
    Rules: `namespace "${"n".repeat(9000)}" { ${readsApp} }`,
  });
  const [{ After } = {}] = await world.events("kind=acl&search=long");
  expect(After?.map(({ Value }) => Value)).toEqual([`namespace "${"n".repeat(64)}" { ${readsApp} }`]);
});

test("the deletion of an auth method records its rules and tokens, in slices", async () => {
  const world = await World.start();
  await world.addMethod("sso");
  const Tokens = Array.from({ length: 200 }, (_, at) =>
    AclToken.make({ AccessorID: `a${at}`, SecretID: `s${at}`, AuthMethod: "sso", Local: true }),
  );
  await proposeAcl(world.context.consensus, aclWrites.setTokens, { Tokens });
  const copy = new StateStore();
  stateMachine(copy).restore(snapshotOf(world.store));
  const proposals = spyOn(world.context.consensus, "propose");
  await world.ok("DELETE acl/auth-method/sso");

  const deleted = await world.events("search=delete");
  expect(
    Object.entries(Object.groupBy(deleted, lineOf))
      .map(([line, all]) => `${all?.length} ${line}`)
      .sort(),
  ).toEqual([
    "1 auth-method sso delete by Initial Management Token: [type jwt; locality local] []",
    "1 binding-rule sso delete by Initial Management Token: [binding service web] []",
    "200 token sso login delete by Initial Management Token: [locality local; auth-method sso] []",
  ]);

  const machine = stateMachine(copy).pauseEvery(1);
  const command = proposals.mock.calls[0]?.[0] ?? new Uint8Array();
  const lengths = new Set<number>();
  let outcome = machine.apply(world.store.changes.lastIndex, command);
  for (; outcome instanceof PausedCommand; outcome = outcome.resume()) {
    lengths.add(tokenChanges.read(copy).length);
  }
  expect([...lengths, tokenChanges.read(copy).length]).toEqual([1, 201]);
});

test("a restored server has the same logs, and one that ignores the stamps has the same tables", async () => {
  const world = new World();
  const proposals = spyOn(world.context.consensus, "propose");
  await world.maintenance.start();
  await world.addMethod("sso");
  await world.logIn("sso");
  await world.tokenWith(readsApp);
  await world.ok("DELETE acl/auth-method/sso");

  const [restored, older] = [new StateStore(), new StateStore()];
  stateMachine(restored).restore(snapshotOf(world.store));
  const entries = (store: StateStore): string[] =>
    aclLogs
      .flatMap((log) => log.read(store).toArray())
      .map((entry) => AclChange.json(entry).replaceAll("[]", "null"));
  expect([entries(restored), entries(restored).length]).toEqual([entries(world.store), 9]);

  const machine = stateMachine(older);
  for (const [at, [command]] of proposals.mock.calls.entries()) {
    const unknownField = Buffer.from(
      Buffer.from(command).toString("latin1").replace("Stamp", "Stamq"),
      "latin1",
    );
    completeCommand(machine.apply(at + 1, unknownField));
  }
  const rows = (store: StateStore): unknown =>
    [aclTokens, aclPolicies, aclBindingRules, aclAuthMethods].map((table) => [
      table.all(store),
      table.index(store),
    ]);
  expect([entries(older), rows(older)]).toEqual([[], rows(world.store)]);
});
