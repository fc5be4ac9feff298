import { expect } from "bun:test";
import { until } from "../../../src/runtime/testing/until.ts";
import type { Seed } from "../rows.ts";
import type { CommandRow } from "./command.ts";

const namespace: Seed = async (world) => {
  const scope = { datacenter: "dc2", namespace: "default" } as const;
  await world.call(scope, "PUT /v1/acl/policy", { Name: "NAME" });
  await world.call(scope, "PUT /v1/acl/role", { Name: "NAME" });

  await world.call(scope, "PUT /v1/namespace", {
    Name: "NAME",
    Description: "old",
    Meta: { owner: "shop" },
    ACLs: { PolicyDefaults: [{ Name: "NAME" }], RoleDefaults: [{ Name: "NAME" }] },
    Quota: {
      Keys: 10,
      Bytes: 2000,
      Instances: 30,
      Checks: 40,
      Sessions: 50,
      Objects: 60,
      RequestsPerSecond: 700,
    },
  });

  // A secondary datacenter waits for the replica of a write for only two seconds.
  await until("the namespace in dc2", () => world.call(scope, "GET /v1/namespace/NAME"));
  await world.call(scope, "PUT /v1/kv/a?ns=NAME", "1");
};

const peering: Seed = async (world) => {
  for (const datacenter of ["dc1", "dc2"] as const) {
    await world.call({ datacenter, namespace: "default" }, "POST /v1/peering/token", {
      PeerName: "NAME",
      Meta: { owner: "shop" },
    });
  }
};

export const clusterRows: readonly CommandRow[] = [
  {
    run: "namespace create -datacenter=dc2 -name=NAME -description=new -max-keys=5",
    changes: {
      "dc1 namespace default/NAME": { created: { Name: "NAME", Description: "new", "Quota.Keys": 5 } },
      "dc1 policy NAME/namespace-management": {
        created: expect.objectContaining({ Name: "namespace-management" }),
      },
    },
  },
  {
    run: "namespace update -datacenter=dc2 -name=NAME -max-keys=5",
    seed: namespace,
    changes: { "dc1 namespace default/NAME": { "Quota.Keys": 5 } },
  },
  {
    run: "namespace write -datacenter=dc2 DIR/namespace.json",
    seed: namespace,
    files: { "namespace.json": { Name: "NAME", Description: "new" } },
    changes: {
      "dc1 namespace default/NAME": {
        Description: "new",
        "ACLs.PolicyDefaults.0.ID": null,
        "ACLs.RoleDefaults.0.ID": null,
        "Meta.owner": null,
      },
    },
  },
  {
    run: "namespace delete -datacenter=dc2 NAME",
    seed: namespace,
    changes: {
      "dc1 namespace default/NAME": "deleted",
      "dc1 policy NAME/namespace-management": "deleted",
      "dc2 key NAME/a": "deleted",
    },
  },
  {
    run: "peering generate-token -name=NAME-new -meta=tier=gold",
    seed: peering,
    changes: {
      "dc1 peering default/NAME-new": {
        created: { ID: "UUID", Name: "NAME-new", "Meta.tier": "gold", State: 1 },
      },
    },
  },
  { run: "peering generate-token -name=NAME", seed: peering, changes: {} },
  { run: "peering delete -name=NAME", seed: peering, changes: { "dc1 peering default/NAME": "deleted" } },
  {
    run: "event -name=NAME -node=host payload",
    isGossiped: true,
    changes: {
      "dc1 event default/NAME": { created: { Name: "NAME", Payload: "payload", NodeFilter: "host" } },
    },
  },
  {
    run: "operator autopilot set-config -datacenter=dc2 -max-trailing-logs=321",
    changes: { "dc2 autopilot default/autopilot": { MaxTrailingLogs: 321 } },
  },
  {
    run: "connect ca set-config -datacenter=dc2 -config-file=DIR/ca.json",
    files: {
      "ca.json": { Provider: "consul", Config: { LeafCertTTL: "48h", IntermediateCertTTL: "8760h" } },
    },
    changes: {
      "dc2 ca-config default/ca-config": { "Config.LeafCertTTL": "48h", "Config.RootCertTTL": null },
    },
  },
];
