/** `/v1/agent/diagnose`, `ready` and `may-stop`. The agent authorizes them, so its recovery token works. */
import type { Agent } from "../../agent/agent.ts";
import type { QuorumService } from "../../agent/settings.ts";
import { millisecondNs, parseDuration } from "../../lib/duration.ts";
import { quorumApi } from "../../wire/api/quorum.ts";
import { operatorReplicationPause } from "../../wire/rpc/operator-methods.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import {
  QuorumDiagnosis,
  ReadyVerdict,
  replicationPausedKind,
  StopVerdict,
} from "../../wire/structs/quorum.ts";
import { agentGuard, requestAuthorizer, diagnosisAuthorizer } from "../agent/agent-acl.ts";
import { tokenOf } from "../read-params.ts";
import { jsonResponse, renderJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";
import { withDeniedRegistrations, withWarning } from "./denied-registrations.ts";
import { findStaleProxies } from "./stale-proxies.ts";
import { findDominantCallers } from "../load/dominant-caller.ts";

const durationMaxMs = 600_000;
const defaultHoldMs = 60_000;
const namedObjectsMax = 40;

export function createQuorumRoutes(agent: Agent, quorum: QuorumService): readonly Route[] {
  const diagnose = async (request: RoutedRequest, context: HttpContext): Promise<HttpResponse> => {
    const [found, callers] = await Promise.all([
      quorum.diagnose(async (names) => {
        const authorizer = await diagnosisAuthorizer(agent, request);
        return names.filter((name) => authorizer.may("node:read", name));
      }),
      findDominantCallers(request, context, agent.clock),
    ]);

    const proxies = agent.staleProxies.list();
    const stale =
      proxies.length === 0 ? [] : findStaleProxies(proxies, await diagnosisAuthorizer(agent, request));
    const withCallers = [...callers, ...stale].reduce((all, finding) => withWarning(all, finding), found);
    const diagnosis = await withDeniedRegistrations(withCallers, agent.members(), () =>
      diagnosisAuthorizer(agent, request),
    );

    const paused = diagnosis.Findings?.find(({ Kind }) => Kind === replicationPausedKind);
    const names = paused === undefined ? "" : await describePausedObjects(request, context);
    const Findings =
      diagnosis.Findings?.map((one) => (one === paused ? { ...one, Fact: one.Fact + names } : one)) ?? null;
    return jsonResponse(request, renderJson(QuorumDiagnosis, { ...diagnosis, Findings }));
  };

  const ready = async (request: RoutedRequest): Promise<HttpResponse> => {
    const verdict = await quorum.readiness();
    return { ...jsonResponse(request, renderJson(ReadyVerdict, verdict)), status: verdict.Ready ? 200 : 503 };
  };

  const mayStop = async (request: RoutedRequest, kind: "check" | "reserve"): Promise<HttpResponse> => {
    const verdict = await quorum.requestStop({
      kind,
      leaves: request.query.has("leave"),
      waitMs: durationMsOf(request, "wait") ?? 0,
      holdMs: kind === "reserve" ? (durationMsOf(request, "hold") ?? defaultHoldMs) : 0,
      signal: request.signal,
    });
    return jsonResponse(request, renderJson(StopVerdict, verdict));
  };

  return routesOf(
    quorumApi,
    {
      "/v1/agent/diagnose": { GET: diagnose },
      "/v1/agent/ready": { GET: ready },
      "/v1/agent/may-stop": {
        GET: (request) => mayStop(request, "check"),
        PUT: (request) => mayStop(request, "reserve"),
      },
    },
    agentGuard(agent, (_, request) =>
      (request.method === "GET" ? diagnosisAuthorizer : requestAuthorizer)(agent, request),
    ),
  );
}

/** The servers' reports need no token, and so have only a count. Returns "" if the caller cannot list the objects. */
async function describePausedObjects(request: RoutedRequest, context: HttpContext): Promise<string> {
  const args = DCSpecificRequest.make({ Datacenter: context.datacenter, Token: tokenOf(request) });
  const pause = await context.rpc.call(operatorReplicationPause, args, request.signal).catch(() => undefined);
  const names = pause?.Objects ?? [];
  const rest = names.length > namedObjectsMax ? ` and ${names.length - namedObjectsMax} more` : "";
  return names.length === 0 ? "" : ` Paused: ${names.slice(0, namedObjectsMax).join(", ")}${rest}.`;
}

function durationMsOf({ query }: RoutedRequest, name: "wait" | "hold"): number | undefined {
  if (!query.has(name)) return undefined;
  const ms = (parseDuration(query.get(name)) ?? NaN) / millisecondNs;
  if (ms >= 0 && ms <= durationMaxMs) return ms;
  throw new HttpError(400, `Invalid ${name}: expected a duration from 0s to 10m`);
}
