import { splitQualifiedId, type QualifiedId } from "../../domain/qualified-name.ts";
import { sessionCommand } from "../../fsm/sessions/commands.ts";
import { sessionGet } from "../../state/sessions/session.ts";
import { Session, SessionRequest } from "../../wire/sessions/structs.ts";
import type { RootContext } from "../context.ts";
import { leaderAuthor, proposeKeyWrite } from "../kv/key-write.ts";
import { contextIn } from "../namespaces/binding.ts";

/**
 * Destroys a session whose TTL expired. Rejects like `proposeKeyWrite`; the caller retries.
 *
 * Proposes to this server's own log, because an RPC would be forwarded. The timers of a leader that resumes from a
 * pause have missed the renewals at its successor.
 */
export async function expireSession(root: RootContext, sessionId: QualifiedId): Promise<void> {
  const { Namespace: namespace, Name: ID } = splitQualifiedId(sessionId);
  const server = contextIn(root, namespace);
  const { store: scope, settings, clock, metrics } = server;
  if (sessionGet(scope, ID) === undefined) return;
  const startMs = clock.monotonicMs();
  const body = SessionRequest.make({
    Datacenter: settings.datacenter,
    Op: "destroy",
    Session: Session.make({ ID }),
  });
  await proposeKeyWrite({ server, scope }, { command: sessionCommand, body, author: leaderAuthor });
  metrics.timer("session.apply", clock.monotonicMs() - startMs);
  metrics.timer("session_ttl.invalidate", clock.monotonicMs() - startMs);
}
