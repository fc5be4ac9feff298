import { expect, test } from "bun:test";
import { isSameResolution, TokenCaller } from "./caller.ts";
import { rejection } from "../lib/testing/rejection.ts";
import * as methods from "../wire/rpc/acl-methods.ts";
import { AclPolicyListRequest } from "../wire/structs/acl-requests.ts";
import { AclWorld, rootSecret } from "./acl/testing/kit.ts";
import { untimedSlicer } from "../lib/scheduling/scheduler.ts";
import { allowAll } from "../acl/authorizer.ts";
import { StateStore } from "../state/store/store.ts";
import { testAccess, mayOnly } from "../acl/testing/kit.ts";
import { LocalAccess } from "./acl/local-access.ts";
import { RemoteAccess } from "../acl/remote-access.ts";
import { silentLog } from "../lib/log.ts";
import { Server } from "./server.ts";
import { serverEndpoints } from "./server-endpoints.ts";
import { unslicedBytesMax } from "../acl/rules-limit.ts";
import { clientOf } from "../http/testing/in-process.ts";
import { anonymousSecret } from "../acl/access.ts";
import { AclToken, AclPolicy } from "../wire/structs/acl.ts";
import { noMetrics } from "../lib/metrics.ts";

test("a blocking query survives a token update and fails when the token is deleted", async () => {
  const world = await AclWorld.open();
  const { ID } = await world.policy({ Name: "reader", Rules: 'acl = "read"' });
  const { AccessorID, SecretID: Token } = await world.token({ Policies: [{ ID, Name: "" }] });
  const known = { Datacenter: "dc1", MinQueryIndex: 1_000, Token };
  const waiting = world.server.call(methods.aclPolicyList, AclPolicyListRequest.make(known));
  let hasEnded = false;
  void waiting.finally(() => (hasEnded = true)).catch(() => undefined);
  await world.token({ AccessorID, Description: "changed", Policies: [{ ID, Name: "" }] });
  await Promise.resolve();
  expect(hasEnded).toBe(false);
  await world.server.call(methods.aclTokenDelete, {
    TokenID: AccessorID,
    Datacenter: "dc1",
    Token: rootSecret,
  });
  expect(await rejection(waiting)).toThrow("ACL not found");
});

test("a resolution stays the same until the token's permissions change", async () => {
  const world = await AclWorld.open();
  const { AccessorID, SecretID: Token } = await world.token({});
  const { access, store: scope } = world.context;
  const caller = new TokenCaller({ Token }, { access, scope, signal: undefined, job: untimedSlicer() });
  const known = new WeakRef(caller.authorizer);
  expect(isSameResolution(known, caller.resolve())).toBe(true);
  await world.server.call(methods.aclTokenDelete, {
    TokenID: AccessorID,
    Datacenter: "dc1",
    Token: rootSecret,
  });
  const denied = caller.resolve();
  expect(denied).toEqual({ kind: "denied", text: "ACL not found" });
  expect(isSameResolution(known, denied)).toBe(false);
  expect(isSameResolution("ACL not found", caller.resolve())).toBe(true);
  expect(isSameResolution(known, { kind: "pending" })).toBe(false);
});

test("without ACLs, any token has all permissions", () => {
  const deps = { access: undefined, scope: new StateStore(), signal: undefined, job: untimedSlicer() };
  expect(new TokenCaller({ Token: "any" }, deps).resolve()).toEqual({ kind: "known", authorizer: allowAll });
});

test("a denial for another reason is another resolution", () => {
  expect(isSameResolution("ACL not found", { kind: "denied", text: "Permission denied" })).toBe(false);
});

test("a secret that passes to another token with the same policies restarts a query", () => {
  let accessor = "first";
  const access = testAccess(() => ({ ...mayOnly(() => true), accessor }));
  const caller = new TokenCaller(
    {},
    { access, scope: new StateStore(), signal: undefined, job: untimedSlicer() },
  );
  expect(caller.authorizer.accessor).toBe("first");
  accessor = "second";
  expect(() => caller.assertToken()).toThrow("permissions have changed");
});

