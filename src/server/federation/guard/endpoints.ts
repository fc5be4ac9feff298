/** Endpoints of the replication guard: the primary's identity, and a secondary's held objects. */
import * as codes from "../../../domain/errors/codes.ts";
import { NoLeaderError } from "../../../ports/consensus.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import {
  operatorHistoryOrigin,
  operatorReplicationPause,
  operatorResumeReplication,
} from "../../../wire/rpc/operator-methods.ts";
import { ReplicationPause } from "../../../wire/structs/operator.ts";
import { endpoint, type AnyEndpoint } from "../../context.ts";
import { historyIdOf, originOf } from "../../leader/history-id.ts";
import { guardedKinds } from "./provenance.ts";

const origin = endpoint({
  method: operatorHistoryOrigin,
  handle: async (_server, _request, { scope }) => {
    const historyId = historyIdOf(scope);
    // The first leader has not stored it yet.
    if (historyId === "") throw new NoLeaderError();
    return originOf(historyId);
  },
});

const status = endpoint({
  method: operatorReplicationPause,
  handle: async ({ replicationGuard, settings }) =>
    replicationGuard?.status() ??
    ReplicationPause.make({ PrimaryDatacenter: settings.primaryDatacenter, Objects: [] }),
});

const resume = endpoint({
  method: operatorResumeReplication,
  handle: async ({ replicationGuard, roundRequests }, { ID }) => {
    if (replicationGuard === undefined && ID !== "") throw new RpcError(codes.replicationPauseChanged.text);
    await replicationGuard?.release(ID);
    for (const kind of guardedKinds) void roundRequests?.[kind].request();
    return true;
  },
});

export const replicationGuardEndpoints: readonly AnyEndpoint[] = [origin, status, resume];
