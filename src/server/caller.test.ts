import { expect, test } from "bun:test";
import { isSameResolution, TokenCaller } from "./caller.ts";
import { rejection } from "../lib/testing/rejection.ts";
import * as methods from "../wire/rpc/acl-methods.ts";
import { AclPolicyListRequest } from "../wire/structs/acl-requests.ts";
import { AclWorld, rootSecret } from "./acl/testing/kit.ts";
import { untimedSlicer } from "../lib/scheduling/scheduler.ts";
import { allowAll } from "../acl/authorizer.ts";
import { StateStore } from "../state/store/store.ts";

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
