/** `/v1/operator/…`. Source: Consul's HTTP API. */
import { DecodeError } from "../../lib/errors.ts";
import { operatorApi } from "../../wire/api/cluster.ts";
import type { Infer, JsonValue } from "../../wire/schema/codec.ts";
import { asObject } from "../../wire/schema/collections.ts";
import * as methods from "../../wire/rpc/methods.ts";
import {
  operatorAutopilotState,
  operatorServerHealth,
  operatorUsage,
} from "../../wire/rpc/operator-methods.ts";
import { BackupReport } from "../../wire/structs/backup.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { AutopilotConfig, type AutopilotSetConfigRequest } from "../../wire/structs/operator.ts";
import {
  AutopilotState,
  OperatorHealthReply,
  OperatorUsageRequest,
  Usage,
  type AutopilotServer,
  type AutopilotStateReply,
} from "../../wire/structs/operator-state.ts";
import { callServer } from "../catalog/discovery.ts";
import { decodeStrictly, parseBody } from "../request-fields.ts";
import { parseFeatureGate, readFeatureGate } from "./feature-gate-routes.ts";
import { readParams, datacenterOf, tokenOf } from "../read-params.ts";
import { jsonResponse, metaHeaders, parseJson, plainResponse, renderJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

const configurationBytesMax = 64 * 1024;
const unhealthyStatus = 429;
/** Defaults for fields that a configuration update omits. Source: Consul's API client. */
const defaultAutopilotJson = {
  CleanupDeadServers: true,
  LastContactThreshold: "200ms",
  MaxTrailingLogs: 250,
  ServerStabilizationTime: "10s",
} as const;

async function removePeer(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const { query } = request;
  const byId = query.has("id");
  const byAddress = query.has("address");
  if (!byId && !byAddress) {
    throw new HttpError(
      400,
      "Must specify either ?id with the server's ID or ?address with IP:port of peer to remove",
    );
  }
  if (byId && byAddress) throw new HttpError(400, "Must specify only one of ?id or ?address");
  const method = byAddress ? methods.raftRemovePeerByAddress : methods.raftRemovePeerById;
  const args = {
    Datacenter: datacenterOf(request, context),
    Address: query.get("address"),
    ID: query.get("id"),
    Token: tokenOf(request),
  };
  await context.rpc.call(method, args, request.signal);
  return plainResponse(200, "");
}

async function parseConfigurationUpdate(
  request: RoutedRequest,
): Promise<Pick<Infer<typeof AutopilotSetConfigRequest>, "Config" | "CAS">> {
  const config = await parseBody(request, decodeConfiguration, {
    prefix: "Error parsing autopilot config",
    bytesMax: configurationBytesMax,
  });
  const CAS = request.query.has("cas");
  const index = request.query.get("cas");
  if (CAS && !/^\d+$/.test(index)) {
    const why = `strconv.ParseUint: parsing ${JSON.stringify(index)}: invalid syntax`;
    throw new HttpError(400, `Error parsing cas value: ${why}`);
  }
  return { Config: { ...config, CreateIndex: 0, ModifyIndex: CAS ? Number(index) : 0 }, CAS };
}

/** Omitted fields get their defaults. */
function decodeConfiguration(json: JsonValue): AutopilotConfig {
  const given = asObject(json ?? {}, "", "api.AutopilotConfiguration");
  // An empty string would decode as zero, and a threshold of zero makes every follower unhealthy.
  for (const [name, value] of Object.entries(given)) {
    if (value === "" && /^(?:LastContactThreshold|ServerStabilizationTime)$/iu.test(name)) {
      throw new DecodeError(`${name}: time: invalid duration ""`);
    }
  }
  return decodeStrictly(AutopilotConfig, { ...defaultAutopilotJson, ...given });
}

async function parseBackupReport(request: RoutedRequest): Promise<{ readonly MaxAge: number }> {
  const given = asObject(parseJson(await request.body()) ?? {}, "", "BackupReport");
  const { MaxAge } = decodeStrictly(BackupReport, given);
  if (MaxAge <= 0) throw new HttpError(400, 'MaxAge must be a positive duration, such as "2h"');
  return { MaxAge };
}

async function health(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = DCSpecificRequest.make(readParams(request, context));
  const reply = await context.rpc.call(operatorServerHealth, args, request.signal);
  const servers = (reply.Servers ?? []).map((one) => ({
    ...one,
    StableSince: wholeSeconds(one.StableSince),
  }));
  const response = jsonResponse(request, renderJson(OperatorHealthReply, { ...reply, Servers: servers }));
  return reply.Healthy ? response : { ...response, status: unhealthyStatus };
}

function wholeSeconds(ms: number | null): number | null {
  return ms === null ? null : Math.round(ms / 1000) * 1000;
}

async function state(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = DCSpecificRequest.make(readParams(request, context));
  const reply = await context.rpc.call(operatorAutopilotState, args, request.signal);
  return jsonResponse(request, renderJson(AutopilotState, shownState(reply)));
}

/** Autopilot's state in the API's flat shape. */
function shownState({ HealthyStandbys, ...reply }: AutopilotStateReply): AutopilotState {
  const servers = Object.entries(reply.Servers ?? {}).map(([id, one]) => [id, shownServer(one)] as const);
  return {
    ...reply,
    OptimisticFailureTolerance: reply.FailureTolerance + HealthyStandbys,
    Servers: Object.fromEntries(servers),
    Voters: reply.Voters ?? [],
  };
}

function shownServer({
  Server,
  State,
  Stats,
  Health,
}: NonNullable<AutopilotStateReply["Servers"]>[string]): AutopilotServer {
  const { RaftVersion: _, IsLeader: __, ...shown } = Server;
  return { ...shown, ...Stats, ...Health, Status: State };
}

async function usage(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const args = OperatorUsageRequest.make({
    ...params,
    Datacenter: context.datacenter,
    Global: request.query.has("global"),
  });
  const reply = await callServer(request, context, { method: operatorUsage, args });
  // Only this response repeats the query metadata in its body.
  const meta = {
    Index: reply.Index,
    LastContact: Math.round(reply.LastContact),
    KnownLeader: reply.KnownLeader,
    ConsistencyLevel: reply.ConsistencyLevel,
    NotModified: false,
    Backend: 0,
    ResultsFilteredByACLs: false,
  };
  const json = `${renderJson(Usage, reply).slice(0, -1)},${JSON.stringify(meta).slice(1)}`;
  return jsonResponse(request, json, metaHeaders(reply));
}

export const operatorRoutes: readonly Route[] = routesOf(operatorApi, {
  "/v1/operator/raft/peer": { DELETE: removePeer },
  "/v1/operator/autopilot/configuration": { PUT: { parse: parseConfigurationUpdate } },
  "/v1/operator/autopilot/health": { GET: health },
  "/v1/operator/autopilot/state": { GET: state },
  "/v1/operator/usage": { GET: usage },
  "/v1/operator/backup": { PUT: { parse: parseBackupReport } },
  "/v1/operator/feature/{name}": { GET: readFeatureGate, PUT: { parse: parseFeatureGate } },
});
