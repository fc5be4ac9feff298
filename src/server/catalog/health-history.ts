/** Reads the health history. A Proconsul extension. */
import type { Authorizer } from "../../acl/authorizer.ts";
import { foldName } from "../../state/store/fold-name.ts";
import { isRecordingHealth, transitionsIndex, transitionsOf } from "../../state/catalog/health-history.ts";
import { healthHistory } from "../../wire/rpc/health-methods.ts";
import {
  HealthTransition,
  type HealthHistory,
  type HealthHistoryRequest,
} from "../../wire/structs/health-history.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { rowFilter } from "../endpoints/filter.ts";
import { mayReadTransition } from "./visible-rows.ts";
import { features } from "../../wire/gossip/features.ts";
import { derivedFilter } from "../../acl/visible.ts";

async function read(
  server: ServerContext,
  request: HealthHistoryRequest,
  caller: Caller,
): Promise<HealthHistory> {
  const query = { service: request.Service, node: request.Node };
  const passesFilter = rowFilter({ server, caller }, request, HealthTransition);
  const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
    index: transitionsIndex(scope, query),
    value: scope.cached("transitions", query, (scope, query) => {
      return { newestFirst: transitionsOf(scope, query).reverse(), IsRecording: isRecordingHealth(scope) };
    }),
  }));

  const aclFilter = new AclFilter(caller);
  const mayRead = (authorizer: Authorizer, one: HealthTransition): boolean =>
    mayReadTransition(authorizer, one, request.Service);
  const filter = (one: HealthTransition): boolean =>
    isSelected(request, one) && (passesFilter?.(one) ?? true);
  // An older leader that has restored a snapshot leaves recording on, and each follower holds another part.
  const IsRecording = value.IsRecording && server.consensus.gate.has(features.healthHistory);
  const visible = IsRecording
    ? await caller.job.run(
        aclFilter.rows(value.newestFirst, { may: mayRead, filter: derivedFilter(passesFilter, filter) }),
      )
    : [];

  return {
    Transitions: visible.slice(0, request.Limit),
    Total: visible.length,
    IsRecording,
    ...aclFilter.markFiltered(meta),
  };
}

/** An instance's history includes the checks of its node. */
function isSelected({ CheckID, ServiceID }: HealthHistoryRequest, one: HealthTransition): boolean {
  if (CheckID !== "" && foldName(one.CheckID) !== foldName(CheckID)) return false;
  return ServiceID === "" || one.ServiceID === "" || foldName(one.ServiceID) === foldName(ServiceID);
}

export const healthHistoryEndpoint: AnyEndpoint = endpoint({
  method: healthHistory,
  handle: read,
});
