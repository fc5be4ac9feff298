/** Checks of type `session`, which pass while their node has a session of the name in their definition. */
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { Session } from "../../wire/sessions/structs.ts";
import { checks } from "../catalog/tables.ts";
import { putCheck } from "../catalog/health-history.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";

export function followsSession({ Type, Definition }: HealthCheck, { Name }: Pick<Session, "Name">): boolean {
  return Type === "session" && Name !== "" && Definition.SessionName === Name;
}

/** Returns the checks that follow a session. They are in its namespace. */
export function checksFollowing(
  scope: Scope,
  session: Pick<Session, "Node" | "Name">,
): readonly HealthCheck[] {
  if (session.Name === "") return [];
  return checks.ownedBy(scope, foldName(session.Node)).filter((check) => followsSession(check, session));
}

/** Stores a new status. Its time is unknown, since session commands carry none. */
export function setSessionCheck(scope: Scope, index: number, check: HealthCheck): void {
  const state = check.Status === "passing" ? "is valid" : "has ended";
  const Output = `Session ${JSON.stringify(check.Definition.SessionName)} ${state}`;
  putCheck(scope, index, { ...check, Output, LastTransition: 0, ModifyIndex: index });
}
