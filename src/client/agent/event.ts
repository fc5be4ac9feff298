/** User events. */
import * as wireGossip from "../../wire/structs/gossip.ts";
import { callIndexed } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";
import { readerOf } from "../json/derive.ts";

/** An event to fire. Filters are regular expressions; "" matches everything. */
export interface UserEvent {
  readonly name: string;
  readonly payload: Uint8Array | undefined;
  readonly nodeFilter: string;
  readonly serviceFilter: string;
  readonly tagFilter: string;
}

export const toEvent = readerOf(wireGossip.UserEvent, { Version: false });
export type ReceivedEvent = Read<typeof toEvent>;

/** Lists the agent's recent events, oldest first. */
export function eventList(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<Reading<readonly ReceivedEvent[]>> {
  return callIndexed(client, "GET /v1/event/list", { ...options, to: listOf(toEvent) });
}

/** Fires an event and returns its ID. */
export async function eventFire(client: HttpClient, event: UserEvent): Promise<string> {
  const reply = await client.json({
    ...apiRoute("PUT /v1/event/fire/{name}", { name: event.name }),
    query: {
      node: event.nodeFilter || undefined,
      service: event.serviceFilter || undefined,
      tag: event.tagFilter || undefined,
    },
    ...(event.payload === undefined ? {} : { body: event.payload }),
  });
  return toEvent(reply).ID;
}
