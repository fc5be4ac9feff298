/**
 * The requests for each write, in an order in which they undo each other. A line is `METHOD TARGET [BODY] [=> NAME]`,
 * with a path below `/v1/`. `$NAME` stands for the ID, the secret or the key in that response, and `$JWT` and `$METHOD`
 * for a login. `WAIT MS` lets the leader's timers fire. Only the default namespace sends a line that starts with `!`.
 */
import { lines } from "./reads.ts";

const on = '"Node":"mine","SkipNodeUpdate":true';
const proxy = '"Kind":"connect-proxy","Port":80,"Proxy":{"DestinationServiceName":"job"}';
const id = (last: number): string => `cccccccc-0000-4000-8000-00000000000${last}`;

const keys = `
  PUT kv-history/rule {"Prefix":"new/"}
  PUT kv/new/key?idempotency-key=$ROUND a | PUT kv/new/key b | PUT kv-history/revert?key=new/key&version=$INDEX
  PUT txn [{"KV":{"Verb":"set","Key":"new/txn"}},{"KV":{"Verb":"delete-tree","Key":"new/txn"}}]
  PUT kv-batch {"Verb":"set","Key":"new/batch"} | PUT kv/new/ttl?ttl=1s a | WAIT 1100
  PUT session/create {"Node":"mine","NodeChecks":[],"TTL":"1h","LockDelay":"0s"} => SESSION
  PUT session/renew/$SESSION | PUT kv/new/lock?acquire=$SESSION&queue=0s | PUT kv/new/lock?release=$SESSION
  PUT barrier/new/gate?session=$SESSION&count=1
  PUT kv/new/q/?sequence&delay=1s a | WAIT 1100 | PUT queue/claim/new/q/?session=$SESSION => ITEM
  PUT queue/ack/$ITEM?session=$SESSION | PUT queue/settings/new/q/?max-attempts=1 | PUT kv/new/q/?sequence b
  PUT queue/claim/new/q/?session=$SESSION => ITEM | PUT queue/release/$ITEM?session=$SESSION
  PUT queue/retry/$ITEM | PUT queue/claim/new/q/?session=$SESSION | PUT session/destroy/$SESSION
  DELETE queue/dead/new/q/?recurse | DELETE queue/settings/new/q/ | DELETE kv/new/key | DELETE kv/new/?recurse
  PUT kv-history/purge?key=new/&recurse | PUT kv-history/limits {"Rules":[{"Prefix":"new/","MaxVersions":9}]}
  PUT kv-history/rule {"Prefix":"new/","ListsChanges":true}
  PUT kv-history/limits {} | PUT mirror/new {"From":["127.0.0.1:1"],"Prefix":"new-copy/"}
  PUT mirror/new/pause | PUT mirror/new/resume | DELETE mirror/new`;

const catalog = `
  !PUT catalog/register {"Node":"new.example","ID":"${id(1)}","Address":"192.0.2.8","Check":{"CheckID":"up"}}
  !PUT catalog/register {"Node":"renamed","ID":"${id(1)}","Address":"192.0.2.8"}
  !PUT coordinate/update {"Node":"renamed","Coord":{"Vec":[1,1,0,0,0,0,0,0],"Error":1,"Height":1}}
  !PUT override/node-drain/renamed?force | !DELETE override/node-drain/renamed
  !PUT override/node-weight/renamed?weight=2 | !DELETE override/node-weight/renamed
  !PUT catalog/deregister {"Node":"renamed"} | !DELETE operator/machine/renamed
  PUT catalog/register {${on},"Service":{"Service":"new"},"Check":{"CheckID":"new","ServiceID":"new"}}
  PUT catalog/register {${on},"Service":{"Service":"new","Tags":["changed"]}}
  PUT override/drain?service=new&force&for=1s | WAIT 1100 | PUT override/drain?node=mine&service-id=new&force
  DELETE override/drain?node=mine&service-id=new | PUT override/weight?service=new&weight=2
  DELETE override/weight?service=new | PUT health/floor/new {"MinHealthyPercent":50} | WAIT 300
  PUT catalog/register {${on},"Check":{"CheckID":"new","ServiceID":"new","Status":"passing"}} | WAIT 300
  DELETE health/floor/new | WAIT 300 | PUT catalog/deregister {"Node":"mine","ServiceID":"new"}
  PUT catalog/register {${on},"Service":{"Service":"job-proxy",${proxy}}}
  PUT internal/service-virtual-ip {"Service":"job","ManualVIPs":["198.51.100.1"]}
  PUT catalog/deregister {"Node":"mine","ServiceID":"job-proxy"}
  PUT lease/register {"Node":"brief","Address":"192.0.2.7","TTL":"1h","Service":{"Name":"brief"}}
  PUT lease/renew/brief/brief {"Status":"warning"} | PUT lease/update/brief/brief {"AddTags":["new"]}
  PUT lease/revoke/brief/brief
  !POST query {"Name":"new","Service":{"Service":"new"}} => QUERY
  !PUT query/$QUERY {"Name":"new-","Template":{"Type":"name_prefix_match"},"Service":{"Service":"new"}}
  !DELETE query/$QUERY`;

