/**
 * Sessions, and the release of their locks.
 *
 * A session is invalidated when it is destroyed, its node is removed, or one of its checks is removed or turns
 * critical. Its keys are then released or deleted, and cannot be locked again during its lock delay.
 * Source: Consul's state/session.go.
 */
import * as codes from "../../domain/errors/codes.ts";
import type { Session } from "../../wire/sessions/structs.ts";
import { getCheck, getNode, ownerKey } from "../catalog/tables.ts";
import { asSessionEnd } from "../kv/history.ts";
import { kvDelete, kvRelease } from "../kv/kv.ts";
import { deleteSessionQueries } from "../queries/prepared-queries.ts";
import { Refusal } from "../store/refusal.ts";
import { checksFollowing, followsSession, setSessionCheck } from "./session-checks.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { kvs } from "../kv/tables.ts";
import { sessions, checkIds } from "./table.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { endContenders, holdersOf } from "../locks/contenders.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { stampLockDelay, startLockDelays } from "../locks/lock-delays.ts";

/** Longer lock delays are clamped to this. */
const lockDelayNsMax = 60e9;

/** Sessions with the query index, which is always the table index. */
export interface SessionListing {
  readonly index: number;
  readonly sessions: readonly Session[];
}

/** The last index at which any session changed. */
export function sessionsIndex(scope: Scope): number {
  return sessions.lastIndex(scope);
}

/** Looks a session up by id, ignoring case. */
export function sessionGet(scope: Scope, id: string): Session | undefined {
  return sessions.get(scope, id.toLowerCase());
}

/** Lists all sessions in id order. */
export function sessionList(scope: Scope): SessionListing {
  return { index: sessionsIndex(scope), sessions: sessions.all(scope) };
}

/** Lists a node's sessions in id order. The node name is case-insensitive. */
export function nodeSessions(scope: Scope, node: string): SessionListing {
  return { index: sessionsIndex(scope), sessions: sessions.list(scope, "byNode", foldName(node)) };
}

/** Creates a session. Its node and checks must exist, and only a check that follows it may be critical. */
export function sessionCreate(scope: Scope, index: number, given: Session): Session | Refusal {
  if (given.ID === "") return new Refusal("Missing session ID");
  const behavior = given.Behavior === "" ? "release" : given.Behavior;
  if (behavior !== "release" && behavior !== "delete") {
    return new Refusal(`Invalid session behavior: ${behavior}`);
  }

  if (getNode(scope, given.Node) === undefined) return new Refusal(codes.missingNode.text);
  for (const checkId of checkIds(given)) {
    const check = getCheck(scope, given.Node, checkId);
    if (check === undefined) return new Refusal(`Missing check '${checkId}' registration`);
    if (check.Status === "critical" && !followsSession(check, given)) {
      return new Refusal(`Check '${checkId}' is in critical state`);
    }
  }

  const session: Session = {
    ...scope.own(given),
    Behavior: behavior,
    CreateIndex: index,
    ModifyIndex: index,
  };
  sessions.put(scope, index, session);

  for (const check of checksFollowing(scope, session)) {
    if (check.Status !== "passing") setSessionCheck(scope, index, { ...check, Status: "passing" });
  }
  return session;
}

/** Invalidates a session, if present. */
export function sessionDestroy(scope: Scope, index: number, id: string): SlicedWork<void> {
  return endAll(scope, index, [{ ID: id }]);
}

/** Invalidates every session of a removed node. */
export function invalidateNodeSessions(scope: Scope, index: number, node: string): SlicedWork<void> {
  return endAll(scope, index, sessions.walkGroup(scope, "byNode", foldName(node)));
}

/** Invalidates every session that depends on a check that turned critical or was removed. */
// oxlint-disable-next-line max-params -- a row of the catalog is named by node and id, as in catalog.ts
export function invalidateCheckSessions(
  scope: Scope,
  index: number,
  node: string,
  checkId: string,
): SlicedWork<void> {
  return endAll(scope, index, sessions.walkGroup(scope, "byCheck", ownerKey(node, checkId)));
}

type SessionIds = Iterable<Pick<Session, "ID">>;

function* endAll(scope: Scope, index: number, ids: SessionIds): SlicedWork<void> {
  // A queue, not recursion: sessions and the checks that follow them can form a chain of any length.
  const queue = [ids];
  for (const group of queue) {
    for (const { ID } of group) {
      const session = sessionGet(scope, ID);
      if (session !== undefined) {
        yield* end(scope, index, session);
        for (const dependents of failFollowers(scope, index, session)) queue.push(dependents);
      }
      yield;
    }
  }
}

/** Fails the checks that follow the last session of a name. Returns the sessions that depend on them. */
function failFollowers(scope: Scope, index: number, { Node, Name }: Session): readonly SessionIds[] {
  const checks = checksFollowing(scope, { Node, Name }).filter(({ Status }) => Status !== "critical");
  if (checks.length === 0 || nodeSessions(scope, Node).sessions.some((other) => other.Name === Name)) {
    return [];
  }
  for (const check of checks) setSessionCheck(scope, index, { ...check, Status: "critical" });
  return checks.map(({ CheckID }) => sessions.walkGroup(scope, "byCheck", ownerKey(Node, CheckID)));
}

function* end(scope: Scope, index: number, session: Session): SlicedWork<void> {
  const id = session.ID.toLowerCase();
  sessions.delete(scope, index, id);

  const delayNs = Math.min(session.LockDelay, lockDelayNsMax);
  yield* endContenders(scope, index, { id, delayMs: Math.ceil(delayNs / millisecondNs) });
  const delayed: ByteString[] = [];
  for (const { Key: key } of kvs.walkGroup(scope, "bySession", id)) {
    if (session.Behavior === "delete" && holdersOf(scope, key).length === 0) {
      asSessionEnd(scope, () => kvDelete(scope, index, key));
    } else kvRelease(scope, index, key);
    if (delayNs > 0) {
      stampLockDelay(scope, key, delayNs);
      delayed.push(key);
    }
    yield;
  }
  if (delayed.length > 0) startLockDelays(scope, delayed, delayNs);
  deleteSessionQueries(scope, index, id);
}
