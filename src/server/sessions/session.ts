/** The `Session.*` endpoints. Source: Consul's session_endpoint.go. */
import * as codes from "../../domain/errors/codes.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { sessionCommand } from "../../fsm/sessions/commands.ts";
import { DecodeError } from "../../lib/errors.ts";
import { parseGoDuration, renderGoDurationMs } from "../../lib/go/duration.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { sessionGet, sessionsIndex } from "../../state/sessions/session.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import {
  sessionApply,
  sessionGet as getMethod,
  sessionList as listMethod,
  sessionNode,
  sessionRenew,
} from "../../wire/rpc/methods.ts";
import type { NodeSpecificRequest } from "../../wire/structs/common.ts";
import {
  SessionRequest,
  type IndexedSessions,
  type Session,
  type SessionSpecificRequest,
} from "../../wire/sessions/structs.ts";
import { blockingRead, type ReadMeta, type ReadOptions, withIndex } from "../blocking.ts";
import { storedNodeName } from "../catalog-authorization.ts";
import {
  endpoint,
  type AnyEndpoint,
  type Caller,
  type ServerContext,
  type Tenant,
  unusedId,
} from "../context.ts";
import { idKey } from "../../wire/rpc/patches/row-keys.ts";
import { cachedWork } from "../../state/store/cached-work.ts";
import { AclFilter } from "../acl-filter.ts";
import { concatLists } from "../namespaces/wildcard.ts";
import { unlessRefused } from "../refused.ts";
import { deletedNamesBytesMax } from "../../state/namespaces/table.ts";
import { checkRowSize } from "../namespaces/row-limits.ts";
import { enforce, permits } from "../../acl/declared-checks.ts";
import { sessionRead, sessionWrite } from "../../wire/acl/row-checks.ts";
import { proposeKeyWrite } from "../kv/key-write.ts";
import { refuseStrangerWithout, type Authorizer } from "../../acl/authorizer.ts";
import { collectSliced } from "../../lib/async/sliced-work.ts";
import { foldName } from "../../state/store/fold-name.ts";
import { sessions } from "../../state/sessions/table.ts";
import { requireDiskSpace } from "../space/admission.ts";
import { outgrows } from "../space/new-data.ts";

const ttlMsMax = 24 * 3600e3;

/** Returns the new session's ID, or "" for a destroy. */
async function apply(server: ServerContext, request: SessionRequest, caller: Caller): Promise<string> {
  const startMs = server.clock.monotonicMs();
  if (!checkedOperation(server, request, caller)) return "";
  if (request.Op === "create" && request.Session.LockDelay > 0) requireRoomForDelays(server, caller);
  if (request.Op === "create") {
    checkRowSize(caller.scope, "a session", { before: null, after: request.Session });
  }
  requireDiskSpace(server.consensus, () => request.Op === "create" && outgrows(undefined, request.Session));
  const ttlMs = checkedTtlMs(server, request.Session.TTL);

  const isFree = (id: string): boolean => sessionGet(caller.scope, id) === undefined;
  const Session = {
    ...request.Session,
    Behavior: checkedBehavior(request.Session.Behavior),
    ID: request.Op === "create" ? unusedId(server, isFree) : request.Session.ID,
  };
  const outcome = await proposeKeyWrite(
    { server, scope: caller.scope },
    { command: sessionCommand, body: { ...request, Session }, author: { kind: "caller", caller } },
  );
  const result = unlessRefused(outcome, "apply failed: ");

  // A successor that has committed the session also runs its timer.
  const hasTimer = ttlMs > 0 && server.consensus.status().role === "leader";
  if (request.Op === "destroy") server.sessionTimers.forget(Session.ID.toLowerCase());
  else if (hasTimer) server.sessionTimers.renew(Session.ID, ttlMs);
  server.metrics.timer("session.apply", server.clock.monotonicMs() - startMs);
  return result ?? "";
}

/** A lock delay keeps the name of a deleted key. The end of a session cannot be refused, so its creation is. */
function requireRoomForDelays({ lockDelays }: ServerContext, { scope }: Caller): void {
  const bytesMax = deletedNamesBytesMax(scope);
  if ((lockDelays.bytesIn?.(scope.namespace) ?? 0) > bytesMax) {
    throw new RpcError(
      `${codes.quotaExceeded.text}: "${scope.namespace}" may have ${bytesMax} bytes of keys in a lock delay`,
    );
  }
}

/** Authorizes the operation. Returns false if the session to destroy does not exist. */
function checkedOperation(
  server: ServerContext,
  { Op, Session }: SessionRequest,
  { authorizer, scope }: Caller,
): boolean {
  switch (Op) {
    case "destroy": {
      if (Session.ID === "") throw new RpcError("Must provide ID");
      refuseStrangerWithout(authorizer, "session:write");
      const existing = sessionGet(scope, Session.ID);
      if (existing !== undefined) enforce(authorizer, sessionWrite, existing.Node);
      return existing !== undefined;
    }

    case "create":
      if (Session.Node === "") throw new RpcError("Must provide Node");
      enforce(authorizer, sessionWrite, Session.Node);
      enforce(authorizer, sessionWrite, storedNodeName(scope, Session.Node));
      if (
        Session.ServiceChecks?.some(
          ({ Namespace }) => Namespace !== "" && foldNamespace(Namespace) !== scope.namespace,
        )
      ) {
        throw new RpcError(
          `${codes.invalidNamespace.text}: a session can depend only on the service checks of its own namespace`,
        );
      }
      return true;

    default:
      throw new RpcError(`Invalid session operation ${quoteGo(Op)}`);
  }
}

