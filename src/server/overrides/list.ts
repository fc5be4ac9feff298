/** The `Override.List` endpoint. */
import { endpoint, type AnyEndpoint } from "../context.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import { permits } from "../../acl/declared-checks.ts";
import { serviceRead } from "../../wire/acl/row-checks.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { overrideList } from "../../wire/overrides/methods.ts";
import {
  Override,
  type OverrideSetting,
  type OverrideTarget,
  type StoredOverride,
  type StoredSetting,
} from "../../wire/overrides/structs.ts";
import type { Scope } from "../../state/store/scope.ts";
import { shownAuthor } from "../activity/shown-author.ts";
import { services } from "../../state/catalog/tables.ts";
import { overrides, nodeOverridesIndex, hasSettings, nodeTarget } from "../../state/overrides/table.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead } from "../blocking.ts";
import { mayReadCheck } from "../catalog/visible-rows.ts";
import { rowFilter } from "../endpoints/filter.ts";
import { concatLists } from "../namespaces/wildcard.ts";
import { candidateRecords, candidateInstances, matchesSelector } from "./selection.ts";

export const overrideListEndpoint: AnyEndpoint = endpoint({
  method: overrideList,
  merge: (replies) => {
    // Each namespace lists the records of the nodes.
    const all = replies.flatMap(({ Overrides }) => Overrides ?? []);
    const ofNodes = new Map(all.filter(({ ServiceID }) => ServiceID === "").map((row) => [row.Node, row]));
    return {
      ...concatLists(replies),
      Overrides: [...ofNodes.values(), ...all.filter(({ ServiceID }) => ServiceID !== "")],
    };
  },
  handle: async (server, request, caller) => {
    const filter = rowFilter({ server, caller }, request, Override);
    const { value: view, meta } = await blockingRead({ server, caller }, request, (scope) => {
      const hasNodes = overrides.first(scope.partition, ["byService", ""]) !== undefined;
      const joinsCatalog = hasNodes && selectsInstances(request);
      if (joinsCatalog) scope.dependOn(services.topic);
      const index = scope.maxIndex(
        overrides.index,
        nodeOverridesIndex,
        ...(joinsCatalog ? [services.index] : []),
      );
      const isEmpty = !hasNodes && overrides.scan(scope).size === 0;
      return { index, value: isEmpty ? undefined : scope.coveredBy(overrides.topic).frozen([]) };
    });
    const aclFilter = new AclFilter(caller);
    const rows = view === undefined ? [] : listRecords(view, request, caller.authorizer);
    const Overrides = await caller.job.run(aclFilter.rows<Override>(rows, { may: mayReadCheck, filter }));
    return { Overrides, ...aclFilter.markFiltered(meta) };
  },
});

function selectsInstances({ ServiceID, ServiceName }: OverrideTarget): boolean {
  return ServiceID !== "" || ServiceName !== "";
}

function* listRecords(
  scope: Scope,
  selector: OverrideTarget,
  authorizer: Authorizer,
): SlicedWork<readonly Override[]> {
  const rows: Override[] = [];
  // A node's record must not reveal where an unreadable service runs.
  const hostsSelected = (Node: string): boolean => {
    const [first] = candidateInstances(scope, { ...selector, Node });
    return (
      first !== undefined &&
      matchesSelector(selector, first) &&
      permits(authorizer, serviceRead, first.ServiceName)
    );
  };

  for (const record of overrides.walkGroup(scope.partition, "byService", "")) {
    if (
      matchesSelector(nodeTarget(selector.Node), record) &&
      (!selectsInstances(selector) || hostsSelected(record.Node))
    ) {
      rows.push(shownOverride(scope.partition, record, authorizer));
    }
    yield;
  }

  for (const record of candidateRecords(scope, selector)) {
    if (record.ServiceID !== "" && hasSettings(record) && matchesSelector(selector, record)) {
      rows.push(shownOverride(scope, record, authorizer));
    }
    yield;
  }
  return rows;
}

export function shownOverride(scope: Scope, record: StoredOverride, reader: Authorizer): Override {
  const show = (one: StoredSetting | null): OverrideSetting | null =>
    one && { ...one, Author: shownAuthor(scope, { ...one, Index: record.ModifyIndex }, reader) };
  return scope.own<Override>({ ...record, Drain: show(record.Drain), Weight: show(record.Weight) });
}
