import type { Seed } from "../rows.ts";
import { globally } from "../seeds.ts";
import { there, type CommandRow } from "./command.ts";

const policy: Seed = async (world) => {
  const body = { Name: "NAME", Description: "old", Rules: 'acl = "read"', Datacenters: ["dc1", "dc2"] };
  return (await globally(world, "PUT /v1/acl/policy", body)).ID;
};

const grants = {
  Name: "NAME",
  Description: "old",
  Policies: [{ Name: "NAME" }],
  ServiceIdentities: [
    { ServiceName: "db", Datacenters: ["dc1"] },
    { ServiceName: "web", Datacenters: ["dc3"] },
  ],
  TemplatedPolicies: [
    { TemplateName: "builtin/service", TemplateVariables: { Name: "api" }, Datacenters: ["dc2"] },
  ],
};

const role: Seed = async (world) => {
  await policy(world);
  return (await globally(world, "PUT /v1/acl/role", grants)).ID;
};

const token: Seed = async (world) => {
  await role(world);
  const body = { ...grants, Roles: [{ Name: "NAME" }], ExpirationTTL: "1h" };
  return (await globally(world, "PUT /v1/acl/token", body)).AccessorID;
};

/** Only the default namespace has node identities. */
function withNodeIdentity(kind: "role" | "token"): Seed {
  return async (world) => {
    const body = { Name: "NAME", NodeIdentities: [{ NodeName: "n", Datacenter: "dc0" }] };
    const created = await world.call(
      { datacenter: "dc2", namespace: "default" },
      `PUT /v1/acl/${kind}`,
      body,
    );
    return created.AccessorID ?? created.ID;
  };
}

