/** User events. */
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { listOf, number, objectOf, text, type Read } from "../json/reader.ts";
import { read } from "../http/indexed-read.ts";
import { textField, toRecord } from "../json/shape.ts";

/** An event to fire. Filters are regular expressions; "" matches everything. */
export interface UserEvent {
  readonly name: string;
  readonly payload: Uint8Array | undefined;
  readonly nodeFilter: string;
  readonly serviceFilter: string;
  readonly tagFilter: string;
}

export const toEvent = objectOf({
  ID: text,
  Name: text,
  /** Base64. */
  Payload: text,
  NodeFilter: text,
  ServiceFilter: text,
  TagFilter: text,
  LTime: number,
});
export type ReceivedEvent = Read<typeof toEvent>;

/** Lists the agent's recent events, oldest first. */
export async function eventList(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<Reading<readonly ReceivedEvent[]>> {
  return read(client, { path: "/v1/event/list" }, { ...options, to: listOf(toEvent) });
}

function unlessEmpty(text: string): string | undefined {
  return text === "" ? undefined : text;
}

/** Fires an event and returns its ID. */
export async function eventFire(client: HttpClient, event: UserEvent): Promise<string> {
  const reply = await client.json({
    method: "PUT",
    path: `/v1/event/fire/${event.name}`,
    query: {
      node: unlessEmpty(event.nodeFilter),
      service: unlessEmpty(event.serviceFilter),
      tag: unlessEmpty(event.tagFilter),
    },
    ...(event.payload === undefined ? {} : { body: event.payload }),
  });
  return textField(toRecord(reply), "ID");
}
