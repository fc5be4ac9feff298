/** Command groups such as `kv` and `operator raft`. Run alone, they print their help. */
import { must } from "../../lib/assert.ts";
import { renderHelp } from "../../lib/go/help-page.ts";
import type { Command } from "../command.ts";

interface Group {
  /** Usage line after the group name. */
  readonly tail: string;
  readonly about: string;
}

const withArgs = "<subcommand> [options] [args]";

const groups: Readonly<Record<string, Group>> = {
  acl: {
    tail: withArgs,
    about:
      "Manages ACL tokens, policies and roles. Start with:\n\n    $ {program} acl bootstrap\n\nA unique prefix of an ID is enough. With -format=json, the commands print all fields.",
  },
  "acl auth-method": {
    tail: withArgs,
    about: "Auth methods exchange credentials of an external identity provider for ACL tokens.",
  },
  "acl binding-rule": {
    tail: withArgs,
    about: "Binding rules determine the permissions of tokens created by an auth method.",
  },
  "acl policy": { tail: withArgs, about: "Policies are named sets of rules." },
  "acl record": {
    tail: withArgs,
    about: `Records the permissions that a token uses, and generates a least-privilege policy.

    $ {program} acl record start ACCESSOR-ID
    $ {program} acl record show ACCESSOR-ID`,
  },
  "acl role": { tail: withArgs, about: "Roles are named sets of policies and identities." },
  "acl templated-policy": {
    tail: withArgs,
    about: "Templated policies are built-in rule sets for tokens and roles.",
  },
  "acl token": { tail: withArgs, about: "Tokens authenticate requests, and link to policies and roles." },
  catalog: {
    tail: withArgs,
    about: `Queries the catalog of the datacenter.

    $ {program} catalog datacenters
    $ {program} catalog nodes
    $ {program} catalog services`,
  },
  cluster: {
    tail: withArgs,
    about: "Creates a cluster with TLS, gossip encryption and ACLs, and adds machines to it by invitation.",
  },
  config: {
    tail: withArgs,
    about: "Config entries hold centralized configuration for services and the service mesh.",
  },
  connect: { tail: withArgs, about: "The service mesh: its certificate authority and its proxies." },
  "connect ca": { tail: withArgs, about: "The certificate authority of the service mesh." },
  health: {
    tail: withArgs,
    about: `Shows the health of a service's instances and the status changes of checks, and sets the minimum
healthy share of a service.

    $ {program} health service web
    $ {program} health history -service=web`,
  },
  intention: { tail: withArgs, about: "Intentions define which services may connect to each other." },
  kv: {
    tail: withArgs,
    about: `Reads and writes the key-value store.

    $ {program} kv put shop/color blue
    $ {program} kv get shop/color
    $ {program} kv get -detailed shop/color
    $ {program} kv delete shop/color`,
  },
  migrate: { tail: "<subcommand> [options]", about: "Prepares a running Consul cluster for the switch." },
  mirror: {
    tail: withArgs,
    about: `Manages mirrors. A mirror copies a KV prefix from another cluster, and keeps serving it while that one is down.

    $ {program} mirror create -name=config -from=http://hub.example.com:8500 -prefix=app/
    $ {program} mirror list`,
  },
  namespace: {
    tail: withArgs,
    about: "Namespaces give teams their own keys, services and administrators, with optional quotas.",
  },
  operator: {
    tail: "<subcommand> [options]",
    about: `Low-level tools for cluster operators. They can cause an outage: read a command's help first.
With ACLs enabled, the token requires operator permissions.`,
  },
  "operator autopilot": {
    tail: "<subcommand> [options]",
    about: "Autopilot monitors server health and removes dead servers.",
  },
  "operator feature": { tail: withArgs, about: "Shows and sets the feature gates of Consul 2.1." },
  "operator raft": { tail: "<subcommand> [options]", about: "Manages the Raft peer set." },
  "operator recover": {
    tail: withArgs,
    about: `Rebuilds a cluster from its surviving servers after a permanent loss of quorum. Run "{program} operator
diagnose" first. Then stop the survivors, and use inspect, plan and apply in this order. Use salvage only if every
copy of the log is damaged.`,
  },
  "operator rollback": { tail: withArgs, about: "Prepares a return to Consul or the previous release." },
  "operator upgrade": { tail: withArgs, about: "Prepares an upgrade of the servers." },
  "operator usage": { tail: "<subcommand> [options] [args]", about: "Reports usage of the cluster." },
  peering: {
    tail: withArgs,
    about: `Manages cluster peering, which lets independent clusters use each other's services.

    $ {program} peering generate-token -name west
    $ {program} peering establish -name east -peering-token <token>
    $ {program} peering list`,
  },
  queue: {
    tail: withArgs,
    about: `Appends items to a work queue in the KV store, and processes each until a worker succeeds or
it becomes a dead letter.`,
  },
  services: {
    tail: withArgs,
    about: `Registers, updates and removes services of the local agent, and drains or reweights instances on any
node. To list the services of the whole datacenter, see "{program} catalog".`,
  },
  sites: {
    tail: withArgs,
    about: `Works with many independent clusters at once. A file in HCL or JSON lists them:

    defaults {
      ca_file = "ca.pem"
    }
    site "ams" {
      address    = "https://ams.example.com:8501"
      token_file = "tokens/ams"
      wave       = 1
      labels     = { region = "eu" }
    }

Further keys are addresses (a list for failover, instead of address), token_env, namespace, ui_url, ca_path, cert_file,
key_file, tls_server_name and tls_skip_verify. Paths are relative to the file.
CONSUL_HTTP_TOKEN and the other connection variables do not apply. Sites may run Consul.

    $ {program} sites status -sites=sites.hcl`,
  },
  snapshot: {
    tail: withArgs,
    about: `Saves and restores the servers' state: KV entries, catalog, prepared queries, sessions and ACLs.

    $ {program} snapshot save backup.snap
    $ {program} snapshot inspect backup.snap
    $ {program} snapshot restore backup.snap`,
  },
  tls: {
    tail: "<subcommand> <subcommand> [options]",
    about: `Creates TLS certificates for the agents of a cluster: first a CA, then the certificates that it signs.

    $ {program} tls ca create
    $ {program} tls cert create -server
    $ {program} tls cert create -client`,
  },
  "tls ca": {
    tail: "<subcommand> [options]",
    about: `Creates the certificate authority of a cluster.

    $ {program} tls ca create
    ==> Saved consul-agent-ca.pem
    ==> Saved consul-agent-ca-key.pem`,
  },
  "tls cert": {
    tail: "<subcommand> [options]",
    about: `Creates certificates signed by the cluster's CA, or by one of your own.

    $ {program} tls cert create -server
    $ {program} tls cert create -server -ca my-ca.pem -key my-ca-key.pem`,
  },
  troubleshoot: {
    tail: withArgs,
    about: "Diagnoses names that do not resolve, and connectivity problems between services or agents.",
  },
};

/** Returns a group's command. The subcommand list is appended when help is printed. */
export function groupCommand(name: string): Command {
  const group = must(groups[name], `the group ${name} has a row`);
  const page = { usage: `${name} ${group.tail}`, about: group.about, flags: {}, writes: "nothing" } as const;
  return {
    helpOnly: true,
    page,
    help: (programName) => renderHelp(page, programName),
    run: async () => 1,
  };
}
