import { describe, expect, mock, test } from "bun:test";
import { removeUsedReset } from "./bootstrap.ts";
import { aclTokens } from "../../state/acl/tables.ts";
import { must } from "../../lib/assert.ts";
import { NoLeaderError } from "../../ports/consensus.ts";
import { LocalAccess } from "./local-access.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import * as methods from "../../wire/rpc/acl-methods.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { exactOfMs } from "../../wire/schema/time.ts";
import { AclRole } from "../../wire/structs/acl.ts";
import * as requests from "../../wire/structs/acl-requests.ts";
import { AclWorld, rootSecret } from "./testing/kit.ts";

const second = 1e9;
const reader = { Name: "reader", Rules: 'acl = "read"' };

describe("tokens", () => {
  test("have their secrets redacted for callers with only acl:read", async () => {
    const world = await AclWorld.open();
    await world.policy(reader);
    const { SecretID: secret, AccessorID } = await world.token({ Policies: [{ ID: "", Name: "reader" }] });
    const { Token, Redacted } = await world.read(AccessorID, secret);
    expect([Token?.SecretID, Redacted]).toEqual(["<hidden>", true]);
    const all = { Datacenter: "dc1", IncludeLocal: true, IncludeGlobal: true, Token: secret };
    const list = await world.server.call(methods.aclTokenList, requests.AclTokenListRequest.make(all));
    expect(list.Tokens?.length).toBe(3);
    expect(new Set(list.Tokens?.map((one) => one?.SecretID))).toEqual(new Set(["<hidden>"]));
  });

  test("show current policy names and omit deleted policies", async () => {
    const world = await AclWorld.open();
    const { ID } = await world.policy(reader);
    const { AccessorID } = await world.token({ Policies: [{ ID, Name: "" }] });
    await world.policy({ ...reader, ID, Name: "renamed" });
    expect((await world.read(AccessorID)).Token?.Policies).toEqual([{ ID, Name: "renamed" }]);
    await world.server.call(methods.aclPolicyDelete, { PolicyID: ID, Datacenter: "dc1", Token: rootSecret });
    expect((await world.read(AccessorID)).Token?.Policies).toEqual([]);
  });

  test("cannot be used or read after they expire", async () => {
    const world = await AclWorld.open();
    const { AccessorID, SecretID } = await world.token({ ExpirationTTL: 90 * second });
    world.maintenance.stop();
    world.clock.advance(90_001);
    expect(await rejection(world.read(AccessorID))).toThrow("token has expired: ACL not found");
    expect(await rejection(world.read(AccessorID, SecretID))).toThrow("ACL not found");
    expect(await rejection(world.token({ AccessorID }))).toThrow(`Cannot find token "${AccessorID}"`);
  });

  test("keep their expiration time at nanosecond precision", async () => {
    const world = await AclWorld.open();
    const ExpirationTime = exactOfMs(world.clock.wallMs() + 90_000) + 123_456n;
    const { AccessorID } = await world.token({ ExpirationTime });
    const { Token } = await world.read(AccessorID);
    expect(Token?.ExpirationTime).toBe(ExpirationTime);
    await world.token({ AccessorID, ExpirationTime });
    expect(await rejection(world.token({ AccessorID, ExpirationTime: ExpirationTime + 1n }))).toThrow(
      `Cannot change expiration time of ${AccessorID}`,
    );
  });

  test.each([
    [{ AccessorID: "x" }, "Invalid Token: AccessorID - not a valid UUID"],
    [{ SecretID: rootSecret }, "Invalid Token: SecretID is already in use"],
    [{ ExpirationTTL: 59 * second }, "cannot be less than 1m0s in the future (was 59s)"],
    [{ ExpirationTTL: -second }, "Token Expiration TTL '-1s' should be > 0"],
    [{ AuthMethod: "m" }, "AuthMethod field is disallowed outside of login"],
    [{ Roles: [{ ID: "", Name: "r" }] }, 'No such ACL role with name "r"'],
    [{ NodeIdentities: [{ NodeName: "n", Datacenter: "" }] }, "missing the datacenter field on this token"],
  ])("are refused: %j", async (given, text) => {
    const world = await AclWorld.open();
    expect(await rejection(world.token(given, { isNew: true }))).toThrow(text);
  });

  test("merge the datacenters of duplicate service identities", async () => {
    const world = await AclWorld.open();
    const service = (...Datacenters: readonly string[]): object => ({ ServiceName: "web", Datacenters });
    const ServiceIdentities = [service("dc2"), service("dc1", "dc2")] as never;
    expect((await world.token({ ServiceIdentities })).ServiceIdentities).toEqual([
      { ServiceName: "web", Datacenters: ["dc1", "dc2"] },
    ]);
  });

  test("may not delete themselves", async () => {
    const world = await AclWorld.open();
    const { AccessorID } = await world.token({});
    const remove = (TokenID: string): Promise<string> =>
      world.server.call(methods.aclTokenDelete, { TokenID, Datacenter: "dc1", Token: rootSecret });
    expect(await remove(AccessorID)).toBe(AccessorID);
    const self = requests.AclTokenGetRequest.make({
      TokenID: rootSecret,
      TokenIDType: "secret",
      Datacenter: "dc1",
    });
    const { Token } = await world.server.call(methods.aclTokenRead, self);
    const refused = "Deletion of the request's authorization token is not permitted";
    expect(await rejection(remove(Token?.AccessorID ?? ""))).toThrow(refused);
  });
});

