/**
 * The requests for each read. A line is `[METHOD] TARGET [BODY] [=> TEXT]`, with a path below `/v1/`. The response must
 * contain the text, by default `mine`. A capitalized ID such as `SESSION` is that of the set `mine`. The method may be
 * `STREAM` with a topic, or a DNS type with a name, in which `NS` is the domain of the reader's namespace.
 */
export const lines = (text: string): readonly string[] => text.trim().split(/\s*[\n|]\s*/u);

/** These visit the same number of rows, whatever else the tables hold. */
export const narrowReads = lines(`
  kv/mine/key | kv/mine/key?raw | kv/mine/?recurse | kv/mine/?keys&separator=/
  kv/?match=&after=mine/&limit=1 | kv/?recurse&start=mine/&end=mine0
  kv/?recurse&end=mine0&reverse&limit=1 | kv/mine/?match=key&values | kv/mine/?locked
  kv/mine/?summary => { | kv/mine/jobs/?recurse&items
  PUT txn [{"KV":{"Verb":"get-tree","Key":"mine/"}},{"Service":{"Verb":"get","Node":"mine","Service":{"ID":"mine"}}}]
  kv-history/limits => { | mirror/mine | session/info/SESSION | session/node/mine | locks/mine/shared
  locks/mine/shared?session=SESSION | queue/status/mine/jobs/ => Dead | queue/status/mine/?recurse
  queue/dead/mine/jobs/ | overrides?service=mine | overrides?node=mine
  overrides?node=mine&service-id=mine | catalog/service/mine
  catalog/service/mine?tag=mine&near=mine&node-meta=set:mine | catalog/connect/mine?merge-central-config
  catalog/connect/mine-db | catalog/node/mine | catalog/node-services/mine?merge-central-config
  catalog/gateway-services/mine-ingress | catalog/gateway-services/mine-terminating
  catalog/gateway-services/mine-api | health/service/mine
  health/service/mine?tag=mine&near=mine&node-meta=set:mine&passing | health/service/mine?cached
  health/service/mine?timestamps | health/service/mine?peer=mine | health/service/mine?index=1
  health/service/absent => [] | health/connect/mine?merge-central-config | health/connect/mine-db
  health/ingress/mine | health/checks/mine | health/checks/mine?near=mine&node-meta=set:mine&timestamps
  health/node/mine | health/state/warning | health/floors?service=mine | explain/service/mine/mine
  acl/explain?right=key:read&name=mine&accessor=TOKEN
  POST acl/explain?accessor=TOKEN [{"Right":"key:read","Name":"mine"}]
  POST internal/acl/authorize [{"Resource":"key","Segment":"mine","Access":"read"}] | query/QUERY
  query/mine/execute?near=mine | query/mine-like-this/explain | operator/features => consul-ai
  operator/feature/consul-ai => consul-ai | operator/autopilot/configuration => { | operator/backup => {
  operator/replication => { | status/coordination => | status/queue-restore => | coordinate/node/mine
  namespace/team => team | namespace/team?usage => Keys | acl/token/self => reader
  acl/token/TOKEN?expanded=true | acl/policy/POLICY | acl/policy/name/mine | acl/role/ROLE
  acl/role/name/mine | acl/auth-method/mine | acl/binding-rule/RULE | config/service-defaults/mine
  config/mesh => [] | discovery-chain/mine | POST discovery-chain/mine {"OverrideProtocol":"http"}
  internal/federation-state/mine | connect/intentions/exact?source=mine&destination=mine-db
  connect/intentions/INTENTION | connect/intentions/match?by=destination&name=mine => allow
  POST agent/connect/authorize {"Target":"mine","ClientCertURI":"spiffe://a.consul/ns/default/dc/dc1/svc/mine-db"} => Reason
  connect/ca/roots => RootCert | connect/ca/configuration => consul | agent/connect/ca/roots => RootCert
  agent/connect/ca/peer/mine | agent/connect/ca/callers/mine | peering/mine
  /api/multicluster/v2/exportedservices/mine | internal/ui/node/mine
  internal/ui/gateway-intentions/mine-terminating | STREAM kv:mine/ | STREAM key:mine/key
  STREAM folder:mine/ | STREAM health:mine | STREAM checks:warning | A mine.service.NS
  SRV mine.mine.service.NS | SRV _mine._tcp.service.NS | A mine.connect.NS | A mine.ingress.NS
  A mine.virtual.NS | A mine.api-gateway.NS | A mine.node.consul | A mine.query.consul
  A mine.service.mine.peer.consul | NS consul => server | SOA consul => SOA
  A absent.node.consul => rcode 3 | A absent.example.node.consul => rcode 3 | A mine.example.node.consul => rcode 0
  A absent.node.mine.peer.consul => rcode 3 | TXT mine.node.consul
  A absent.service.NS => rcode 3 | A absent.mine.service.NS => rcode 3 | A _mine._tcp.service.NS
  A absent.connect.NS => rcode 3 | A absent.ingress.NS => rcode 3 | A absent.virtual.NS => rcode
  A absent.query.consul => rcode 3 | A mine-like-this.query.consul | A c0000201.addr.consul => addr
  A service.consul => rcode 0 | A absent.consul => rcode 3
  acl/tokens?policy=POLICY | acl/tokens?role=ROLE | acl/tokens?servicename=mine | acl/tokens?authmethod=mine => []
  acl/roles?policy=POLICY | acl/binding-rules?authmethod=mine
  connect/intentions/check?source=mine&destination=mine-db => true
`);

