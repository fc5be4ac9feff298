/**
 * `ACL.Record` makes every server in the datacenter record a token's permission checks, since any of them may serve a
 * request.
 *
 * Client agents record their own checks; the caller merges those. This is a Proconsul extension, so Consul servers are
 * reported as missing.
 */
import { runRecorderCommand } from "../../acl/recorder-command.ts";
import type { AclRecorder } from "../../acl/recorder.ts";
import type { ServerInfo } from "../../wire/gossip/agent-tags.ts";
import { aclRecord } from "../../wire/rpc/acl-record-method.ts";
import type { AclRecordRequest, AclRecordResponse } from "../../wire/structs/acl-recording.ts";
import { endpoint, type AnyEndpoint, type ServerContext } from "../context.ts";
import { serverMembers } from "../known-servers.ts";
import { enforce } from "../../acl/declared-checks.ts";
import { aclWrite } from "../../wire/acl/row-checks.ts";

export interface RecordDeps {
  readonly recorder: AclRecorder;
  /** Calls another server; absent on a standalone server. */
  readonly call?: (server: ServerInfo, request: AclRecordRequest) => Promise<AclRecordResponse>;
}

export function aclRecordEndpoints(deps: RecordDeps): readonly AnyEndpoint[] {
  return [
    endpoint({
      method: aclRecord,
      handle: async (server, request, { authorizer }) => {
        enforce(deps.recorder.unwatched(authorizer), aclWrite, "");
        const local = runRecorderCommand(deps.recorder, request, server.settings.nodeName);
        if (request.IsRelayed) return { Tapes: local, Missing: [] };
        const others = await sendToOthers(server, request, deps);
        return {
          Tapes: [...local, ...others.flatMap(({ Tapes }) => Tapes ?? [])],
          Missing: others.flatMap(({ Missing }) => Missing ?? []),
        };
      },
    }),
  ];
}

function sendToOthers(
  { pool, settings }: ServerContext,
  request: AclRecordRequest,
  { call }: RecordDeps,
): Promise<readonly AclRecordResponse[]> {
  const others = serverMembers(pool).filter(
    ({ member, info }) =>
      member.status === "alive" &&
      member.name !== settings.nodeName &&
      info.datacenter === settings.datacenter,
  );
  return Promise.all(
    others.map(async ({ member, info }) => {
      const missing = { Tapes: [], Missing: [member.name] };
      if (call === undefined) return missing;
      // A server that is down or lacks the method is reported as missing; the others still count.
      return call(info, { ...request, IsRelayed: true }).catch(() => missing);
    }),
  );
}