const mesh = `
  PUT config {"Kind":"service-defaults","Name":"new","Protocol":"http"}
  PUT config {"Kind":"service-resolver","Name":"new","ConnectTimeout":"1s"}
  PUT config {"Kind":"service-router","Name":"new"}
  PUT config {"Kind":"terminating-gateway","Name":"new","Services":[{"Name":"outside"}]}
  DELETE config/terminating-gateway/new | DELETE config/service-router/new | DELETE config/service-resolver/new
  DELETE config/service-defaults/new
  PUT config {"Kind":"tcp-route","Name":"new","Services":[{"Name":"new"}]} | DELETE config/tcp-route/new
  PUT connect/intentions/exact?source=a&destination=new {"Action":"allow"}
  DELETE connect/intentions/exact?source=a&destination=new
  POST connect/intentions {"SourceName":"a","DestinationName":"old","Action":"allow"} => INTENTION
  PUT connect/intentions/$INTENTION {"SourceName":"a","DestinationName":"old","Action":"deny"}
  DELETE connect/intentions/$INTENTION
  !POST peering/token {"PeerName":"new","ServerExternalAddresses":["192.0.2.1:1"]} | !DELETE peering/new
  !PUT /api/multicluster/v2/exportedservices/new {"data":{"services":["new"],"consumers":[{"peer":"mine"}]}}
  !DELETE /api/multicluster/v2/exportedservices/new`;

const access = `
  PUT acl/policy {"Name":"new"} => POLICY | PUT acl/policy/$POLICY {"Name":"new","Description":"b"}
  PUT acl/role {"Name":"new","Policies":[{"Name":"new"}]} => ROLE | PUT acl/role/$ROLE {"Name":"new"}
  PUT acl/token {"Roles":[{"Name":"new"}],"ExpirationTTL":"1h"} => TOKEN
  PUT acl/token/$TOKEN {"Policies":[{"Name":"new"}]} | PUT acl/token/$TOKEN/clone {} => CLONE
  DELETE acl/token/$CLONE | DELETE acl/token/$TOKEN | DELETE acl/role/$ROLE | DELETE acl/policy/$POLICY
  PUT acl/auth-method $METHOD | PUT acl/auth-method/new $METHOD
  PUT acl/binding-rule {"AuthMethod":"new","BindType":"service","BindName":"a"} => RULE
  PUT acl/binding-rule/$RULE {"BindType":"service","BindName":"b"}
  POST acl/login {"AuthMethod":"new","BearerToken":"$JWT"} => SECRET | POST acl/logout
  POST acl/login {"AuthMethod":"new","BearerToken":"$JWT"} | DELETE acl/binding-rule/$RULE
  DELETE acl/auth-method/new`;

const cluster = `
  !PUT namespace {"Name":"new"} | !PUT namespace/new {"Description":"b"} | !DELETE namespace/new
  !PUT operator/autopilot/configuration {"MaxTrailingLogs":$INDEX} | !PUT operator/backup {"MaxAge":"2h"}
  !PUT operator/feature/consul-ai {"Enabled":true} | !DELETE operator/invitation/$INVITATION`;

/** The last line covers the routines that run every minute or more often. */
export const writes = [keys, catalog, mesh, access, cluster, "WAIT 60000"].flatMap(lines);

interface Exception {
  readonly reason: string;
  /** Matches lines of `writes`. */
  readonly writes: RegExp;
  /** The tables in which their visits may grow. */
  readonly tables: string;
}

const kinds = (names: string): string => names.replaceAll(/\S+/gu, "config-entries/$&");
const chains = kinds("service-defaults service-resolver");

