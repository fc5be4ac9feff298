import { expect, test } from "bun:test";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { namespaceCommand } from "../../fsm/namespaces/namespace-command.ts";
import { propose } from "../../fsm/propose.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { until } from "../../runtime/testing/until.ts";
import { findToken } from "../../state/acl/tables.ts";
import { Namespace } from "../../wire/namespaces/structs.ts";
import { aclPolicyResolve, aclTokenRead, aclTokenSet } from "../../wire/rpc/acl-methods.ts";
import { inNamespace } from "../../wire/rpc/namespaces.ts";
import { AclPolicy, AclToken } from "../../wire/structs/acl.ts";
import { managementPolicy } from "./namespace-acls.ts";
import { AclWorld, besideConsulServer, rootSecret } from "./testing/kit.ts";

const Rules = 'namespace_prefix "" { key "k" { policy = "write" } }';
const Policies = [{ ID: "", Name: "p" }];

async function tenantToken({ context, server }: AclWorld, given: Partial<AclToken>): Promise<AclToken> {
  await propose(context.consensus, namespaceCommand, {
    Op: "upsert",
    Namespace: Namespace.make({ Name: "a" }),
    Policy: managementPolicy(context),
  });
  return server.call(inNamespace(aclTokenSet, "a"), {
    RemoveName: false,
    ACLToken: AclToken.make(given),
    Create: true,
    Datacenter: "dc1",
    Token: rootSecret,
  });
}

/** Resolves a token as Consul's agents do, and as those of an earlier Proconsul. */
async function rulesAtOlderAgent({ server }: AclWorld, { SecretID }: AclToken): Promise<unknown> {
  const request = { ...aclTokenRead.request.zero, TokenID: SecretID, TokenIDType: "secret", Expanded: true };
  const { Token, ExpandedPolicies } = await server.call(aclTokenRead, request);
  expect(Token).toMatchObject({ Roles: null, ServiceIdentities: null });
  expect((await server.call(aclTokenRead, { ...request, Expanded: false })).Token).toEqual(Token);
  const PolicyIDs = (Token?.Policies ?? []).map(({ ID }) => ID);
  const resolved = await server.call(aclPolicyResolve, {
    ...aclPolicyResolve.request.zero,
    PolicyIDs,
    Token: SecretID,
  });
  expect(resolved.Policies).toEqual(ExpandedPolicies);
  return ExpandedPolicies?.map((policy) => policy?.Rules);
}

test("a block that an earlier server ignored grants only once the rules are edited", async () => {
  const world = await AclWorld.open();
  const stored = AclPolicy.make({ ID: world.context.uuid(), Name: "p", Rules });
  await proposeAcl(world.context.consensus, aclWrites.setPolicies, { Policies: [stored] });
  const { SecretID } = await world.token({ Policies });
  const mayWrite = (): unknown => world.context.access?.authorizerNow(SecretID)?.may("key:write", "k");
  expect(mayWrite()).toBe(false);
  await world.policy({ ...stored, Description: "edited" });
  expect(mayWrite()).toBe(false);
  await world.policy({ ...stored, Rules: `${Rules}\n` });
  expect(mayWrite()).toBe(true);
});

test("a block is refused beside a server that would ignore it", async () => {
  const world = await AclWorld.open({ pool: besideConsulServer });
  expect(await rejection(world.policy({ Name: "p", Rules }))).toThrow("consul-1 does not");
});

test("an agent without namespaces gets only a token's rules in the default namespace", async () => {
  const world = await AclWorld.open();
  const tenant = await tenantToken(world, {
    Policies: [{ ID: "", Name: "namespace-management" }],
    ServiceIdentities: [{ ServiceName: "web", Datacenters: null }],
  });
  expect(await rulesAtOlderAgent(world, tenant)).toEqual([""]);
  await world.policy({
    Name: "p",
    Rules: 'namespace_prefix "" { key "k" { policy = "deny" } }\nnamespace "a" { acl = "write" }',
  });
  expect(await rulesAtOlderAgent(world, await world.token({ Policies }))).toEqual([
    'key "k" { policy = "deny" }',
  ]);
});

test("the leader deletes a namespace's expired token", async () => {
  const world = await AclWorld.open();
  const later = await world.token({ ExpirationTTL: 3600e9 });
  const { AccessorID } = await tenantToken(world, { ExpirationTTL: 60e9 });
  world.clock.advance(61_000);
  await until("the token is gone", () => findToken(world.store, AccessorID) === undefined);
  expect(findToken(world.store, later.AccessorID)).toBeDefined();
});
