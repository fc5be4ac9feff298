/** Guards Consul agents against config entries that they cannot enforce, or that crash them. */
import { services } from "../../../state/catalog/tables.ts";
import { readEntriesOf } from "../../../state/mesh/config-entries.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { findNilHeaderMerge } from "../../../mesh/chain/nil-headers.ts";
import { foldName } from "../../../state/store/fold-name.ts";
import { featureLevelOf } from "../../../wire/gossip/agent-tags.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import type { ConfigEntry } from "../../../wire/structs/config/entry.ts";
import { restrictionOf } from "../../../wire/structs/config/restrictions.ts";
import type { ScopedContext } from "../../context.ts";
import { features } from "../../../wire/gossip/features.ts";

/**
 * Throws `RpcError` if the entry gains a restriction that a member would drop. An entry that already has one stays
 * writable, so that access can always be revoked; such members cannot read it.
 */
export function refuseUnenforceable(
  { server, scope }: ScopedContext,
  entry: ConfigEntry,
  before: ConfigEntry | undefined,
): void {
  if (
    entry.Kind !== "exported-services" &&
    (entry.Namespace === "default" || entry.Namespace === "*") &&
    before?.Namespace !== entry.Namespace
  ) {
    requireNamespacedMesh({ server, scope }, `A reference to another namespace in ${entry.Kind}`);
  }

  const restriction = restrictionOf(entry);
  if (restriction === undefined || (before && restrictionOf(before)) !== undefined) return;
  // `propose` refuses the entry then, and names the server.
  if (!server.consensus.gate.has(features.addedValues)) return;

  const agent = server.consensus.gate.findOlder(features.meshRestrictions, [
    ...server.pool.members(),
    ...(server.wideAreaMembers?.() ?? []),
  ]);
  if (agent === undefined) return;
  throw new RpcError(
    `${restriction} in ${entry.Kind} requires all agents to run a current Proconsul: ${agent} does not, and its proxies would ignore it. Replace that agent`,
  );
}

/** Throws `RpcError` if a Consul server would panic when it applies the normalized entry. */
export function refuseIfConsulPanics(
  { server: { consensus }, scope }: ScopedContext,
  entry: ConfigEntry,
): void {
  if (entry.Kind !== "service-splitter") return;
  const server = consensus.gate.findOlder(features.nilHeaderMerges);
  if (server === undefined) return;
  const stored = findNilHeaderMerge(readEntriesOf(scope, entry.Kind), entry);
  if (stored === undefined) return;
  throw new RpcError(
    `This write would crash the Consul server ${server}, which cannot merge the header modifiers of nested splitters as they are stored. Write service-splitter ${quoteGo(stored)} again, unchanged, and then retry`,
  );
}

/**
 * Throws `RpcError` if an agent without namespaces takes part in the mesh. It would take a caller of another namespace
 * for the default namespace's service of that name. `subject` begins the message.
 */
export function requireNamespacedMesh({ server, scope }: ScopedContext, subject: string): void {
  const { level } = features.namespacedAgents;
  const inMesh = server.pool
    .members()
    .filter(
      (member) =>
        featureLevelOf(member) < level &&
        services
          .ownedBy(scope.cluster, foldName(member.name))
          .some(({ row }) => row.Kind !== "" || row.Connect.Native),
    );
  const agent = server.consensus.gate.findOlder(features.namespacedAgents, [
    ...inMesh,
    ...(server.wideAreaMembers?.() ?? []),
  ]);
  if (agent !== undefined) {
    throw new RpcError(
      `${subject} requires all agents in the mesh to run a current Proconsul: ${agent} does not, and cannot tell namespaces apart. Replace that agent`,
    );
  }
}
