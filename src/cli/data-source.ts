/** Data source arguments: `@file`, `-` for stdin, or a literal. */
import { DecodeError } from "../lib/errors.ts";
import { FileError } from "../lib/errors/file-error.ts";
import { decodeTextFile } from "../lib/text/text-file.ts";
import { parseToken } from "../domain/token-text.ts";
import { CommandFailure } from "./command.ts";
import type { CliHost } from "./host.ts";

/** Loads the bytes of a data source. Fails with `prefix` and Consul's "Failed to read file". */
export async function loadDataSource(host: CliHost, argument: string, prefix: string): Promise<Uint8Array> {
  if (argument === "-") return host.readStdin();
  if (!argument.startsWith("@")) return new TextEncoder().encode(argument);
  try {
    return await host.files.read(argument.slice(1));
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    throw new CommandFailure(`${prefix}Failed to read file: ${error.message}`);
  }
}

/** Names the source for messages, without its content. */
export function sourceName(argument: string): string {
  if (argument === "-") return "standard input";
  return argument.startsWith("@") ? argument.slice(1) : "the argument";
}

/** Turns a path, or `-` for standard input, into a source. */
export function fileSource(path: string): string {
  return path === "-" ? path : `@${path}`;
}

/** Runs a parser of the source's text. Fails with `prefix` and the source's name before the parser's message. */
export function parseSource<Value>(argument: string, prefix: string, parse: () => Value): Value {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const name = argument === "-" || argument.startsWith("@") ? `${sourceName(argument)}: ` : "";
    throw new CommandFailure(prefix + name + error.message);
  }
}

/** Loads a token; "" if the source is empty. Fails if it contains anything else; errors start with `prefix`. */
export async function loadToken(host: CliHost, argument: string, prefix: string): Promise<string> {
  const text = await loadTextSource(host, argument, prefix);
  return parseSource("", prefix, () => parseToken(text, sourceName(argument)));
}

/**
 * Decodes `content` as a text file. Not for KV values, which are bytes. Errors include the position.
 */
export function textOfSource(argument: string, content: Uint8Array, prefix: string): string {
  try {
    return decodeTextFile(content);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new CommandFailure(`${prefix}Failed to read ${sourceName(argument)}: ${error.message}`);
  }
}

/** Loads a data source as text, detecting its encoding. Errors start with `prefix`. */
export async function loadTextSource(host: CliHost, argument: string, prefix: string): Promise<string> {
  return textOfSource(argument, await loadDataSource(host, argument, prefix), prefix);
}
