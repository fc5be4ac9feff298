/**
 * Server-sent events parser (HTML standard, section 9.2.6).
 *
 * Existing parsers drop an event without data, along with its ID. The agent uses such events to advance the resume
 * position. Missing them would force a full resync when reconnecting after a long quiet period.
 */
import { DecodeError } from "../../lib/errors.ts";

export interface ServerEvent {
  /** "" if the server gave none. */
  readonly event: string;
  /** "" for a heartbeat. */
  readonly data: string;
  /** The last id that was given, by this event or one before it. */
  readonly id: string;
}

/** Yields events as they arrive. Drops an incomplete final event. Rejects if the body does, or an event is too long. */
export async function* serverEvents(
  body: AsyncIterable<Uint8Array>,
  eventBytesMax = Infinity,
): AsyncGenerator<ServerEvent> {
  const decoder = new TextDecoder();
  let rest = "";
  let event = "";
  let data: string[] = [];
  let id = "";
  let isReported = true;
  let heldBytes = 0;

  for await (const chunk of body) {
    if (heldBytes > eventBytesMax) throw new DecodeError(`an event is longer than ${eventBytesMax} bytes`);
    heldBytes += chunk.length;

    // A line ends with CR LF, LF or CR. A CR at the end waits for what follows it.
    const lines = (rest + decoder.decode(chunk, { stream: true })).split(/\r\n|\n|\r(?!$)/u);
    rest = lines.pop() ?? "";
    for (const line of lines) {
      if (line === "") {
        if (!isReported) yield { event, data: data.join("\n"), id };
        event = "";
        data = [];
        heldBytes = 0;
        isReported = true;
        continue;
      }

      const [, name = "", value = ""] = /^([^:]*)(?:: ?([^]*))?$/u.exec(line) ?? [];
      if (name === "data") data.push(value);
      else if (name === "event") event = value;
      else if (name === "id" && !value.includes("\u0000")) id = value;
      else continue;
      isReported = false;
    }
  }
}