/** Only the default namespace has the rows of these. */
export const defaultOnlyReads = lines(`
  health/service/mine?peer=mine | agent/connect/ca/callers/mine | /api/multicluster/v2/exportedservices/mine
`);

interface Exception {
  readonly reason: string;
  /** The visits may grow with the data of other namespaces too. */
  readonly spansNamespaces?: true;
  /** Each has reads, and the tables in which their visits may grow. */
  readonly tables: readonly (readonly [reads: string, tables: string])[];
}

export const exceptions: readonly Exception[] = [
  {
    reason: "Lists or filters a whole table.",
    tables: [
      ["mirrors | mirrors/feeds => [", "mirrors other"],
      ["session/list | STREAM sessions", "sessions"],
      ["overrides", "overrides acl-tokens"],
      ["operator/invitations", "invitations"],
      ["catalog/nodes", "nodes"],
      ["catalog/services", "services"],
      ["leases | health/state/any | health/state/passing | STREAM checks:not-passing", "checks"],
      ["health/floors", "system-metadata nodes services checks"],
      ["query", "prepared-queries"],
      ["coordinate/nodes", "coordinates"],
      ["acl/tokens | acl/roles", "acl-tokens acl-roles acl-policies copies scopes"],
      ["acl/policies", "acl-policies"],
      ["acl/auth-methods | internal/ui/oidc-auth-methods => [", "acl-auth-methods"],
      ["acl/binding-rules", "acl-binding-rules"],
      ["config/service-defaults", "config-entries/service-defaults"],
      ["connect/intentions", "config-entries/service-intentions"],
      ["STREAM config", "config-entries"],
      ["internal/federation-states | internal/federation-states/mesh-gateways", "federation-states"],
      ["peerings", "peering"],
      ["STREAM locks", "kvs"],
      ["STREAM catalog | STREAM services | STREAM nodes", "nodes services checks"],
      ["internal/ui/nodes | internal/ui/catalog-overview", "nodes services checks peering scopes other"],
      ["internal/ui/services", "nodes services checks peering scopes other config-entries"],
    ],
  },
  {
    reason: "Covers all namespaces.",
    spansNamespaces: true,
    tables: [
      ["namespaces => team | operator/usage => Nodes", "namespaces scopes other"],
      ["namespaces/services => team | imported-services", "namespaces scopes other services peering"],
      [
        "exported-services | internal/ui/exported-services?peer=mine",
        "namespaces scopes other services config-entries",
      ],
      ["operator/rollback => {", "*"],
    ],
  },
  {
    reason:
      "The agent selects from a list, since Consul's RPC has no narrower request. Servers cache the list.",
    tables: [
      ["kv/?keys&after=mine/&limit=1", "kvs"],
      ["PTR 1.2.0.192.in-addr.arpa | PTR 3.2.0.192.in-addr.arpa", "nodes"],
    ],
  },
  {
    reason: "The agent lists the namespaces, since only that tells it if there is any.",
    spansNamespaces: true,
    tables: [["A service.NS => rcode 0", "namespaces"]],
  },
  {
    reason: "Filters all instances, since Consul's RPC has no narrower request. The agent limits its rate.",
    spansNamespaces: true,
    tables: [["A mcp-server.ai.consul => rcode", "services"]],
  },
  {
    reason: "Searches a history, which is in log order and has a limit in bytes.",
    tables: [
      [
        "kv/mine/?deleted | kv/mine/?recurse&at=INDEX | kv/mine/key?versions | locks/mine/?recurse",
        "KvHistoryLog MetadataLog DeletionLog",
      ],
      ["health/history?service=mine | STREAM transitions:node/mine", "HealthHistoryLog"],
      ["health/timelines?until=2023-11-15T00:00:00Z", "HealthHistoryLog ActivityLog nodes services checks"],
    ],
  },
  {
    reason: "Counts all events for its total, even for a short page.",
    spansNamespaces: true,
    tables: [["activity?limit=1 => {", "ActivityLog AclLog HealthHistoryLog KvHistoryLog acl-tokens kvs"]],
  },
  {
    reason: "Merges the histories. That of the default namespace has the events of the nodes.",
    spansNamespaces: true,
    tables: [
      [
        "activity?search=mine | activity/counts => { | STREAM activity =>",
        "ActivityLog AclLog HealthHistoryLog KvHistoryLog acl-tokens kvs",
      ],
    ],
  },
  {
    reason: "Its index covers all external destinations, since an instance turns one into a service.",
    spansNamespaces: true,
    tables: [
      [
        "connect/intentions/match?by=source&name=mine => allow",
        "config-entries/service-defaults services scopes other",
      ],
    ],
  },
  {
    reason: "Adds up the sizes of the namespaces, to decide if it may pause.",
    spansNamespaces: true,
    tables: [["internal/ui/gateway-services-nodes/mine-ingress", "namespaces scopes"]],
  },
  {
    reason:
      "Any service of any namespace may be a neighbor, through wildcard intentions or the default policy.",
    spansNamespaces: true,
    tables: [["internal/ui/service-topology/mine?kind=", "*"]],
  },
];