function checkedBehavior(behavior: string): string {
  if (behavior === "") return "release";
  if (behavior !== "release" && behavior !== "delete") {
    throw new RpcError(`Invalid Behavior setting '${behavior}'`);
  }
  return behavior;
}

/** Returns 0 for a session without a TTL. */
function checkedTtlMs(server: ServerContext, ttl: string): number {
  if (ttl === "") return 0;
  const ns = ttlNs(ttl);
  const ms = Number(ns) / 1e6;
  const { sessionTtlMinMs } = server.settings;
  if (ns !== 0n && (ms < sessionTtlMinMs || ms > ttlMsMax)) {
    const bounds = `${renderGoDurationMs(sessionTtlMinMs)}=${renderGoDurationMs(ttlMsMax)}`;
    throw new RpcError(`${codes.invalidSessionTtl.text} '${ns}', must be between [${bounds}]`);
  }
  return ms;
}

function ttlNs(ttl: string): bigint {
  try {
    return parseGoDuration(ttl);
  } catch (error) {
    if (error instanceof DecodeError) throw new RpcError(`Session TTL '${ttl}' invalid: ${error.message}`);
    throw error;
  }
}

async function get(
  server: ServerContext,
  request: SessionSpecificRequest,
  caller: Caller,
): Promise<IndexedSessions> {
  return readable(
    caller,
    await blockingRead({ server, caller }, request, (scope) => {
      const session = sessionGet(scope, idOf(request));
      return { index: sessionsIndex(scope), value: session === undefined ? [] : [session] };
    }),
  );
}

async function list(
  server: ServerContext,
  request: SessionSpecificRequest,
  caller: Caller,
): Promise<IndexedSessions> {
  return listSessions({ server, caller }, request, undefined);
}

async function ofNode(
  server: ServerContext,
  request: NodeSpecificRequest,
  caller: Caller,
): Promise<IndexedSessions> {
  return listSessions({ server, caller }, request, foldName(request.Node));
}

/** Resets the session's TTL timer. Returns no sessions if it does not exist. */
async function renew(
  server: ServerContext,
  request: SessionSpecificRequest,
  caller: Caller,
): Promise<IndexedSessions> {
  const startMs = server.clock.monotonicMs();
  refuseStrangerWithout(caller.authorizer, "session:write");
  const session = sessionGet(caller.scope, idOf(request));
  if (session !== undefined) {
    enforce(caller.authorizer, sessionWrite, session.Node);
    const ttlMs = session.TTL === "" ? 0 : Number(ttlNs(session.TTL)) / 1e6;
    if (ttlMs > 0) server.sessionTimers.renew(session.ID, ttlMs);
  }
  server.metrics.timer("session.renew", server.clock.monotonicMs() - startMs);
  return {
    Sessions: session === undefined ? null : [session],
    Index: sessionsIndex(caller.scope),
    KnownLeader: false,
    LastContact: 0,
    ConsistencyLevel: "",
    ResultsFilteredByACLs: false,
  };
}

/** Older clients name the session in another field. */
function idOf({ SessionID, Session }: SessionSpecificRequest): string {
  return SessionID === "" ? Session : SessionID;
}

async function listSessions(
  { server, caller }: Tenant,
  options: ReadOptions,
  node: string | undefined,
): Promise<IndexedSessions> {
  using followed =
    node === undefined ? server.checkedLists.follow<Session>(caller, "sessions", idKey) : undefined;
  const { value, meta } = await blockingRead({ server, caller }, options, (scope) =>
    withIndex(
      sessionsIndex(scope),
      node === undefined
        ? cachedWork(scope, ["sessions"], (recording) =>
            collectSliced(sessions.walk(recording), (session) => session),
          )
        : collectSliced(sessions.walkGroup(scope, "byNode", node), (session) => session),
    ),
  );
  const aclFilter = new AclFilter(caller);
  const seen = await caller.job.run(aclFilter.rows(value, { may: mayReadSession, list: followed }));
  return { Sessions: seen.length === 0 ? null : seen, ...aclFilter.markFiltered(meta) };
}

function mayReadSession(authorizer: Authorizer, { Node }: Session): boolean {
  return permits(authorizer, sessionRead, Node);
}

function readable(
  caller: Caller,
  { value, meta }: { readonly value: readonly Session[]; readonly meta: ReadMeta },
): IndexedSessions {
  const aclFilter = new AclFilter(caller);
  const seen = value.filter((session) => aclFilter.keeps(session, mayReadSession));
  return { Sessions: seen.length === 0 ? null : seen, ...aclFilter.markFiltered(meta) };
}

export const sessionEndpoints: readonly AnyEndpoint[] = [
  endpoint({ method: sessionApply, isUnmetered: ({ Op }) => Op === "destroy", handle: apply }),
  endpoint({ method: getMethod, handle: get }),
  endpoint({ method: listMethod, merge: concatLists, handle: list }),
  endpoint({ method: sessionNode, merge: concatLists, handle: ofNode }),
  endpoint({ method: sessionRenew, isUnmetered: () => true, handle: renew }),
];
