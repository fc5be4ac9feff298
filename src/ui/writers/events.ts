import { eventFire } from "../../client/agent/event.ts";
import type { Writer } from "../writes/writer.ts";

export type EventFields = Readonly<Record<"name" | "payload" | "nodeFilter" | "serviceFilter", string>>;

/** The target is the name of the page's datacenter. */
export const userEvent: Writer<string, EventFields> = {
  identify: (name) => ({ name, reach: "datacenter", namespace: null }),
  async write(agent, _, event) {
    const payload = event.payload === "" ? undefined : new TextEncoder().encode(event.payload);
    await eventFire(agent, { ...event, payload, tagFilter: "" });
  },
};
