/** The commands that change a cluster and have no row. */

/** Writers by the file that tests them. They act on processes, membership or whole clusters, which the rows share. */
export const testedElsewhere: Readonly<Record<string, readonly string[]>> = {
  "src/cli/commands/acl/acl-commands.test.ts": ["acl bootstrap", "acl set-agent-token"],
  "src/cli/commands/acl/record.test.ts": ["acl record start", "acl record stop"],
  "src/cli/commands/agent-commands.test.ts": ["force-leave", "join", "leave"],
  "src/cli/commands/cluster-commands.test.ts": ["operator raft remove-peer", "operator raft transfer-leader"],
  "src/cli/commands/connect/envoy.test.ts": ["connect envoy"],
  "src/cli/commands/joining/commands.test.ts": ["cluster remove"],
  "src/cli/commands/migrate/tokens.test.ts": ["migrate tokens"],
  "src/cli/commands/operator/operator-lists.test.ts": ["operator feature set"],
  "test/agent/reload.test.ts": ["agent", "reload"],
  "test/agent/remote-exec.test.ts": ["exec"],
  "test/kv/erased-values.test.ts": ["kv keep"],
  "test/cli/sites-each.test.ts": ["sites each"],
  "test/cli/sites-rollout.test.ts": ["sites rollout"],
  "test/cluster/damage.test.ts": ["operator recover salvage"],
  "test/cluster/events-keyring.test.ts": ["keyring"],
  "test/cluster/recovery.test.ts": ["operator may-stop", "operator recover apply"],
  "test/cluster/replication-pause.test.ts": ["operator resume-replication"],
  "test/config-sync/protections.test.ts": ["config sync"],
  "test/joining/invitations.test.ts": ["cluster invite", "operator rollback check"],
  "test/joining/setup.test.ts": ["cluster init", "cluster join"],
  "test/mesh/peering-mesh.test.ts": ["connect proxy"],
  "test/mesh/peering.test.ts": ["peering establish"],
  "test/mesh/redirect-traffic.test.ts": ["connect redirect-traffic"],
  "test/snapshot/backups.test.ts": ["snapshot agent"],
};
