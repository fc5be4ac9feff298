/** Selects the instances of `services drain`, `undrain` and `weight`. */
import { catalogNodes, catalogServices } from "../../../client/catalog/catalog.ts";
import { nodeInfo } from "../../../client/catalog/health.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { mayBeFiltered } from "../../../client/http/indexed-read.ts";
import type { ClientSettings } from "../../../client/http/settings.ts";
import type { OverrideTarget } from "../../../client/overrides/overrides.ts";
import { boolFlag, optionalStringFlag } from "../../../lib/go/flag-table.ts";
import { suggestWord } from "../../../lib/text/near-word.ts";
import { clientFlags, clientOf, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, type CommandContext } from "../../command.ts";
import { formatFlag } from "../../output/format.ts";
import { orNoAdvice } from "./failures.ts";

export const targetFlags = {
  ...clientFlags,
  ...tenancyFlags,
  datacenter: serverFlags.datacenter,
  format: formatFlag,
  node: optionalStringFlag("Node of the instances. Requires -id, -name or -all.", "name"),
  id: optionalStringFlag("ID of the instance. Requires -node or -name.", "id"),
  name: optionalStringFlag("Select the instances of this service.", "service"),
  filter: optionalStringFlag(
    "Filter expression for the instances of -name, with the fields Node, Service and Checks.",
    "expression",
  ),
  all: boolFlag("Select the whole node: its present and future instances, in all namespaces."),
};

export type TargetContext = CommandContext<typeof targetFlags>;

const usage = "Select instances with -node=NODE -id=ID, with -name=SERVICE, or with -node=NODE -all.";

export function parseTarget({ flags, args }: TargetContext): OverrideTarget {
  const { node, id, name, filter, all } = flags;
  if (args.length > 0) {
    throw new CommandFailure(`Too many arguments (expected 0, got ${args.length})\n${usage}`);
  }
  // An unset shell variable must not widen the selection.
  for (const [flag, value] of Object.entries({ node, id, name, filter })) {
    if (value?.trim() === "") throw new CommandFailure(`-${flag} must not be empty`);
  }
  if (all && (id ?? name ?? filter) !== undefined) {
    throw new CommandFailure("-all selects a whole node, and cannot be combined with -id, -name or -filter");
  }
  if (filter !== undefined && name === undefined) throw new CommandFailure("-filter requires -name");
  if (name === undefined && (node === undefined || (id === undefined && !all))) {
    throw new CommandFailure(usage);
  }
  return { node, serviceId: id, service: name, filter, all };
}

/** Names the part of `target` that the catalog lacks. Returns `undefined` if there is none, or ACLs may hide it. */
export async function findUnknownName(
  context: TargetContext,
  settings: ClientSettings,
  target: OverrideTarget,
): Promise<string | undefined> {
  let isFiltered = false;
  // The last reply is the one that lacks the name.
  const client: HttpClient = clientOf(context, settings, (reply) => {
    isFiltered = mayBeFiltered(client, reply);
  });
  const problem = await orNoAdvice(lookUpNames(client, target));
  return isFiltered ? undefined : problem;
}

async function lookUpNames(
  client: HttpClient,
  { node, serviceId, service }: OverrideTarget,
): Promise<string | undefined> {
  const place = client.namespace ? `Namespace ${JSON.stringify(client.namespace)}` : "The catalog";
  if (service !== undefined) {
    const services = [...(await catalogServices(client)).keys()];
    if (!includesName(services, service)) {
      return lacks(`${place} has no service`, service, suggestWord(service, services));
    }
  }
  if (node === undefined) return undefined;
  const nodes = (await catalogNodes(client)).map(({ Node }) => Node);
  if (!includesName(nodes, node)) return lacks("The catalog has no node", node, suggestWord(node, nodes));
  if (serviceId === undefined) return undefined;
  const { Services } = (await nodeInfo(client, node)).value;
  const ids = Services.map(({ ID }) => ID);
  if (includesName(ids, serviceId)) return undefined;
  const meant = Services.find(({ Service }) => Service === serviceId)?.ID ?? suggestWord(serviceId, ids);
  return lacks(`${place} has no instance on ${JSON.stringify(node)} with the ID`, serviceId, meant);
}

function includesName(names: readonly string[], name: string): boolean {
  return names.some((one) => one.toLowerCase() === name.toLowerCase());
}

function lacks(start: string, name: string, meant: string | undefined): string {
  const hint = meant === undefined ? "" : ` Did you mean ${JSON.stringify(meant)}?`;
  return `${start} ${JSON.stringify(name)}.${hint}`;
}
