/** `/v1/agent/…` routes about the agent itself: identity, members, metrics and logs. */
import { stringifyExact } from "../../lib/text/stringify-exact.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { pause } from "../../lib/async/pause.ts";
import type { Agent } from "../../agent/agent.ts";
import { agentApi } from "../../wire/api/agent.ts";
import { pathSuffix } from "../request-fields.ts";
import { filterOf, type FilterCompiler } from "./agent-filter.ts";
import { agentGuard, requestAuthorizer, matchingRows } from "./agent-acl.ts";
import { agentTokenRoutes } from "./agent-token-routes.ts";
import { forceLeave } from "./force-leave.ts";
import { done, enableParam } from "./agent-path.ts";
import { givenTokenOf } from "../read-params.ts";
import { jsonResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";
import { whileAllowed } from "../guards/while-allowed.ts";
import { MetricsHistory } from "../../wire/api/responses.ts";
import { acceptsPrometheus } from "./accepts-prometheus.ts";
import { parseGoBool } from "../../lib/go/bool.ts";

const goZeroTime = "0001-01-01T00:00:00Z";
const logLevels: readonly string[] = ["TRACE", "DEBUG", "INFO", "WARN", "ERR", "ERROR"];
/** Log lines buffered for a slow client. Further lines are dropped. */
const logLinesMax = 512;

export function agentInfoRoutes(agent: Agent, compile: FilterCompiler | undefined): readonly Route[] {
  const leave = async (request: RoutedRequest): Promise<HttpResponse> => {
    const verdict = request.query.has("force") ? undefined : await agent.host.admitLeave(request.signal);
    if (verdict?.MayStop === false) {
      throw new HttpError(
        409,
        `Leaving would cost the quorum: ${verdict.Reason}. Try again later, or force it`,
      );
    }

    await agent.leave();
    return done();
  };

  const reload = async (): Promise<HttpResponse> => {
    await asServerError(() => agent.host.reload());
    return done();
  };

  const maintenance: Route["handle"] = (request) => maintain(agent, request);
  const guard = agentGuard(agent);
  return [
    ...routesOf(
      agentApi,
      {
        "/v1/agent/self": { GET: (request) => self(agent, request) },
        "/v1/agent/version": { GET: (request) => version(agent, request) },
        "/v1/agent/host": {
          GET: async (request) => jsonResponse(request, JSON.stringify(await agent.host.hostInfo())),
        },
        "/v1/agent/members": { GET: (request) => members(agent, request, compile) },
        "/v1/agent/metrics": { GET: (request) => metrics(agent, request) },
        "/v1/agent/metrics/history": {
          GET: (request) => jsonResponse(request, MetricsHistory.json(agent.registry.history())),
        },
        "/v1/agent/metrics/stream": {
          GET: (request) => stream(whileAllowed(agent, request, (signal) => metricLines(agent, signal))),
        },
        "/v1/agent/monitor": { GET: (request, { log }) => monitor(agent, request, log) },
        "/v1/agent/join/{address}": { PUT: (request) => join(agent, request) },
        "/v1/agent/force-leave/{node}": {
          PUT: (request, context) => forceLeave(agent, request, context),
        },
        "/v1/agent/leave": { PUT: leave },
        "/v1/agent/reload": { PUT: reload },
        "/v1/agent/maintenance": { PUT: maintenance },
      },
      // The registrar authorizes inside its queue. Awaiting ACLs here could reorder requests.
      (permissions, handle) => (handle === maintenance ? handle : guard(permissions, handle)),
    ),
    ...agentTokenRoutes(agent),
  ];
}

function self(agent: Agent, request: RoutedRequest): HttpResponse {
  const { settings, host } = agent;
  const shown = {
    Config: {
      Datacenter: settings.datacenter,
      PrimaryDatacenter: settings.primaryDatacenter,
      NodeName: settings.nodeName,
      NodeID: settings.nodeId,
      Revision: settings.revision,
      Server: settings.server,
      Version: settings.version,
      BuildDate: timeOrZero(settings.buildDate),
    },
    DebugConfig: host.debugConfig(),
    Coord: host.coordinate(),
    Member: host.members({ wan: false }).find(({ Name }) => Name === settings.nodeName) ?? null,
    Stats: agent.stats(),
    Meta: agent.nodeMeta,
    xDS: host.xds(),
  };
  return jsonResponse(request, stringifyExact(shown));
}

/** Clients parse this field as a time, so an unknown date becomes Go's zero time. */
function timeOrZero(text: string): string {
  return text === "" ? goZeroTime : text;
}

function version(agent: Agent, request: RoutedRequest): HttpResponse {
  const { revision, buildDate, version: human, productVersion } = agent.settings;
  return jsonResponse(
    request,
    JSON.stringify({ SHA: revision, BuildDate: timeOrZero(buildDate), HumanVersion: human, FIPS: "" }),
    { "X-Proconsul-Version": productVersion },
  );
}

async function members(
  agent: Agent,
  request: RoutedRequest,
  compile: FilterCompiler | undefined,
): Promise<HttpResponse> {
  const wan = parseGoBool(request.query.get("wan")) === true;
  const segment = request.query.get("segment");
  if (segment !== "" && segment !== "_all") {
    if (wan) throw new HttpError(400, "Cannot provide a segment with wan=true");
    throw new HttpError(500, "Network segments are not supported in this version of Consul");
  }
  const caller = await requestAuthorizer(agent, request);
  const filter = await filterOf(request, compile, { kind: "member", authorizer: caller });
  const { rows, headers } = await matchingRows(request, caller, {
    all: agent.members({ wan }),
    filter,
    may: (authorizer, { Name }) => authorizer.may("node:read", Name),
  });
  return jsonResponse(request, JSON.stringify(rows), headers);
}

function metrics(agent: Agent, request: RoutedRequest): HttpResponse {
  const isScrape =
    request.query.get("format") === "prometheus" || acceptsPrometheus(request.header("accept") ?? "");
  if (!isScrape) return jsonResponse(request, agent.registry.json());
  if (!agent.settings.prometheus) {
    const reason = "Prometheus is not enabled since its retention time is not positive";
    request.warnOnce(`${reason}: set telemetry.prometheus_retention_time`);
    return { status: 200, headers: { "X-Consul-Reason": reason }, body: "" };
  }
  const headers = { "Content-Type": "text/plain; version=0.0.4; charset=utf-8" };
  return { status: 200, headers, body: agent.registry.prometheus() };
}

async function* metricLines(agent: Agent, signal: AbortSignal): AsyncGenerator<string> {
  while (!signal.aborted) {
    yield `${agent.registry.json()}\n`;
    await pause(agent.clock, Math.max(1, agent.registry.untilNextMs()), signal);
  }
}

function stream(body: AsyncIterable<string>): HttpResponse {
  return { status: 200, headers: { "Content-Type": "text/plain; charset=utf-8" }, body };
}

function monitor(agent: Agent, request: RoutedRequest, log: Log): HttpResponse {
  const given = request.query.get("loglevel");
  const level = given === "" ? "INFO" : given.toUpperCase();
  if (!logLevels.includes(level)) throw new HttpError(400, `Unknown log level: ${given}`);
  const options = { level, json: request.query.has("logjson") };
  return stream(
    whileAllowed(agent, request, (signal) => logLines({ logs: agent.logs, log }, options, signal)),
  );
}

async function* logLines(
  { logs, log }: Pick<Agent, "logs"> & { readonly log: Log },
  options: { readonly level: string; readonly json: boolean },
  signal: AbortSignal,
): AsyncGenerator<string> {
  const lines: string[] = [];
  let wake: (() => void) | undefined;
  const nudge = (): void => wake?.();
  const subscription = logs.subscribe(options, (line) => {
    if (lines.length < logLinesMax) lines.push(line);
    nudge();
  });
  signal.addEventListener("abort", nudge);

  try {
    // Some clients wait for a first line, and an idle agent logs nothing.
    log.debug("log monitor started", { level: options.level });
    // An empty chunk flushes the headers, so the client knows that it is connected.
    yield "";

    while (!signal.aborted) {
      if (lines.length > 0) yield lines.splice(0).join("");
      else {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    }
  } finally {
    signal.removeEventListener("abort", nudge);
    subscription[Symbol.dispose]();
  }
}

async function join(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  const wan = request.query.get("wan") !== "";
  await asServerError(() => agent.host.join(pathSuffix(request), { wan }));
  return done();
}

async function maintain(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  const enable = enableParam(request);
  const reason = request.query.get("reason");
  await agent.registrar.setNodeMaintenance({ enable, reason, token: givenTokenOf(request) });
  return done();
}

/** Returns failures as 500. The host's error messages are safe to expose. */
async function asServerError(call: () => Promise<void>): Promise<void> {
  try {
    await call();
  } catch (error) {
    throw new HttpError(500, messageOf(error));
  }
}