export const aclRows: readonly CommandRow[] = [
  {
    run: `acl policy create ${there} -name=NAME-new -description=new -valid-datacenter=dc2`,
    seed: policy,
    changes: {
      "dc1 policy team/NAME-new": {
        created: { ID: "UUID", Name: "NAME-new", Description: "new", "Datacenters.0": "dc2" },
      },
    },
  },
  { run: `acl policy create ${there} -name=NAME`, seed: policy, error: "already exists", changes: {} },
  {
    run: `acl policy update ${there} -name=NAME -description=new`,
    seed: policy,
    changes: { "dc1 policy team/NAME": { Description: "new" } },
  },
  {
    run: `acl policy update ${there} -name=NAME -no-merge`,
    seed: policy,
    changes: {
      "dc1 policy team/NAME": {
        Description: null,
        Rules: null,
        "Datacenters.0": null,
        "Datacenters.1": null,
      },
    },
  },
  {
    run: `acl policy delete ${there} -name=NAME`,
    seed: policy,
    changes: { "dc1 policy team/NAME": "deleted" },
  },
  {
    run: `acl role create ${there} -name=NAME-new -policy-name=NAME`,
    seed: role,
    changes: {
      "dc1 role team/NAME-new": {
        created: { ID: "UUID", Name: "NAME-new", "Policies.0.ID": "UUID", "Policies.0.Name": "NAME" },
      },
    },
  },
  {
    run: `acl role update ${there} -id=ID -description=new`,
    seed: role,
    changes: { "dc1 role team/NAME": { Description: "new" } },
  },
  {
    run: `acl role update ${there} -id=ID -service-identity=web:dc1 -service-identity=web:dc2`,
    seed: role,
    changes: {
      "dc1 role team/NAME": {
        "ServiceIdentities.1.Datacenters.0": "dc1",
        "ServiceIdentities.1.Datacenters.1": "dc2",
      },
    },
  },
  {
    run: "acl role update -id=ID -node-identity=n:dc1 -node-identity=n:dc2",
    seed: withNodeIdentity("role"),
    changes: {
      "dc1 role default/NAME": {
        "NodeIdentities.1.NodeName": "n",
        "NodeIdentities.1.Datacenter": "dc1",
        "NodeIdentities.2.NodeName": "n",
        "NodeIdentities.2.Datacenter": "dc2",
      },
    },
  },
  {
    run: `acl role update ${there} -id=ID -name=NAME -no-merge`,
    seed: role,
    changes: {
      "dc1 role team/NAME": {
        Description: null,
        "Policies.0.ID": null,
        "Policies.0.Name": null,
        "ServiceIdentities.0.ServiceName": null,
        "ServiceIdentities.0.Datacenters.0": null,
        "ServiceIdentities.1.ServiceName": null,
        "ServiceIdentities.1.Datacenters.0": null,
        "TemplatedPolicies.0.TemplateID": null,
        "TemplatedPolicies.0.TemplateName": null,
        "TemplatedPolicies.0.TemplateVariables.Name": null,
        "TemplatedPolicies.0.TemplateVariables.name": null,
        "TemplatedPolicies.0.Datacenters.0": null,
      },
    },
  },
  { run: `acl role delete ${there} -name=NAME`, seed: role, changes: { "dc1 role team/NAME": "deleted" } },
  {
    run: `acl token create ${there} -description=NAME -role-name=NAME -expires-ttl=2h`,
    seed: role,
    changes: {
      "dc1 token team/NAME": {
        created: {
          AccessorID: "UUID",
          SecretID: "UUID",
          Description: "NAME",
          "Roles.0.ID": "UUID",
          "Roles.0.Name": "NAME",
          ExpirationTime: "in 2h",
        },
      },
    },
  },
  {
    run: "acl token create -datacenter=dc1 -namespace=team -description=NAME -role-name=NAME -local",
    seed: role,
    changes: {
      "dc1 token team/NAME": {
        created: {
          AccessorID: "UUID",
          SecretID: "UUID",
          Description: "NAME",
          "Roles.0.ID": "UUID",
          "Roles.0.Name": "NAME",
          Local: true,
        },
      },
    },
  },
  {
    run: `acl token create ${there} -role-name=NAME -local`,
    seed: role,
    error: "the agent is in dc1",
    changes: {},
  },
  // This token cannot read the agent's datacenter.
  {
    run: "acl token create -datacenter=dc2 -token=ID -service-identity=NAME -local",
    seed: async (world) => {
      await globally(world, "PUT /v1/acl/policy", { Name: "NAME", Rules: 'acl = "write"' });
      return (await globally(world, "PUT /v1/acl/token", { Policies: [{ Name: "NAME" }] })).SecretID;
    },
    error: "the agent is in another datacenter",
    changes: {},
  },
  {
    run: `acl token clone ${there} -accessor-id=ID -description=new`,
    seed: token,
    changes: {
      "dc1 token team/NAME": {
        created: {
          AccessorID: "UUID",
          SecretID: "UUID",
          Name: "NAME",
          Description: "new",
          "Policies.0.ID": "UUID",
          "Policies.0.Name": "NAME",
          "Roles.0.ID": "UUID",
          "Roles.0.Name": "NAME",
          "ServiceIdentities.0.ServiceName": "db",
          "ServiceIdentities.0.Datacenters.0": "dc1",
          "ServiceIdentities.1.ServiceName": "web",
          "ServiceIdentities.1.Datacenters.0": "dc3",
          "TemplatedPolicies.0.TemplateID": "UUID",
          "TemplatedPolicies.0.TemplateName": "builtin/service",
          "TemplatedPolicies.0.TemplateVariables.Name": "api",
          "TemplatedPolicies.0.TemplateVariables.name": "api",
          "TemplatedPolicies.0.Datacenters.0": "dc2",
          ExpirationTime: "in 1h",
        },
      },
    },
  },
  {
    run: `acl token update ${there} -accessor-id=ID -description=new`,
    seed: token,
    changes: { "dc1 token team/NAME": { Description: "new" } },
  },
  {
    run: `acl token update ${there} -accessor-id=ID -service-identity=web:dc1 -service-identity=web:dc2`,
    seed: token,
    changes: {
      "dc1 token team/NAME": {
        "ServiceIdentities.0.ServiceName": "web",
        "ServiceIdentities.1.ServiceName": null,
        "ServiceIdentities.1.Datacenters.0": null,
        "ServiceIdentities.0.Datacenters.1": "dc2",
      },
    },
  },
  {
    run: `acl token update ${there} -accessor-id=ID -append-service-identity=web:dc1 -append-service-identity=web:dc2`,
    seed: token,
    changes: {
      "dc1 token team/NAME": {
        "ServiceIdentities.1.Datacenters.0": "dc1",
        "ServiceIdentities.1.Datacenters.1": "dc2",
      },
    },
  },
  {
    run: "acl token update -accessor-id=ID -node-identity=n:dc1 -node-identity=n:dc2",
    seed: withNodeIdentity("token"),
    changes: {
      "dc1 token default/NAME": {
        "NodeIdentities.0.Datacenter": "dc1",
        "NodeIdentities.1.NodeName": "n",
        "NodeIdentities.1.Datacenter": "dc2",
      },
    },
  },
  {
    run: `acl token delete ${there} -accessor-id=ID`,
    seed: token,
    changes: { "dc1 token team/NAME": "deleted" },
  },
];
