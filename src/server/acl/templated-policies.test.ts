/** Tests templated policies and token names in the endpoints, and their resolution by agents. */
import { expect, test } from "bun:test";
import { tokenHash } from "../../acl/hashes.ts";
import { RemoteAccess } from "../../acl/remote-access.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { silentLog } from "../../lib/log.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import * as methods from "../../wire/rpc/acl-methods.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import { AclRole, AclToken } from "../../wire/structs/acl.ts";
import { isUuid, requireAcls } from "./common.ts";
import { AclWorld, besideConsulServer, rootSecret, templated } from "./testing/kit.ts";

function call<Q, R>(world: AclWorld, method: RpcMethod<Q, R>, given: Partial<Q>): Promise<R> {
  return world.server.call(method, {
    ...method.request.zero,
    Datacenter: "dc1",
    Token: rootSecret,
    ...given,
  });
}

const role = (world: AclWorld, given: Partial<AclRole>): Promise<AclRole> =>
  call(world, methods.aclRoleSet, { Role: AclRole.make({ Name: "r", ...given }) });

test("servers and client agents grant the templates of a token and its roles, in their datacenters", async () => {
  const world = await AclWorld.open();
  const { ID } = await role(world, { TemplatedPolicies: [templated("node", "n1"), templated("dns")] });
  const { SecretID } = await world.token({
    Roles: [{ ID, Name: "" }],
    TemplatedPolicies: [templated("service", "web", ["dc1"]), templated("service", "far", ["dc2"])],
  });
  const local = requireAcls(world.context);
  const deps = { rpc: world.server, clock: world.clock, log: silentLog, settings: local.settings };
  for (const access of [local, new RemoteAccess({ ...deps, role: "client" })]) {
    const authorizer = await access.authorizer(SecretID);
    expect([
      authorizer.may("service:write", "web"),
      authorizer.may("node:write", "n1"),
      authorizer.may("query:read", "q"),
    ]).toEqual([true, true, true]);
    expect([
      authorizer.may("service:write", "far"),
      authorizer.may("node:write", "n2"),
      authorizer.may("acl:read"),
    ]).toEqual([false, false, false]);
  }
  await role(world, { ID });
  expect((await local.authorizer(SecretID)).may("node:write", "n1")).toBe(false);
});

test("duplicates are merged, and all datacenters win over some", async () => {
  const world = await AclWorld.open();
  const { TemplatedPolicies } = await world.token({
    TemplatedPolicies: [
      templated("service", "web", ["dc2"]),
      { ...templated("dns", "", ["dc1"]), TemplateVariables: { Name: "" }, TemplateID: "forged" },
      templated("service", "web", ["dc1"]),
      templated("dns"),
    ],
  });
  expect(TemplatedPolicies).toEqual([
    { ...templated("service", "web", ["dc2", "dc1"]), TemplateID: "00000000-0000-0000-0000-000000000003" },
    { ...templated("dns"), TemplateID: "00000000-0000-0000-0000-000000000005" },
  ]);
});

test("tokens and roles refuse an invalid entry", async () => {
  const world = await AclWorld.open();
  expect(await rejection(world.token({ TemplatedPolicies: [null] }))).toThrow(
    'Invalid templated policy: unknown template ""',
  );
  expect(await rejection(role(world, { TemplatedPolicies: [templated("node")] }))).toThrow(
    "requires the variable Name",
  );
});

test("an entry that Consul stored survives an update and a clone", async () => {
  const world = await AclWorld.open();
  const TemplatedPolicies = [templated("workload-identity", "w")];
  const stored = { ...(await world.token({})), TemplatedPolicies };
  await proposeAcl(world.context.consensus, aclWrites.setTokens, { Tokens: [stored] });
  expect(await world.token({ ...stored, Name: "kept" })).toMatchObject({ TemplatedPolicies });
  const ACLToken = AclToken.make({ AccessorID: stored.AccessorID });
  expect(await call(world, methods.aclTokenClone, { ACLToken })).toMatchObject({
    Name: "kept",
    TemplatedPolicies,
  });
});

