/** Builds the inputs of `config sync`'s plan and rehearsal in memory. */
import type { Facts } from "../../src/cli/commands/config-sync/rehearse.ts";
import {
  emptyPolicy,
  emptyToken,
  type AclToken,
  type ClusterState,
} from "../../src/client/config-sync/cluster.ts";
import {
  keyOf,
  noPolicyMeta,
  parseRole,
  policyKind,
  policyNamesOf,
  policyObject,
  roleKind,
  roleObject,
  syncKinds,
  type SyncObject,
} from "../../src/client/config-sync/objects.ts";
import { planSteps, type PlanStep } from "../../src/client/config-sync/plan.ts";
import { textAt } from "../../src/lib/text/json-path.ts";

export const policy = (Name: string, Rules: string): SyncObject =>
  policyObject({ ...noPolicyMeta, Name, Rules });

export const role = (Name: string, policies: readonly string[]): SyncObject =>
  roleObject(parseRole({ Name, Policies: policies.map((one) => ({ Name: one })) }, ""));

/** The name of a policy or role is also its ID. */
const linksTo = (names: readonly string[]): AclToken["Roles"] => names.map((ID) => ({ ID, Name: ID }));

export function token(roles: readonly string[], policies: readonly string[] = []): AclToken {
  return {
    ...emptyToken,
    AccessorID: [...roles, ...policies].join("+"),
    Roles: linksTo(roles),
    Policies: linksTo(policies),
  };
}

export function stateOf(objects: readonly SyncObject[]): ClusterState {
  const ofKind = (wanted: string): readonly SyncObject[] => objects.filter(({ kind }) => kind === wanted);
  return {
    objects: new Map(
      objects.map((one) => [keyOf(one), { ...one, owner: "o", id: one.name, modifyIndex: 1 }]),
    ),
    policies: ofKind(policyKind).map(({ name, body }) => ({
      ...emptyPolicy,
      ID: name,
      Name: name,
      Rules: textAt(body, "Rules"),
    })),
    roles: ofKind(roleKind).map((one) => ({
      ...parseRole(one.body, ""),
      ID: one.name,
      Policies: linksTo(policyNamesOf(one)),
    })),
  };
}

export function stepsOf(state: ClusterState, wanted: readonly SyncObject[]): readonly PlanStep[] {
  return planSteps(state, {
    wanted,
    kinds: syncKinds(""),
    owner: "o",
    prune: true,
    methods: new Set(),
    isExcluded: () => false,
  });
}

export function factsOf(
  state: ClusterState,
  tokens: readonly AclToken[],
  defaultPolicy: "allow" | "deny",
): Facts {
  const common = { state, namespace: "" };
  return {
    mesh: { ...common, entries: [], hiddenKinds: [], servers: "proconsul" },
    acl: {
      ...common,
      topology: { hasAcls: true, isSecondary: false, datacenter: "dc1", datacenters: ["dc1"] },
      inherited: { policy: () => undefined, role: () => undefined },
      tokens,
      sharing: [],
      caller: undefined,
      defaultPolicies: [defaultPolicy],
    },
  };
}
