/** Checks whether wildcards in config entries do what their author expects. Skips what the token cannot read. */
import { serviceSummaries } from "../../../client/catalog/health.ts";
import { unlessStatusError } from "../../../client/http/errors.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import {
  allowsByDefault,
  readIntentions,
  readWildcardIntentions,
} from "../../../client/mesh/wildcard-reads.ts";
import { lowerName } from "../../../domain/lower-name.ts";
import { qualify } from "../../../domain/qualified-name.ts";
import type { EntryChange } from "../../../mesh/chain/relations.ts";
import { liftedDenialRemedy, liftedDenials } from "../../../mesh/intentions/lifted-denials.ts";

export interface WildcardProblem {
  readonly change: EntryChange;
  /** Unescaped. */
  readonly text: string;
  /** The change must not be written. Other problems are warnings. */
  readonly isFatal: boolean;
}

const namesShownMax = 20;

/** Takes normalized entries of the namespace `ns`. */
export async function wildcardProblems(
  client: HttpClient,
  changes: readonly EntryChange[],
  ns = client.namespace,
): Promise<readonly WildcardProblem[]> {
  const problems = await intentionProblems(client, changes, ns);
  for (const change of changes) {
    const names = await coveredSidecars(client, change, ns);
    if (names.length === 0) continue;
    const more = names.length > namesShownMax ? ` and ${names.length - namesShownMax} more` : "";
    const text = `"*" also covers services with sidecars, so the gateway gets a share of their calls: ${names.slice(0, namesShownMax).join(", ")}${more}. To avoid that, list the external services by name`;
    problems.push({ change, text, isFatal: false });
  }
  return problems;
}

async function intentionProblems(
  client: HttpClient,
  changes: readonly EntryChange[],
  ns: string | undefined,
): Promise<WildcardProblem[]> {
  const entries = changes.flatMap(({ entry }) => (entry.Kind === "service-intentions" ? [entry] : []));
  const hasWildcard = entries.some(({ Name }) => Name === "*");
  const hasL7 = entries.some(({ Sources }) => Sources?.some(({ Permissions }) => Permissions?.length));
  if (!(hasWildcard || hasL7)) return [];

  const wildcards = await unlessStatusError(readWildcardIntentions(client, ns));
  const others = hasWildcard ? await unlessStatusError(readIntentions(client, ns)) : [];
  const lifted = liftedDenials([wildcards ?? [], others ?? []].flat(), changes).flatMap(
    ({ change, ...rest }) => (change ? { change, ...rest } : []),
  );
  if (lifted.length === 0) return [];

  // Read last, since many tokens lack the permission, and the agent logs a refusal as an error.
  const isAllowed = await unlessStatusError(allowsByDefault(client));
  if (isAllowed === false) return [];
  const doubt = isAllowed
    ? ""
    : ". Ignore this if intentions default to deny; checking that needs agent:read";
  return lifted.map(({ fact, change, isIneffective }) => ({
    change,
    text: `${fact}. To deny them, ${liftedDenialRemedy}${doubt}`,
    isFatal: isIneffective && isAllowed === true,
  }));
}

/** Lists the services with sidecars that a terminating gateway links only through a wildcard. */
async function coveredSidecars(
  client: HttpClient,
  { entry, isGone }: EntryChange,
  ns: string | undefined,
): Promise<readonly string[]> {
  const linked = entry.Kind === "terminating-gateway" && !isGone ? (entry.Services ?? []) : [];
  const named = new Set(linked.map((one) => lowerName(qualify(one.Namespace || entry.Namespace, one.Name))));
  const names: string[] = [];
  for (const { Namespace } of linked.filter(({ Name }) => Name === "*")) {
    const summaries = await unlessStatusError(serviceSummaries(client, { ns: Namespace || ns }));
    for (const { Name, PeerName, ConnectedWithProxy, InstanceCount } of summaries?.value ?? []) {
      const name = qualify(Namespace || entry.Namespace, Name);
      const isCovered = InstanceCount > 0 && !PeerName && !named.has(lowerName(name));
      if (isCovered && ConnectedWithProxy) names.push(name);
    }
  }
  return names;
}
