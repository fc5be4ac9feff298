/** Splits a service into its subsets, each with its own SNI on the gateway. */
import { compileFilter } from "../../../wire/filter/compile.ts";
import { FilterError } from "../../../wire/filter/filter-error.ts";
import { CheckServiceNode } from "../../../wire/structs/catalog.ts";
import type { ServiceResolver } from "../../../wire/structs/config/chain.ts";
import type { Instances } from "../endpoints.ts";
import type { ProxyContext } from "../context.ts";
import { serviceSni } from "../names.ts";

export interface ServiceWithSubsets {
  readonly name: string;
  readonly resolver: ServiceResolver | undefined;
  readonly instances: readonly CheckServiceNode[];
}

/** An SNI and the instances behind it. */
export interface SubsetEndpoints extends Instances {
  readonly sni: string;
}

/** Returns the service itself, which maps to the default subset, followed by each subset. */
export function subsetsOf(
  { name, resolver, instances }: ServiceWithSubsets,
  { here, warn }: ProxyContext,
): readonly SubsetEndpoints[] {
  const subsets = Object.entries(resolver?.Subsets ?? {}).map(([subset, rules]) => {
    const isIn = selector(rules.Filter, (problem) => warn(`subset ${subset} of ${name}: ${problem}`));
    const matching = instances.filter(isIn);
    // A terminating gateway applies the filter itself, to the instances behind it.
    const nodes =
      matching.length > 0
        ? matching
        : instances.filter(({ Service }) => Service?.Kind === "terminating-gateway");
    return { sni: serviceSni(name, here, subset), nodes, onlyPassing: rules.OnlyPassing };
  });
  const defaultSni = serviceSni(name, here, resolver?.DefaultSubset);
  const defaultSubset = subsets.find(({ sni }) => sni === defaultSni);
  const unprefixed = {
    nodes: defaultSubset?.nodes ?? instances,
    onlyPassing: defaultSubset?.onlyPassing ?? false,
  };
  return [{ sni: serviceSni(name, here), ...unprefixed }, ...subsets];
}

/** An invalid filter matches nothing, so that requests never reach the wrong version. */
function selector(filter: string, warn: (problem: string) => void): (node: CheckServiceNode) => boolean {
  if (filter === "") return () => true;
  try {
    return compileFilter(filter, CheckServiceNode);
  } catch (error) {
    if (!(error instanceof FilterError)) throw error;
    warn(error.message);
    return () => false;
  }
}
