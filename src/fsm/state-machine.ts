/** Lists all log commands and snapshot parts. */
import { aclAuthMethods, aclBindingRules, aclPolicies, aclRoles, aclTokens } from "../state/acl/tables.ts";
import { autopilotConfigs } from "../state/cluster/autopilot.ts";
import { caConfigs, caProviderStates, caRoots } from "../state/mesh/ca.ts";
import { configEntries, legacyIntentions } from "../state/mesh/config-entries.ts";
import { federationStates } from "../state/mesh/federation-states.ts";
import { peerings, peeringSecrets, trustBundles } from "../state/peering/peerings.ts";
import { freeVirtualIps, virtualIps } from "../state/mesh/virtual-ips.ts";
import { preparedQueries } from "../state/queries/prepared-queries.ts";
import type { StateStore } from "../state/store/store.ts";
import { aclCommands } from "./acl/acl-commands.ts";
import { leaderCommand, recordedNamespaceCommand } from "./activity/commands.ts";
import { autopilotCommand } from "./autopilot-commands.ts";
import { caCommands } from "./mesh/ca-commands.ts";
import { catalogPart, deregisterCommand, registerCommand } from "./catalog/catalog-commands.ts";
import { tablePart, type AnyCommand, type SnapshotPart } from "./command.ts";
import { configCommands } from "./mesh/config-commands.ts";
import { coordinateCommand, coordinatePart } from "./catalog/coordinate-commands.ts";
import { federationCommand } from "./federation/federation-commands.ts";
import { Fsm } from "./fsm.ts";
import { historyPart } from "./kv/history-records.ts";
import { kvsCommand, tombstoneCommand, tombstonePart } from "./kv/commands.ts";
import { kvHistoryCommand } from "./kv/history-commands.ts";
import { legacyAclCommand } from "./acl/legacy-tokens.ts";
import { envelopeCommand, namespacesPart } from "./namespaces/envelopes.ts";
import { opaquePart, tolerantPart } from "./opaque-records.ts";
import { peeringCommands } from "./peering/peering-commands.ts";
import { preparedQueryCommand } from "./queries/prepared-query-commands.ts";
import { sessionCommand } from "./sessions/commands.ts";
import { systemMetadataCommand, systemMetadataPart } from "./system-commands.ts";
import { extendedTxnCommand, txnCommand } from "./txn/commands.ts";
import { manualVirtualIps } from "./mesh/virtual-ip-commands.ts";
import { coordinationCommand } from "./locks/command.ts";
import { crossNamespaceTxnCommand } from "./namespaces/txn-command.ts";
import { storedTables } from "../state/stored-tables.ts";
import { mirrorCommand } from "./mirrors/command.ts";
import { advanceCommand } from "./queues/advance-command.ts";
import { queueCommand } from "./queues/command.ts";
import { overrideCommand } from "./overrides/command.ts";
import { invitationCommand } from "./joining/command.ts";

const commands: readonly AnyCommand[] = [
  registerCommand,
  deregisterCommand,
  manualVirtualIps,
  coordinateCommand,
  kvsCommand,
  tombstoneCommand,
  kvHistoryCommand,
  sessionCommand,
  preparedQueryCommand,
  txnCommand,
  extendedTxnCommand,
  coordinationCommand,
  queueCommand,
  advanceCommand,
  mirrorCommand,
  overrideCommand,
  invitationCommand,
  autopilotCommand,
  systemMetadataCommand,
  federationCommand,
  leaderCommand,
  ...aclCommands,
  legacyAclCommand,
  ...caCommands,
  ...configCommands,
  ...peeringCommands,
];

/** In Consul's order where it matters: virtual IPs before the catalog, and nodes before the rows that refer to them. */
const snapshotParts: readonly SnapshotPart[] = [
  tolerantPart(virtualIps),
  tolerantPart(freeVirtualIps),
  catalogPart,
  coordinatePart,
  ...storedTables.map(tablePart),
  tombstonePart,
  historyPart,
  tablePart(preparedQueries),
  tablePart(autopilotConfigs),
  // Records of ACLs before Consul 1.4.
  ...[4, 10, 11].map(opaquePart),
  tolerantPart(legacyIntentions),
  tolerantPart(caRoots),
  tolerantPart(caProviderStates),
  tolerantPart(caConfigs),
  tolerantPart(aclTokens.table),
  tolerantPart(aclPolicies.table),
  tolerantPart(configEntries),
  tolerantPart(aclRoles.table),
  tolerantPart(aclBindingRules.table),
  tolerantPart(aclAuthMethods.table),
  tolerantPart(federationStates),
  opaquePart(42),
  // After config entries: Consul would assign virtual addresses anew while it restores them.
  systemMetadataPart,
  tablePart(peerings),
  tablePart(trustBundles),
  tablePart(peeringSecrets),
];

/** The parts of the tables and cells that each namespace has. */
const namespaceParts: readonly SnapshotPart[] = [
  tablePart(aclTokens.table),
  tablePart(aclPolicies.table),
  tablePart(aclRoles.table),
  tablePart(aclBindingRules.table),
  tablePart(aclAuthMethods.table),
  catalogPart,
  ...storedTables.filter(({ spec }) => spec.level === "scope").map(tablePart),
  tombstonePart,
  historyPart,
];

/** The commands that may write keys. */
export const keyCommands: readonly AnyCommand[] = [...commands, crossNamespaceTxnCommand].filter(
  (command) => "keys" in command,
);

export function stateMachine(store: StateStore): Fsm {
  return new Fsm(
    store,
    [...commands, recordedNamespaceCommand, crossNamespaceTxnCommand, envelopeCommand(commands)],
    [...snapshotParts, namespacesPart(namespaceParts)],
  );
}
