/** The cluster and namespace that `config sync` and `config export` work on. */
import { readCaller, readTopology, type Topology } from "../../../client/config-sync/cluster.ts";
import { isAclKind } from "../../../client/config-sync/objects.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { anyNamespace, foldNamespace } from "../../../domain/namespaces.ts";
import { listFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, orFail, type CommandContext } from "../../command.ts";

export const targetFlags = {
  ...clientFlags,
  datacenter: serverFlags.datacenter,
  ...tenancyFlags,
  kind: listFlag(
    "Cover only these kinds: acl, config, intentions, acl-policy, acl-role, acl-binding-rule, prepared-query, or a kind of config entry. Takes a list with commas.",
  ),
};

interface Target {
  readonly client: HttpClient;
  readonly namespace: string;
  readonly topology: Topology;
}

/** Rejects with `CommandFailure`. */
export async function openTarget(context: CommandContext<typeof targetFlags>): Promise<Target> {
  const client = await connect(context);
  if (client.namespace === anyNamespace) throw new CommandFailure("Error! One run covers one namespace");
  const topology = await orFail(readTopology(client), readFailure);
  // A request without a namespace uses that of its token.
  const caller =
    !client.namespace && topology.hasAcls ? await orFail(readCaller(client), readFailure) : undefined;
  return { client, topology, namespace: foldNamespace(client.namespace || caller?.Namespace) };
}

/** Leaves out ACLs where they are disabled, and the one kind that secondary datacenters do not replicate. */
export function availableKinds(
  kinds: readonly string[],
  { hasAcls, isSecondary }: Topology,
): readonly string[] {
  return kinds.filter(
    (kind) => (hasAcls || !isAclKind(kind)) && !(isSecondary && kind === "exported-services"),
  );
}

export function readFailure(reason: string): string {
  return `Error reading the cluster: ${reason}`;
}