test("only a token that was known and is pending is refreshed", async () => {
  let isPending = true;
  const access = { ...testAccess(() => allowAll), authorizerNow: () => (isPending ? undefined : allowAll) };
  const caller = new TokenCaller(
    {},
    { access, scope: new StateStore(), signal: undefined, job: untimedSlicer() },
  );
  expect(caller.refresh()).toBeUndefined();
  await caller.learn();
  expect(caller.refresh()).toBeInstanceOf(Promise);
  isPending = false;
  expect(caller.refresh()).toBeUndefined();
});

test("a pending token differs from permissions that have been collected", () => {
  const collected = Object.assign(new WeakRef(allowAll), { deref: () => undefined });
  expect(isSameResolution(collected, { kind: "pending" })).toBe(false);
});

function secondaryOf({ store, clock, server: rpc }: AclWorld): LocalAccess {
  const settings = { ...testAccess(() => allowAll).settings, tokenReplication: true };
  const primary = new RemoteAccess({ rpc, clock, settings, log: silentLog, role: "server" });
  return new LocalAccess({ store, clock, settings, primary });
}

test("a secondary that replicates tokens asks the primary only until it has some", async () => {
  expect(secondaryOf(new AclWorld()).authorizerNow("unknown")).toBeUndefined();
  const access = secondaryOf(await AclWorld.open());
  expect(() => access.authorizerNow("unknown")).toThrow("ACL not found");
});

test.each(["unknown", anonymousSecret])("a secondary with only local tokens refuses %s", async (secret) => {
  const world = new AclWorld({ access: testAccess(() => allowAll) });
  await world.token({ Local: true });
  expect(() => secondaryOf(world).authorizerNow(secret)).toThrow("ACL not found");
});

/** Creates a token of a namespace whose rules compile in slices. `revoke` detaches them. */
async function longToken(): Promise<{ access: LocalAccess; secret: string; revoke: () => Promise<unknown> }> {
  const { context, store, clock } = await AclWorld.open();
  const server = new Server(context, serverEndpoints());
  await clientOf(server)("PUT namespace", { Name: "a" }, rootSecret);
  const sender = { Datacenter: "dc1", Token: rootSecret };
  const Rules = `key "k" { policy = "read" }${" ".repeat(unslicedBytesMax)}`;
  const { ID, Name } = await server.call(
    { ...methods.aclPolicySet, namespace: "a" },
    { ...sender, Policy: AclPolicy.make({ Name: "p", Rules }) },
  );
  const setToken = (given: Partial<AclToken>): Promise<AclToken> =>
    server.call(
      { ...methods.aclTokenSet, namespace: "a" },
      { ...sender, Create: false, RemoveName: false, ACLToken: AclToken.make(given) },
    );
  const { AccessorID, SecretID: secret } = await setToken({ Policies: [{ ID, Name }] });
  const access = new LocalAccess({ store, clock, settings: testAccess(() => allowAll).settings });
  return { access, secret, revoke: () => setToken({ AccessorID }) };
}

test("an urgent caller compiles long rules at once, and the compilation in progress keeps that result", async () => {
  const { access, secret } = await longToken();
  expect(access.authorizerNow(secret)).toBeUndefined();
  const waiting = access.authorizer(secret);
  const urgent = access.authorizerNow(secret, "urgent");
  expect(urgent).toBe(await waiting);
});

test("rules that are detached while they compile grant nothing", async () => {
  const { access, secret, revoke } = await longToken();
  const waiting = access.authorizer(secret);
  await revoke();
  await waiting;
  expect((await access.authorizer(secret)).in("a").may("key:read", "k")).toBe(false);
});

test("a server accepts its agent's recovery token, and times resolutions", async () => {
  const { store, clock } = await AclWorld.open();
  const { settings } = testAccess(() => allowAll);
  const recovery = { secret: () => "rescue", authorizer: allowAll };
  const access = new LocalAccess({ store, clock, settings, recovery, metrics: noMetrics });
  expect(access.authorizerNow("rescue")).toBe(allowAll);
  expect(access.meter?.metrics).toBe(noMetrics);
});
