/**
 * Keeps other users' text from controlling the terminal: names, descriptions and error messages may hold escape
 * sequences. Output to a pipe or a file is never changed.
 */
import { escapeControls, escapeInline } from "../../lib/text/characters.ts";
import type { OutputSink } from "../host.ts";

/** Escapes control characters in all strings written to a terminal. Bytes pass unchanged. */
export function guardTerminal(sink: OutputSink): OutputSink {
  if (sink.isTerminal !== true) return sink;
  return {
    isTerminal: true,
    write: (data) => sink.write(typeof data === "string" ? escapeControls(data) : data),
  };
}

/** Prepares a name or a table cell for `sink`: on a terminal it cannot start a line of its own either. */
export function inlineFor(sink: OutputSink, text: string): string {
  return sink.isTerminal === true ? escapeInline(text) : text;
}

/** Writes a stored value. A terminal gets it as text, which `guardTerminal` escapes. */
export function writeValue(sink: OutputSink, value: Uint8Array): void {
  sink.write(sink.isTerminal === true ? new TextDecoder().decode(value) : value);
}
