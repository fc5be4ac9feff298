import type { Seed } from "../rows.ts";
import { globally } from "../seeds.ts";
import { there, type CommandRow } from "./command.ts";

const defaults: Seed = async (world) => {
  await globally(world, "PUT /v1/config", {
    Kind: "service-defaults",
    Name: "NAME",
    Protocol: "http",
    Meta: { owner: "shop" },
    MaxInboundConnections: 5,
    MeshGateway: { Mode: "local" },
  });
};

/** The source `NAME-edge` follows its namesakes of a peer and of another namespace. It is absent without `own`. */
function intentions(own?: object): Seed {
  return async (world) => {
    await defaults(world);

    const Name = "NAME-edge";
    for (const [namespace, other] of [
      ["default", "team"],
      ["team", "default"],
    ] as const) {
      const Sources = [
        { Name, Namespace: namespace, Peer: "east", Action: "allow" },
        { Name, Namespace: other, Action: "allow" },
        ...(own === undefined ? [] : [{ Name, Description: "old", ...own }]),
      ];
      const entry = { Kind: "service-intentions", Name: "NAME", Meta: { owner: "shop" }, Sources };
      await world.call({ datacenter: "dc2", namespace }, "PUT /v1/config", entry);
    }
  };
}

/** The listener has the service of both namespaces. */
function gateway(intention?: object): Seed {
  return async (world) => {
    await intentions(intention)(world);

    const Services = ["default", "team"].map((Namespace) => ({
      Name: "NAME",
      Namespace,
      Hosts: [`${Namespace}.example`],
      MaxConnections: 5,
    }));
    await globally(world, "PUT /v1/config", {
      Kind: "ingress-gateway",
      Name: "NAME-edge",
      Meta: { owner: "shop" },
      TLS: { Enabled: true },
      Defaults: { MaxConnections: 9 },
      Listeners: [{ Port: 8080, Protocol: "http", Services }],
    });
  };
}

const exported: Seed = async (world) => {
  const Services = ["default", "team"].map((Namespace) => ({
    Name: "NAME",
    Namespace,
    Consumers: [{ Peer: "east" }],
  }));
  const entry = { Kind: "exported-services", Name: "default", Meta: { owner: "shop" }, Services };
  await world.call({ datacenter: "dc1", namespace: "default" }, "PUT /v1/config", entry);
};

const allow = { Action: "allow" };
const httpRules = { Permissions: [{ Action: "allow", HTTP: { PathPrefix: "/public" } }] };

export const meshRows: readonly CommandRow[] = [
  {
    run: `config write ${there} DIR/entry.json`,
    seed: defaults,
    files: { "entry.json": { Kind: "service-defaults", Name: "NAME", Protocol: "grpc" } },
    changes: {
      "dc1 service-defaults team/NAME": {
        Protocol: "grpc",
        "MeshGateway.Mode": null,
        MaxInboundConnections: null,
        "Meta.owner": null,
      },
    },
  },
  {
    run: `config delete ${there} -kind=service-defaults -name=NAME`,
    seed: defaults,
    changes: { "dc1 service-defaults team/NAME": "deleted" },
  },
  {
    run: `intention create ${there} -deny -meta=owner=shop web NAME`,
    seed: defaults,
    changes: {
      "dc1 service-intentions team/NAME": {
        created: {
          Kind: "service-intentions",
          Name: "NAME",
          "Sources.0.Name": "web",
          "Sources.0.Action": "deny",
          "Sources.0.Precedence": 9,
          "Sources.0.LegacyID": "UUID",
          "Sources.0.Type": "consul",
          "Sources.0.LegacyMeta.owner": "shop",
        },
      },
    },
  },
  {
    run: `intention create ${there} -replace -deny NAME-edge NAME`,
    seed: intentions(allow),
    changes: {
      "dc1 service-intentions team/NAME": { "Sources.2.Action": "deny", "Sources.2.Description": null },
    },
  },
  {
    run: `intention delete ${there} NAME-edge NAME`,
    seed: intentions(allow),
    changes: {
      "dc1 service-intentions team/NAME": {
        "Sources.2.Name": null,
        "Sources.2.Action": null,
        "Sources.2.Precedence": null,
        "Sources.2.Type": null,
        "Sources.2.Description": null,
      },
    },
  },
  {
    run: "connect expose -ingress-gateway=NAME-edge -service=NAME -port=8080 -protocol=http -host=new.example",
    seed: gateway(allow),
    changes: {
      "dc1 ingress-gateway default/NAME-edge": {
        "Listeners.0.Services.0.Hosts.0": "team.example",
        "Listeners.0.Services.0.Namespace": "team",
        "Listeners.0.Services.1.Hosts.0": "new.example",
        "Listeners.0.Services.1.Namespace": null,
      },
    },
  },
  {
    run: `connect expose ${there} -ingress-gateway=NAME-edge -service=NAME -port=8080 -protocol=http -host=new.example`,
    seed: intentions(),
    changes: {
      "dc1 service-intentions team/NAME": {
        "Sources.2.Name": "NAME-edge",
        "Sources.2.Action": "allow",
        "Sources.2.Precedence": 9,
        "Sources.2.Type": "consul",
      },
      "dc1 ingress-gateway team/NAME-edge": {
        created: {
          Kind: "ingress-gateway",
          Name: "NAME-edge",
          "Listeners.0.Port": 8080,
          "Listeners.0.Protocol": "http",
          "Listeners.0.Services.0.Name": "NAME",
          "Listeners.0.Services.0.Hosts.0": "new.example",
        },
      },
    },
  },
  {
    run: "connect expose -namespace=team -ingress-gateway=NAME-edge -service=NAME -port=8080 -protocol=http -host=new.example",
    seed: gateway(httpRules),
    warning: "HTTP",
    changes: {
      "dc1 ingress-gateway team/NAME-edge": {
        "Listeners.0.Services.1.Hosts.0": "new.example",
        "Listeners.0.Services.1.Namespace": null,
      },
    },
  },
  {
    run: `connect expose ${there} -ingress-gateway=NAME-edge -service=default/NAME -port=8080 -protocol=http -host=new.example`,
    seed: gateway(),
    error: "namespace",
    changes: {},
  },
  {
    run: "connect expose -namespace=team -ingress-gateway=NAME-edge -service=NAME -port=8080 -protocol=http",
    seed: intentions({ Action: "deny" }),
    before: [
      "connect expose -namespace=team -ingress-gateway=NAME-edge -service=NAME -port=8080 -protocol=http -host=old.example",
    ],
    changes: { "dc1 ingress-gateway team/NAME-edge": { "Listeners.0.Services.0.Hosts.0": null } },
  },
  {
    run: "services export -namespace=team -name=NAME -consumer-peers=west",
    seed: exported,
    changes: { "dc1 exported-services default/default": { "Services.1.Consumers.1.Peer": "west" } },
  },
  {
    run: `services export ${there} -name=NAME -consumer-peers=west`,
    seed: exported,
    error: "must not target secondary datacenters",
    changes: {},
  },
];
