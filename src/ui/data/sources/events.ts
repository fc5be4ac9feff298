import { eventList, toEvent, type ReceivedEvent } from "../../../client/agent/event.ts";
import type { Source } from "../live.ts";

/** Recent user events received by the agent, oldest first. */
export const events: Source<readonly ReceivedEvent[]> = {
  key: "events",
  needs: [{ Resource: "event" }],
  topics: ["events"],
  read: eventList,
  apply: (known, changes) => {
    const heard = changes.map(({ row }) => toEvent(row));
    const others = known.filter(({ ID }) => heard.every((event) => event.ID !== ID));
    return [...others, ...heard].slice(-eventsMax);
  },
};
/** Size of the agent's event buffer. */
const eventsMax = 256;