export const exceptions: readonly Exception[] = [
  {
    reason: "The check of config entries is part of the command, so it must decide alike on every release.",
    writes: /^!?(?:PUT|DELETE) (?:config|\/api\/multicluster)/u,
    tables: `${chains} ${kinds("service-intentions ingress-gateway terminating-gateway")}`,
  },
  {
    reason:
      "A change of a route binds all routes anew, in slices, so that no order of writes affects the result.",
    writes: /tcp-route/u,
    tables: `copies ${kinds("api-gateway bound-api-gateway tcp-route")}`,
  },
  {
    reason: "A write of a key or a mirror visits the mirrors of its namespace, which are at most 64.",
    writes: /^(?:PUT|DELETE) (?:kv|txn|queue|barrier|session\/destroy|mirror)|^WAIT/u,
    tables: "mirrors",
  },
  {
    reason: "Each running mirror looks for due changes on a timer of its own.",
    writes: /^WAIT/u,
    tables: "scopes",
  },
  {
    reason: "Searches or cuts a history, which is in log order and has a limit in bytes.",
    writes: /kv-history/u,
    tables: "KvHistoryLog MetadataLog",
  },
  {
    reason:
      "The limits of the key history apply to each namespace, and to the keys in the bounded change log.",
    writes: /kv-history\/(?:limits|rule)/u,
    tables: "namespaces scopes system-metadata kvs",
  },
  {
    reason:
      "A removed node's outputs leave the health history of each namespace that once had an instance there.",
    writes: /\{"Node":"renamed"(?:\}|,"ID")|lease\/revoke/u,
    tables: "namespaces scopes",
  },
  {
    reason:
      "The leader evaluates all minimum healthy shares of a namespace together, at most four times a second.",
    writes: /health\/floor|^WAIT|"ServiceID":"new","Status"/u,
    tables: "system-metadata",
  },
  {
    reason: "The leader compares the list of namespaces with those whose routines it runs.",
    writes: /^!(?:PUT|DELETE) namespace/u,
    tables: "namespaces",
  },
  {
    reason: "A namespace may have imports from each peer.",
    writes: /^!DELETE namespace/u,
    tables: "scopes",
  },
  {
    reason: "The leader looks for deleted peerings in the list of all, when one of them changes.",
    writes: /peering/u,
    tables: "peering",
  },
  {
    reason: "Reports or expires invitations, which are at most 1,000.",
    writes: /operator\/(?:machine|invitation)/u,
    tables: "invitations",
  },
  {
    reason: "The cache of validators drops those of deleted auth methods each time that it has doubled.",
    writes: /^PUT acl\/binding-rule /u,
    tables: "acl-auth-methods scopes",
  },
  {
    reason: "Periodic rounds sweep leases, invitations and the key history, and report on mirrors.",
    writes: /^WAIT 60000/u,
    tables: "checks nodes node-tenants namespaces invitations KvHistoryLog other",
  },
];

/** The routes other than `GET` that have no request here or in `reads.ts`, by reason. */
export const unmeasured: Readonly<Record<string, string>> = {
  "Changes the agent's own state. It reaches the catalog as a registration or a deregistration.": `
    PUT agent/service/register | PUT agent/service-update/a | PUT agent/service/deregister/a
    PUT agent/service/maintenance/a | PUT agent/check/register | PUT agent/check/deregister/a
    PUT agent/check/pass/a | PUT agent/check/warn/a | PUT agent/check/fail/a | PUT agent/check/update/a
    PUT agent/maintenance`,
  "Stores no row.": `
    PUT agent/reload | PUT agent/token/a | PUT acl/record/a | DELETE acl/record/a | PUT event/fire/a
    POST acl/templated-policy/preview/a | POST acl/oidc/auth-url`,
  "Acts on gossip or Raft.": `
    PUT agent/join/a | PUT agent/force-leave/a | PUT agent/leave | PUT agent/may-stop | DELETE operator/raft/peer
    POST operator/raft/transfer-leader | POST operator/keyring | PUT operator/keyring | DELETE operator/keyring`,
  "Covers whole tables.": "PUT snapshot | PUT operator/verify",
  "Needs a provider, a peer, a primary datacenter or an agents' CA.":
    "POST acl/oidc/callback | POST peering/establish | PUT operator/replication | POST operator/invitations",
  "Happens once in a cluster's life, or with a new CA.": "PUT acl/bootstrap | PUT connect/ca/configuration",
};

/** The files below `src/server` that create a leader's routine. Those under "" run beside the writes. */
export const routines: Readonly<Record<string, string>> = {
  "": `
    catalog/floor-monitor | catalog/health-recording | federation/federation-maintenance | joining/reaper
    kv/history-listing | kv/kv-history-trim | leader/clock-steps
    leader/cluster-id | leases/expiry | locks/timeouts
    mesh/gateway-binding | mesh/virtual-ip-release | namespaces/history-shrinking | namespaces/removal
    overrides/expiry | peering/peering-removal | queues/delays`,
  "Compares a whole table with the primary datacenter's, as Consul's RPCs require.":
    "mesh/config/entry-replication | namespaces/replication",
  "Converts or replicates the intentions of Consul before 1.9.": "mesh/config/intention-format",
  "Keeps a connection to each peer.": "peering/peering-dialing | peering/peering-work",
  "Compares the last index of each service in a changed namespace, every ten seconds.":
    "catalog/health-metrics",
  "Reads the Raft log.": "rollback/log-cleaner",
  "Is the loop of the others.": "leader/controller",
};
