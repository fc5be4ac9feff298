/** Changes the tags, metadata and weights of a service and of its sidecar, without touching their runners (A14). */
import type { Authorizer } from "../../acl/authorizer.ts";
import { authorizeLocalService } from "../../acl/local-registration.ts";
import { localServiceId } from "../../domain/local-ids.ts";
import { anyNamespace } from "../../domain/namespaces.ts";
import { must } from "../../lib/assert.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import {
  applyUpdate,
  ServiceUpdate,
  toUpdatedService,
  updateProblem,
  type UpdatedService,
} from "../../wire/definitions/service-update.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { catalogNodeServiceList } from "../../wire/rpc/methods.ts";
import { inNamespace } from "../../wire/rpc/namespaces.ts";
import { NodeSpecificRequest } from "../../wire/structs/common.ts";
import { sameRecord } from "../same.ts";
import type { Configuration, ConfigurationDeps } from "./configuration.ts";
import { InvalidDefinitionError } from "./errors.ts";
import { checkGrowth } from "./size-checks.ts";
import type { ServiceRow } from "./local-state.ts";
import type { OwnTokens } from "./registration-token.ts";

interface UpdaterDeps extends ConfigurationDeps {
  readonly configuration: Configuration;
  readonly rpc: Rpc;
  readonly tokens: OwnTokens;
}

interface UpdateInput {
  readonly id: string;
  readonly namespace: string;
  readonly authorizer: Authorizer;
  /** The leader's copies of rows with `EnableTagOverride`. A row that was replaced since the read has none. */
  readonly copies: ReadonlyMap<ServiceRow | undefined, NodeService | undefined>;
}

export class Updater {
  readonly #deps: UpdaterDeps;

  constructor(deps: UpdaterDeps) {
    this.#deps = deps;
  }

  /** Reads the tags that the catalog owns, which the update's sync would otherwise reset. Rejects if that fails. */
  async prepare(id: string, caller: Pick<UpdateInput, "authorizer" | "namespace">): Promise<UpdateInput> {
    const { state, writer, rpc, settings, tokens } = this.#deps;
    const rows = writer
      .withSidecar(id)
      .filter((one) => state.catalogOwnsTags(one))
      .map((one) => [one, state.services.get(one)] as const);
    const isAllowed = caller.authorizer
      .in(caller.namespace)
      .may("service:write", state.service(id)?.Service ?? "");
    if (rows.length === 0 || !isAllowed) return { ...caller, id, copies: new Map() };
    const { NodeServices } = await rpc.call(
      inNamespace(catalogNodeServiceList, anyNamespace),
      NodeSpecificRequest.make({
        Datacenter: settings.datacenter,
        Node: settings.nodeName,
        Token: tokens.agent,
      }),
    );
    const stored = new Map(NodeServices.Services?.map((one) => [localServiceId(one), one] as const));
    return { ...caller, id, copies: new Map(rows.map(([one, row]) => [row, stored.get(one)])) };
  }

  /** The service must exist. Throws `InvalidDefinitionError` or `PermissionDeniedError`, changing nothing. */
  apply(update: ServiceUpdate, { id: mainId, authorizer, namespace, copies }: UpdateInput): UpdatedService {
    const { state, writer, configuration, settings } = this.#deps;
    const plans = this.#changesOf(mainId, update).map(([id, change]) => {
      const row = must(state.services.get(id), "an updated service has a row");
      const value = must(row.value, "an updated service is registered");
      const current = { ...value, Tags: (copies.get(row) ?? value).Tags };
      const definition = writer.definitionOf(id);
      authorizeLocalService(this.#deps, authorizer, definition);
      const problem = updateProblem(current, change) ?? updateProblem(definition, change);
      if (problem !== undefined) throw new InvalidDefinitionError(problem);
      return { id, row, definition: applyUpdate(definition, change), result: applyUpdate(current, change) };
    });
    checkGrowth(this.#deps, { namespace, services: plans.map(({ result }) => result) });

    for (const { id, row, definition, result } of plans) {
      // The result may equal the row, and still differ from the catalog's tags.
      row.inSync = false;
      const source = row.fromConfig ? "config" : "api";
      writer.putService({ service: definition, token: row.token, source, checks: [] }, result.Tags);
      configuration.invalidate(id);
    }
    const main = must(plans[0], "the service comes before its sidecar");
    return { ...toUpdatedService(settings.nodeName, main.result), FromFile: main.row.fromConfig };
  }

  /** Returns the servers' reason for refusing a service or its sidecar; "" if there is none. */
  syncErrorOf(id: string): string {
    const { state, writer } = this.#deps;
    return (
      writer
        .withSidecar(id)
        .map((one) => state.services.get(one)?.syncError)
        .find(Boolean) ?? ""
    );
  }

  /** A sidecar's file does not say what it has inherited, so it follows wherever it has the service's values. */
  #changesOf(id: string, update: ServiceUpdate): readonly (readonly [string, ServiceUpdate])[] {
    const { writer } = this.#deps;
    const [, sidecarId] = writer.withSidecar(id);
    const own = [id, update] as const;
    if (sidecarId === undefined) return [own];
    const [parent, sidecar] = [writer.definitionOf(id), writer.definitionOf(sidecarId)];
    const { Tags, AddTags, RemoveTags, SetMeta, RemoveMeta } = update;
    const inherited = ServiceUpdate.make({
      ...(isSameValue(parent.Tags ?? [], sidecar.Tags ?? []) && { Tags, AddTags, RemoveTags }),
      ...(sameRecord(parent.Meta, sidecar.Meta) && { SetMeta, RemoveMeta }),
    });
    const isEmpty = ServiceUpdate.json(inherited) === ServiceUpdate.json(ServiceUpdate.zero);
    return isEmpty ? [own] : [own, [sidecarId, inherited]];
  }
}
