import { expect } from "bun:test";
import { join } from "node:path";
import { runCommand } from "../../../tools/harness/cluster.ts";
import { agentService, catalogService, leasedService, overriddenService } from "../seeds.ts";
import type { LibraryRow } from "./row.ts";

const service = {
  address: "192.0.2.1",
  port: 90,
  tags: ["blue"],
  meta: { owner: "shop" },
  weight: 5,
  ttlMs: 600_000,
};

export const serviceRows: readonly LibraryRow[] = [
  // An instance runs where its agent does, whichever datacenter the client queries.
  {
    writer: "Consul.register",
    seed: agentService,
    run: ({ consul, name }) => consul.register({ ...service, name, id: name }),
    changes: {
      "dc1 service team/host-1/NAME": {
        "TaggedAddresses.lan_ipv4.Port": 90,
        "TaggedAddresses.wan.Address": null,
        "TaggedAddresses.wan.Port": null,
        "TaggedAddresses.wan_ipv4.Port": 90,
        Port: 90,
        "Weights.Warning": 1,
        EnableTagOverride: null,
        "Connect.Native": null,
      },
      "dc1 check team/host-1/service:NAME": "deleted",
      "dc1 agent-service team/NAME": {
        Port: 90,
        "TaggedAddresses.lan_ipv4.Port": 90,
        "TaggedAddresses.wan.Address": null,
        "TaggedAddresses.wan.Port": null,
        "TaggedAddresses.wan_ipv4.Port": 90,
        "Weights.Warning": 1,
        EnableTagOverride: null,
        "Connect.Native": null,
      },
      "dc1 agent-check team/service:NAME": "deleted",
      "dc1 check team/host-1/service:NAME:heartbeat": {
        created: {
          Node: "host-1",
          CheckID: "service:NAME:heartbeat",
          Name: "Heartbeat",
          Status: "passing",
          ServiceID: "NAME",
          ServiceName: "NAME",
          "ServiceTags.0": "blue",
          Type: "ttl",
        },
      },
      "dc1 agent-check team/service:NAME:heartbeat": {
        created: {
          Node: "host-1",
          CheckID: "service:NAME:heartbeat",
          Name: "Heartbeat",
          Status: "passing",
          ServiceID: "NAME",
          ServiceName: "NAME",
          "ServiceTags.0": "blue",
          Type: "ttl",
        },
      },
    },
  },
  {
    writer: "Registration.update",
    seed: agentService,
    prepare: async ({ consul, name }) => {
      const instance = await consul.register({ ...service, name, id: name });
      return () => instance.update({ addTags: ["new"] });
    },
    changes: {
      "dc1 service team/host-1/NAME": { "Tags.1": "new" },
      "dc1 check team/host-1/service:NAME:heartbeat": { "ServiceTags.1": "new" },
      "dc1 agent-service team/NAME": { "Tags.1": "new" },
      "dc1 agent-check team/service:NAME:heartbeat": { "ServiceTags.1": "new" },
    },
  },
  {
    writer: "Registration.deregister",
    seed: agentService,
    prepare: async ({ consul, name }) => {
      const instance = await consul.register({ ...service, name, id: name });
      return () => instance.deregister();
    },
    changes: {
      "dc1 service team/host-1/NAME": "deleted",
      "dc1 check team/host-1/service:NAME:heartbeat": "deleted",
      "dc1 agent-service team/NAME": "deleted",
      "dc1 agent-check team/service:NAME:heartbeat": "deleted",
    },
  },
  {
    writer: "Registration.deregister of a lease",
    seed: catalogService,
    prepare: async ({ consul, name }) => {
      const instance = await consul.register({
        ...service,
        name,
        id: name,
        lease: { node: `${name}-leased` },
      });
      return () => instance.deregister();
    },
    changes: {
      "dc2 node default/NAME-leased": "deleted",
      "dc2 service team/NAME-leased/NAME": "deleted",
      "dc2 check team/NAME-leased/lease:NAME": "deleted",
    },
  },
  {
    writer: "Consul.register of a lease, in a process that exits",
    seed: leasedService,
    run: async ({ agent, token, name }) => {
      const script = `
        import { Consul } from ${JSON.stringify(join(import.meta.dirname, "../../../src/sdk/client.ts"))};
        const consul = new Consul({ address: "${agent}", token: "${token}", datacenter: "dc2", namespace: "team" });
        await consul.register({ name: "${name}", id: "${name}", address: "192.0.2.1", lease: { node: "${name}" } });
        process.exit(0);`;

      expect(await runCommand(process.execPath, ["-e", script])).toMatchObject({ code: 0, stderr: "" });
    },
    changes: { "dc2 service team/NAME/NAME": "deleted", "dc2 check team/NAME/lease:NAME": "deleted" },
  },
  {
    writer: "Overrides.drain",
    seed: overriddenService,
    run: ({ consul, name }) =>
      consul.overrides.drain({ node: name, id: name }, { reason: "move", force: true }),
    changes: {
      "dc2 check team/NAME/_service_maintenance:NAME:drain": { Notes: "move" },
      "dc2 override team/NAME/NAME/NAME": {
        "Drain.Reason": "move",
        "Drain.Time": "now",
        "Drain.ExpiresAt": null,
      },
    },
  },
  {
    writer: "Overrides.undrain",
    seed: overriddenService,
    run: ({ consul, name }) => consul.overrides.undrain({ node: name, id: name }),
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
    writer: "Overrides.setWeight",
    seed: overriddenService,
    run: ({ consul, name }) => consul.overrides.setWeight({ node: name, id: name }, 9),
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
    writer: "Overrides.resetWeight",
    seed: overriddenService,
    run: ({ consul, name }) => consul.overrides.resetWeight({ node: name, id: name }),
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
    writer: "Consul.put",
    seed: catalogService,
    run: ({ consul, name }) =>
      consul.put("/v1/catalog/deregister", { body: { Node: name, ServiceID: name } }),
    changes: { "dc2 service team/NAME/NAME": "deleted" },
  },
  {
    writer: "Consul.put with a datacenter in the body",
    seed: catalogService,
    run: ({ consul, name }) =>
      consul.put("/v1/catalog/deregister", { body: { Datacenter: "dc1", Node: name, ServiceID: name } }),
    changes: { "dc1 service team/NAME/NAME": "deleted" },
  },
  {
    writer: "Consul.request",
    seed: catalogService,
    run: ({ consul, name }) =>
      consul.request("PUT", "/v1/catalog/register", { body: { Node: name, Address: "192.0.2.9" } }),
    changes: { "dc2 node default/NAME": { Address: "192.0.2.9" } },
  },
  {
    writer: "Consul.open",
    seed: catalogService,
    run: ({ consul, name }) =>
      consul.open("PUT", "/v1/catalog/deregister", { body: { Datacenter: "", Node: name } }),
    changes: {
      "dc2 node default/NAME": "deleted",
      "dc2 service default/NAME/NAME": "deleted",
      "dc2 service team/NAME/NAME": "deleted",
    },
  },
  {
    writer: "Consul.post",
    seed: catalogService,
    run: ({ consul, name }) => consul.post("/v1/query", { body: { Name: name, Service: { Service: name } } }),
    changes: {
      "dc2 prepared-query default/NAME": { created: { ID: "UUID", Name: "NAME", "Service.Service": "NAME" } },
    },
  },
];
