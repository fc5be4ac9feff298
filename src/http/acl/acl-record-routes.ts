/**
 * `/v1/acl/record/ACCESSOR`: records a token's activity and derives a least-privilege policy. A Proconsul extension.
 *
 * Servers record the RPCs that they handle. This agent records the requests that it handles locally.
 */
import * as codes from "../../domain/errors/codes.ts";
import { isUnknownMethod } from "../../domain/errors/match.ts";
import type { Access } from "../../acl/access.ts";
import { runRecorderCommand } from "../../acl/recorder-command.ts";
import type { RecordedPermission } from "../../acl/recorder.ts";
import { leastPrivilegeRules } from "../../acl/rules/least-policy.ts";
import { renderBlock, renderRules } from "../../acl/rules/render.ts";
import type { Agent } from "../../agent/agent.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { millisecondNs, parseDuration } from "../../lib/duration.ts";
import type { Permission } from "../../wire/acl/permission.ts";
import { aclRecordApi } from "../../wire/api/acl-explain.ts";
import { aclTokenRead } from "../../wire/rpc/acl-methods.ts";
import { aclRecord } from "../../wire/rpc/acl-record-method.ts";
import { AclTokenGetRequest } from "../../wire/structs/acl-requests.ts";
import {
  AclRecording,
  type RecordedPermissionRow,
  type AclRecordRequest,
  type AclRecordResponse,
} from "../../wire/structs/acl-recording.ts";
import { requiredPathName } from "../catalog/discovery.ts";
import { datacenterOf, tokenOf } from "../read-params.ts";
import { jsonResponse, plainResponse, renderJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type Route, type RoutedRequest } from "../types.ts";

const hourMs = 3_600_000;
const durationMaxMs = 7 * 24 * hourMs;
const joinDefault = 10;
const foreignText = "Recording requires Proconsul servers: the server that was queried is not one";

type RouteAgent = Pick<Agent, "settings" | "access">;

export function createAclRecordRoutes(agent: RouteAgent): readonly Route[] {
  return routesOf(aclRecordApi, {
    "/v1/acl/record/{accessor}": {
      GET: async (request, context) => {
        const join = joinOf(request.query.get("join"));
        const command = parseCommand(request, { Order: "read", DurationMs: 0 });
        const reply = await sendCommand(agent, command, { request, context });
        const recordings = reply.Tapes ?? [];
        if (recordings.length === 0) {
          throw new HttpError(404, `No recording exists for token ${command.AccessorID}`);
        }

        const needsList = accessOf(agent).settings.keyListPolicy;
        const permissions = mergeRecorded(recordings.flatMap(({ Notes }) => Notes ?? [])).filter(
          ({ Right }) => needsList || Right !== "key:list",
        );

        const merged: AclRecording = {
          AccessorID: command.AccessorID,
          Running: recordings.some(({ Running }) => Running),
          Nodes: recordings.map(({ Node }) => Node).sort(),
          Missing: reply.Missing,
          Dropped: recordings.reduce((sum, { Dropped }) => sum + Dropped, 0),
          Rules: rulesOf(permissions, join),
          Notes: permissions.filter(({ IsProbe }) => IsProbe !== true),
        };
        return jsonResponse(request, renderJson(AclRecording, merged));
      },

      PUT: async (request, context) => {
        const command = parseCommand(request, {
          Order: "start",
          DurationMs: durationOf(request.query.get("for")),
        });
        accessOf(agent);

        // Verify the token now, or a mistyped ID would show only when the recording is read.
        const { Token } = await context.rpc.call(
          aclTokenRead,
          AclTokenGetRequest.make({
            Datacenter: datacenterOf(request, context),
            Token: tokenOf(request),
            TokenID: command.AccessorID,
            TokenIDType: "accessor",
          }),
        );
        if (Token === null) throw new HttpError(404, "Supplied token does not exist");

        await sendCommand(agent, command, { request, context });
        return plainResponse(200, "");
      },

      DELETE: async (request, context) => {
        await sendCommand(agent, parseCommand(request, { Order: "stop", DurationMs: 0 }), {
          request,
          context,
        });
        return plainResponse(200, "");
      },
    },
  });
}

type Command = Pick<AclRecordRequest, "AccessorID" | "Order" | "DurationMs">;

function parseCommand(request: RoutedRequest, command: Omit<Command, "AccessorID">): Command {
  return { AccessorID: requiredPathName(request, "Missing accessor ID of a token"), ...command };
}

function accessOf({ access }: RouteAgent): Access {
  if (access === undefined) throw new HttpError(codes.aclDisabled.status, codes.aclDisabled.text);
  return access;
}

/** Sends a recording command to all servers and to this agent. */
async function sendCommand(
  agent: RouteAgent,
  command: Command,
  { request, context }: { readonly request: RoutedRequest; readonly context: HttpContext },
): Promise<AclRecordResponse> {
  const { recorder } = accessOf(agent);
  const toServers = { Datacenter: context.datacenter, Token: tokenOf(request), IsRelayed: false };
  const reply = await context.rpc.call(aclRecord, { ...command, ...toServers }).catch((error: unknown) => {
    throw isUnknownMethod(error) ? new HttpError(501, foreignText) : error;
  });
  const { nodeName } = agent.settings;
  // A server shares its agent's recorder, so it has already run the command.
  const isServer = (reply.Tapes ?? []).some(({ Node }) => Node === nodeName);
  const local = recorder === undefined || isServer ? [] : runRecorderCommand(recorder, command, nodeName);
  return { ...reply, Tapes: [...(reply.Tapes ?? []), ...local] };
}

/** Renders the least rules, with a block for each namespace but the default one. */
function rulesOf(permissions: readonly RecordedPermissionRow[], join: number): string {
  const texts = [...new Set(permissions.map(namespaceOf))].map((namespace) => {
    const own = permissions.filter((one) => namespaceOf(one) === namespace).map(toRecordedPermission);
    const rules = renderRules(leastPrivilegeRules(own, { namesMin: join === 0 ? undefined : join }));
    return namespace === "" ? rules : renderBlock(namespace, rules);
  });
  return texts.filter((text) => text !== "").join("\n");
}

/** Deduplicates the permission checks recorded by several agents. */
function mergeRecorded(permissions: readonly RecordedPermissionRow[]): readonly RecordedPermissionRow[] {
  const byPermission = new Map<string, RecordedPermissionRow>();
  for (const recorded of permissions) {
    const key = `${recorded.Namespace ?? ""} ${recorded.Right} ${recorded.Name} ${recorded.Names}`;
    const known = byPermission.get(key);
    if (recorded.Allowed || known === undefined || known.IsProbe === true) byPermission.set(key, recorded);
  }
  return [...byPermission].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, recorded]) => recorded);
}

function toRecordedPermission({
  Right: permission,
  Name,
  Names,
  Allowed,
}: RecordedPermissionRow): RecordedPermission {
  return {
    permission: permission as Permission,
    name: permission.startsWith("key:") ? utf8ByteString(Name) : Name,
    names: Names === "all" || Names === "any" ? Names : "one",
    isAllowed: Allowed,
  };
}

function durationOf(text: string): number {
  if (text === "") return hourMs;
  const ms = (parseDuration(text) ?? 0) / millisecondNs;
  if (ms >= 1 && ms <= durationMaxMs) return Math.trunc(ms);
  throw new HttpError(400, "Invalid value for ?for: use a duration such as 30m, up to 168h");
}

function joinOf(text: string): number {
  if (text === "") return joinDefault;
  if (!/^\d{1,9}$/u.test(text)) throw new HttpError(400, "Invalid value for ?join: use an integer");
  return Number(text);
}
