import type { Seed } from "../rows.ts";
import { agentService, catalogService, globally, leasedService, overriddenService } from "../seeds.ts";
import { there, type CommandRow } from "./command.ts";

const error = "the agent is in dc1";
const bareService = {
  created: { ID: "NAME-new", Service: "NAME-new", "Weights.Passing": 1, "Weights.Warning": 1 },
};
const deregistered = {
  "dc1 service team/host-1/NAME": "deleted",
  "dc1 check team/host-1/service:NAME": "deleted",
  "dc1 agent-service team/NAME": "deleted",
  "dc1 agent-check team/service:NAME": "deleted",
};

/** Returns a token without `agent:read`. */
const serviceToken: Seed = async (world) => {
  await agentService(world);
  return (await globally(world, "PUT /v1/acl/token", { ServiceIdentities: [{ ServiceName: "NAME" }] }))
    .SecretID;
};

export const serviceRows: readonly CommandRow[] = [
  {
    run: "services register -namespace=team -name=NAME -port=90",
    seed: agentService,
    changes: {
      "dc1 service team/host-1/NAME": {
        "Tags.0": null,
        Address: null,
        "TaggedAddresses.lan_ipv4.Address": null,
        "TaggedAddresses.lan_ipv4.Port": null,
        "TaggedAddresses.wan.Address": null,
        "TaggedAddresses.wan.Port": null,
        "TaggedAddresses.wan_ipv4.Address": null,
        "TaggedAddresses.wan_ipv4.Port": null,
        "Meta.owner": null,
        Port: 90,
        "Weights.Passing": 1,
        "Weights.Warning": 1,
        EnableTagOverride: null,
        "Connect.Native": null,
      },
      "dc1 check team/host-1/service:NAME": { "ServiceTags.0": null },
      "dc1 agent-service team/NAME": {
        "Tags.0": null,
        "Meta.owner": null,
        Port: 90,
        Address: null,
        "TaggedAddresses.lan_ipv4.Address": null,
        "TaggedAddresses.lan_ipv4.Port": null,
        "TaggedAddresses.wan.Address": null,
        "TaggedAddresses.wan.Port": null,
        "TaggedAddresses.wan_ipv4.Address": null,
        "TaggedAddresses.wan_ipv4.Port": null,
        "Weights.Passing": 1,
        "Weights.Warning": 1,
        EnableTagOverride: null,
        "Connect.Native": null,
      },
      "dc1 agent-check team/service:NAME": { "ServiceTags.0": null },
    },
  },
  {
    run: "services update -namespace=team -id=NAME -meta=tier=gold",
    seed: agentService,
    changes: {
      "dc1 service team/host-1/NAME": { "Meta.tier": "gold" },
      "dc1 agent-service team/NAME": { "Meta.tier": "gold" },
    },
  },
  {
    run: `services update ${there} -lease=NAME/NAME -meta=tier=gold`,
    seed: leasedService,
    changes: { "dc2 service team/NAME/NAME": { "Meta.tier": "gold" } },
  },
  {
    run: "services deregister -datacenter=dc1 -namespace=team -id=NAME",
    seed: agentService,
    changes: deregistered,
  },
  {
    run: "services deregister DIR/web.json",
    seed: agentService,
    files: { "web.json": { service: { name: "NAME", namespace: "team" } } },
    changes: deregistered,
  },
  { run: `services register ${there} -name=NAME`, seed: agentService, error, changes: {} },
  {
    run: "services register -datacenter=dc1 -namespace=team -name=NAME-new",
    seed: agentService,
    changes: {
      "dc1 service team/host-1/NAME-new": bareService,
      "dc1 agent-service team/NAME-new": { created: { ...bareService.created, Datacenter: "dc1" } },
    },
  },
  {
    run: `services update ${there} -id=NAME -meta=tier=gold`,
    seed: agentService,
    error: "-datacenter requires -lease",
    changes: {},
  },
  { run: `services deregister ${there} -id=NAME`, seed: agentService, error, changes: {} },
  {
    run: "services deregister -datacenter=dc1 -token=ID -id=NAME",
    seed: serviceToken,
    changes: deregistered,
  },
  { run: "services deregister -datacenter=dc2 -token=ID -id=NAME", seed: serviceToken, error, changes: {} },
  {
    run: "maint -namespace=team -enable -service=NAME -reason=repair",
    seed: agentService,
    changes: {
      "dc1 check team/host-1/_service_maintenance:NAME": {
        created: {
          Node: "host-1",
          CheckID: "_service_maintenance:NAME",
          Name: "Service Maintenance Mode",
          Status: "critical",
          Notes: "repair",
          ServiceID: "NAME",
          ServiceName: "NAME",
          "ServiceTags.0": "blue",
          Type: "maintenance",
        },
      },
      "dc1 agent-check team/_service_maintenance:NAME": {
        created: {
          Node: "host-1",
          CheckID: "_service_maintenance:NAME",
          Name: "Service Maintenance Mode",
          Status: "critical",
          Notes: "repair",
          ServiceID: "NAME",
          ServiceName: "NAME",
          "ServiceTags.0": "blue",
          Type: "maintenance",
        },
      },
    },
  },
  {
    run: "maint -namespace=team -disable -service=NAME",
    seed: agentService,
    before: ["maint -enable -service=NAME", "maint -namespace=team -enable -service=NAME"],
    changes: {
      "dc1 check team/host-1/_service_maintenance:NAME": "deleted",
      "dc1 agent-check team/_service_maintenance:NAME": "deleted",
    },
  },
  {
    run: `services drain ${there} -node=NAME -id=NAME -force -for=2h -reason=move`,
    seed: overriddenService,
    changes: {
      "dc2 check team/NAME/_service_maintenance:NAME:drain": { Notes: "move" },
      "dc2 override team/NAME/NAME/NAME": {
        "Drain.Reason": "move",
        "Drain.Time": "now",
        "Drain.ExpiresAt": "in 2h",
      },
    },
  },
  {
    run: `services undrain ${there} -node=NAME -id=NAME`,
    seed: overriddenService,
    changes: {
      "dc2 check team/NAME/_service_maintenance:NAME:drain": "deleted",
      "dc2 override team/NAME/NAME/NAME": {
        "Drain.Reason": null,
        "Drain.Time": null,
        "Drain.ExpiresAt": null,
        "Drain.AccessorID": null,
      },
    },
  },
  {
    run: `services weight ${there} -node=NAME -id=NAME -weight=9`,
    seed: overriddenService,
    changes: {
      "dc2 service team/NAME/NAME": { "Weights.Passing": 9 },
      "dc2 override team/NAME/NAME/NAME": {
        "Weight.Value": 9,
        "Weight.Reason": null,
        "Weight.Time": "now",
        "Weight.ExpiresAt": null,
      },
    },
  },
  {
    run: `services weight ${there} -node=NAME -id=NAME -reset`,
    seed: overriddenService,
    changes: {
      "dc2 service team/NAME/NAME": { "Weights.Passing": 5 },
      "dc2 override team/NAME/NAME/NAME": {
        "Weight.Value": null,
        "Weight.Reason": null,
        "Weight.Time": null,
        "Weight.ExpiresAt": null,
        "Weight.AccessorID": null,
        "OwnerWeights.Passing": null,
        "OwnerWeights.Warning": null,
      },
    },
  },
  {
    run: `health min-healthy ${there} -percent=40 NAME`,
    seed: catalogService,
    changes: {
      "dc2 system-metadata default/namespace/team/health-floor/NAME": {
        created: { Key: "namespace/team/health-floor/NAME", Value: "40" },
      },
    },
  },
];