test("a token can resolve only its own policies and roles", async () => {
  const world = await AclWorld.open();
  const { ID: local } = await world.policy(reader);
  const { ID: other } = await world.policy({ Name: "other" });
  const Role = AclRole.make({ Name: "r", Policies: [{ ID: local, Name: "" }] });
  const role = await world.server.call(methods.aclRoleSet, { Role, Datacenter: "dc1", Token: rootSecret });
  const { SecretID: Token } = await world.token({ Roles: [{ ID: role.ID, Name: "" }] });
  const resolve = (...PolicyIDs: readonly string[]): Promise<unknown> => {
    const request = requests.AclPolicyBatchGetRequest.make({ PolicyIDs, Datacenter: "dc1", Token });
    return world.server.call(methods.aclPolicyResolve, request).then(({ Policies }) => Policies);
  };
  expect(await resolve(local)).toEqual([expect.objectContaining({ ID: local, Name: "reader" })]);
  expect(await rejection(resolve(local, other))).toThrow("Permission denied");
});

test("a second bootstrap requires the reset index in a file", async () => {
  let text: string | undefined;
  const bootstrapReset = {
    read: async () => text,
    remove: async () => void (text = undefined),
  };
  const world = await AclWorld.open({ bootstrapReset });
  const start = (): Promise<unknown> =>
    world.server.call(methods.aclBootstrap, requests.AclBootstrapRequest.make({ Datacenter: "dc1" }));
  const refusal = await rejection(start());
  expect(refusal).toThrow("ACL bootstrap no longer allowed (reset index: 3)");
  text = "4";
  expect(await rejection(start())).toThrow("Invalid bootstrap reset index (specified 4, reset index: 3)");
  text = "3\r\n";
  const follower = { read: async () => "3", remove: mock(async () => {}) };
  removeUsedReset({ store: world.store, log: world.context.log }, follower);
  await world.clock.pass(1);
  expect(follower.remove).toHaveBeenCalledTimes(0);
  expect(await start()).toMatchObject({ Policies: [{ Name: "global-management" }] });
  await world.clock.pass(1);
  expect(follower.remove).toHaveBeenCalledTimes(1);
  expect(text).toBeUndefined();
  expect(await rejection(start())).toThrow("ACL bootstrap no longer allowed");
});

test("a secondary datacenter forwards global ACL writes to the primary", async () => {
  const received: unknown[] = [];
  const primary: Rpc = {
    call: ({ name, reply }, request) => {
      const { Datacenter } = request as { readonly Datacenter: string };
      received.push([name, Datacenter]);
      return Promise.resolve(reply.zero);
    },
  };
  const world = new AclWorld({ primary }, { primaryDatacenter: "main" });
  await world.token({});
  await world.policy({ Name: "p" });
  expect(received).toEqual([
    ["ACL.TokenSet", "main"],
    ["ACL.PolicySet", "main"],
  ]);
  expect(await rejection(world.token({ Local: true }))).toThrow(
    "Local tokens are disabled: a secondary datacenter needs enable_token_replication",
  );
  const bootstrap = requests.AclBootstrapRequest.make({ Datacenter: "dc1" });
  expect(await rejection(world.server.call(methods.aclBootstrap, bootstrap))).toThrow(
    "ACL support disabled: only the primary datacenter can be bootstrapped",
  );
});

test("callers wait until the first leader has initialized ACLs", async () => {
  const world = new AclWorld();
  const early = world.token({ Description: "early" });
  await world.clock.pass(1000);
  expect(aclTokens.all(world.store)).toEqual([]);
  await world.maintenance.start();
  await world.clock.pass(1000);
  expect((await early).Description).toBe("early");
});

test("a starting server does not reject tokens that may be in its unapplied log", async () => {
  const { store, clock, context } = await AclWorld.open();
  let isOver = false;
  const { settings } = must(context.access, "ACLs are on");
  const access = new LocalAccess({ store, clock, settings, hasCaughtUp: () => isOver });
  expect(() => access.authorizerNow("later")).toThrow(NoLeaderError);
  expect(access.authorizerNow(rootSecret)).toBeDefined();
  isOver = true;
  expect(() => access.authorizerNow("later")).toThrow("ACL not found");
});

test("the rows of a policy list have the hash of their rules, but do not retain the rules", async () => {
  const world = await AclWorld.open();
  const { ID, Hash } = await world.policy({ Name: "reader", Rules: 'key "shop/color" { policy = "read" }' });
  const request = { ...methods.aclPolicyList.request.zero, Datacenter: "dc1", Token: rootSecret };
  const { Policies } = await world.server.call(methods.aclPolicyList, request);
  expect(Policies?.find((policy) => policy?.ID === ID)).toMatchObject({ Name: "reader", Hash });
  expect(JSON.stringify(Policies)).not.toContain("shop/color");
});
