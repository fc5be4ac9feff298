import { sessionList, toSession, type Session } from "../../../client/sessions/session-list.ts";
import type { Source } from "../live.ts";
import { applyTo } from "./rows.ts";

/** All sessions. */
export const sessions: Source<readonly Session[]> = {
  key: "sessions",
  needs: [{ Resource: "session" }],
  topics: ["sessions"],
  read: sessionList,
  apply: applyTo({ to: toSession, cursorOf: ({ ID }) => ID, cursorOfChange: ({ key }) => key }),
};