test("the service filter finds builtin/service only", async () => {
  const world = await AclWorld.open();
  await world.token({ Name: "service", TemplatedPolicies: [templated("service", "web")] });
  await world.token({ Name: "node", TemplatedPolicies: [templated("node", "web")] });
  const { Tokens } = await call(world, methods.aclTokenList, { ServiceName: "WEB" });
  expect(Tokens).toMatchObject([
    { Name: "service", TemplatedPolicies: [{ TemplateName: "builtin/service" }] },
  ]);
});

test("an expanded token lists each synthetic policy with the datacenters of all its holders", async () => {
  const world = await AclWorld.open();
  const { ID } = await role(world, { TemplatedPolicies: [templated("service", "web", ["dc2"])] });
  const { AccessorID } = await world.token({
    Roles: [{ ID, Name: "" }],
    ServiceIdentities: [{ ServiceName: "web", Datacenters: ["dc3"] }],
    TemplatedPolicies: [templated("service", "web", ["dc1"])],
  });
  const request = { TokenID: AccessorID, TokenIDType: "accessor", Expanded: true };
  expect((await call(world, methods.aclTokenRead, request)).ExpandedPolicies).toMatchObject([
    { Description: 'synthetic policy for service identity "web"', Datacenters: ["dc3"] },
    {
      Description: "synthetic policy generated from templated policy: builtin/service",
      Datacenters: ["dc1", "dc2"],
    },
  ]);
});

test("an agent of Consul 1.16 reaches the rules through links that only their holder may resolve", async () => {
  const world = await AclWorld.open();
  const { ID } = await role(world, { TemplatedPolicies: [templated("dns", "", ["dc2"])] });
  const made = await world.token({ Roles: [{ ID, Name: "" }], TemplatedPolicies: [templated("dns")] });
  const custom = { Token: made.SecretID };
  const { Token } = await call(world, methods.aclTokenRead, {
    ...custom,
    TokenID: custom.Token,
    TokenIDType: "secret",
  });
  const { Roles } = await call(world, methods.aclRoleResolve, { ...custom, RoleIDs: [ID] });
  const PolicyIDs = [Token, ...(Roles ?? [])].flatMap((one) => one?.Policies ?? []).map((link) => link.ID);
  expect(new Set(PolicyIDs.filter(isUuid)).size).toBe(2);
  const Rules = expect.stringContaining('query_prefix ""');
  expect((await call(world, methods.aclPolicyResolve, { ...custom, PolicyIDs })).Policies).toMatchObject([
    { Rules, Datacenters: null },
    { Rules, Datacenters: ["dc2"] },
  ]);
  expect(await rejection(call(world, methods.aclPolicyResolve, { Token: "", PolicyIDs }))).toThrow(
    "Permission denied",
  );
  expect((await world.read(made.AccessorID)).Token?.Policies).toBeNull();
});

test("each added field changes the hash", () => {
  const variants: readonly Partial<AclToken>[] = [
    {},
    { Name: "a" },
    { Description: "a" },
    { TemplatedPolicies: [templated("service", "a")] },
    { TemplatedPolicies: [templated("node", "a")] },
    { TemplatedPolicies: [templated("node", "ab")] },
    { TemplatedPolicies: [templated("node", "a", ["b"])] },
  ];
  expect(new Set(variants.map((one) => tokenHash(AclToken.make(one)).join())).size).toBe(variants.length);
});

test("the added fields are refused beside a Consul server", async () => {
  const world = await AclWorld.open({ pool: besideConsulServer });
  expect(await rejection(world.token({ Name: "a" }))).toThrow("The field Name requires all servers");
  expect(await rejection(role(world, { TemplatedPolicies: [templated("dns")] }))).toThrow(
    "The field TemplatedPolicies requires",
  );
  expect(await world.token({ Description: "plain", TemplatedPolicies: [] })).toMatchObject({
    Description: "plain",
  });
});

test("a token's name and the number of templated policies are limited", async () => {
  const world = await AclWorld.open();
  const many = Array.from({ length: 1_025 }, (_, at) => templated("node", `n${at}`));
  expect(await rejection(world.token({ Name: "x".repeat(257) }))).toThrow("longer than 256");
  expect(await rejection(world.token({ TemplatedPolicies: many }))).toThrow("at most 1024");
  expect(await rejection(role(world, { TemplatedPolicies: many }))).toThrow("at most 1024");
  const token = await world.token({ Name: "x".repeat(256), TemplatedPolicies: many.slice(1) });
  expect(token.TemplatedPolicies).toHaveLength(1_024);
});
