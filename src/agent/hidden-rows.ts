/** Warns when ACLs hide some of the node's catalog rows from its agent, which then cannot remove stale ones (A15). */
import { agentTokenRemedy } from "../domain/joining/remedies.ts";
import { localServiceId } from "../domain/local-ids.ts";
import { splitQualifiedId } from "../domain/qualified-name.ts";
import type { CatalogCopy } from "./catalog-comparison.ts";
import type { DeniedRowsDeps } from "./denied-rows.ts";

interface HiddenRowsDeps extends Pick<DeniedRowsDeps, "log" | "state" | "node" | "tokens"> {
  readonly hasAcls: boolean;
}

const hiddenText =
  "The agent token cannot read all of this node's services in the catalog, so a removed service may stay there as healthy";

export class HiddenRows {
  readonly #deps: HiddenRowsDeps;
  #warnedToken: string | undefined;
  /** Synced services that the last comparison missed. */
  #missing: ReadonlySet<string> = new Set();

  constructor(deps: HiddenRowsDeps) {
    this.#deps = deps;
  }

  /** Warns once for each agent token. Call it before `markDifferences`, which resets the missing rows. */
  report(copy: CatalogCopy): void {
    const { hasAcls, log, node, tokens } = this.#deps;
    if (!hasAcls || this.#warnedToken === tokens.agent) return;

    // A single miss may come from a lagging server, or from a deregistration in the catalog.
    const missing = this.#findMissing(copy);
    const isMissedAgain = missing.some((id) => this.#missing.has(id));
    this.#missing = new Set(missing);
    if (!copy.isFiltered && !isMissedAgain) return;

    this.#warnedToken = tokens.agent;
    this.#missing = new Set();
    const permission = copy.node === null ? "node:read" : "service:read";
    const grant = copy.node === null ? "this node" : "every service of this node, in all its namespaces";
    const replacement = agentTokenRemedy(node.nodeName, node.datacenter);
    log.warn(hiddenText, { permission, suggested_action: `Grant it on ${grant}, or run ${replacement}.` });
  }

  /** Servers report no filtering to the anonymous token, and none for a namespace that is hidden as a whole. */
  #findMissing({ services }: CatalogCopy): readonly string[] {
    const { state, tokens } = this.#deps;
    const visible = new Set(services.map(localServiceId));
    const missing: string[] = [];
    for (const [id, { inSync, deleted, syncError }] of state.services) {
      if (visible.has(id) || !inSync || deleted || syncError !== undefined) continue;
      // Ids that differ only in case share one row in the catalog.
      if (state.servicesLike(id).some((other) => visible.has(localServiceId(other)))) continue;
      if (tokens.agent === "" || splitQualifiedId(id).Namespace !== "") missing.push(id);
    }
    return missing;
  }
}
