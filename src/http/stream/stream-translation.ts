/** Applies `translate_wan_addrs` to stream events, which the other datacenter's server has already rendered. */
import { mapSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import { stringifyExact } from "../../lib/text/stringify-exact.ts";
import type { StreamEvent, StreamReply } from "../../wire/structs/stream.ts";
import { translateInstance, translateNode, translateService } from "../../wire/summaries/addresses.ts";

/** Keyed by the event's kind. The address fields have the same form in JSON as in the structs. */
const translations = new Map<string, (row: never) => object>([
  ["node", translateNode],
  ["service", translateService],
  ["instance", translateInstance],
]);

export function* translateEvents(reply: StreamReply): SlicedWork<StreamReply> {
  return { ...reply, Events: yield* mapSliced(reply.Events ?? [], translateEvent) };
}

function translateEvent(event: StreamEvent): StreamEvent {
  // The kind precedes the row, and quotes within the topic are escaped.
  const translate = translations.get(/"kind":"([^"]*)"/u.exec(event.Data)?.[1] ?? "");
  if (translate === undefined || event.Op !== "put") return event;
  const data = parseExactJson(event.Data) as { readonly row: never };
  return { ...event, Data: stringifyExact({ ...data, row: translate(data.row) }) };
}