/** The `GET` and `POST` routes without a request, by reason. */
export const unmeasured: Readonly<Record<string, string>> = {
  "Reads the agent's own state, or constants.": `
    agent/services | agent/service/a | agent/health/service/id/a | agent/health/service/name/a | agent/checks
    agent/self | agent/version | agent/host | agent/metrics | agent/metrics/history | agent/metrics/stream
    agent/monitor | agent/load | agent/security | acl/record/a | event/list | /debug/pprof/a | openapi.json
    internal/ui/metrics-proxy/a | acl/templated-policies | acl/templated-policy/name/a
    POST acl/templated-policy/preview/a`,
  "Reports on gossip, Raft or the leader's routines.": `
    agent/members | catalog/datacenters | coordinate/datacenters | status/leader | status/peers
    operator/raft/configuration | operator/autopilot/health | operator/autopilot/state | operator/keyring
    operator/load | acl/replication | agent/ready | agent/may-stop`,
  "Repeats the reads of a DNS query.": "agent/dns/explain",
  "Covers whole tables.": "snapshot | agent/diagnose | operator/external-checks",
  "Writes, signs or logs in.": `
    agent/connect/ca/leaf/a | POST operator/invitations | POST query | POST operator/raft/transfer-leader
    POST operator/keyring | POST acl/login | POST acl/logout | POST acl/oidc/auth-url | POST acl/oidc/callback
    POST connect/intentions | POST peering/token | POST peering/establish`,
};

/** The tables that `rows.ts` does not fill, by reason. */
export const unfilled: Readonly<Record<string, string>> = {
  "Has a few rows at most.":
    "connect-ca-config connect-ca-builtin connect-ca-roots autopilot-config free-virtual-ips",
  "Only Consul before 1.9 writes it.": "connect-intentions",
  "Only writes read it.": "invitation-uses sequence-marks",
};
