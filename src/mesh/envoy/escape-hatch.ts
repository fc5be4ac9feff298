/** User-supplied escape-hatch messages. Field names may be camelCase or snake_case, as proto-JSON allows. */
import { DecodeError, ProconsulError, unlessThrown } from "../../lib/errors.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import type { Message } from "./proto.ts";
import type { Receiver } from "./receiver.ts";
import { resourceTypes, type ProtoJson } from "./resources.ts";

const managerPackage = "envoy.extensions.filters.network.http_connection_manager.v3";
export const messageTypes = {
  ...resourceTypes,
  tracing: `${managerPackage}.HttpConnectionManager.Tracing`,
} as const;

/** A listener or cluster of the user's is invalid, so the proxy must not receive the update. */
export class EscapeHatchError extends ProconsulError {
  readonly code = "envoy-escape-hatch";
}

/**
 * Parses an override; `undefined` if `text` is empty. Skips invalid tracing with a warning. Throws `EscapeHatchError`
 * for an invalid listener or cluster, since the generated one would lack its authorization, TLS or addresses.
 */
export function parseEscapeHatch(
  text: string,
  as: { readonly setting: string; readonly type: keyof typeof messageTypes },
  { warn, findProblem }: Pick<Receiver, "warn" | "findProblem">,
): Message | undefined {
  if (text === "") return undefined;
  const { "@type": _, ...message } = readMessage(text) ?? {};
  const isMessage = Object.keys(message).length > 0;
  const validationError = isMessage
    ? findProblem(messageTypes[as.type], message)
    : "it is not a JSON object with fields";
  if (validationError === undefined) return message;
  if (as.type !== "tracing") {
    throw new EscapeHatchError(`${as.setting} is invalid, so the proxy gets no updates: ${validationError}`);
  }
  warn(`${as.setting} is ignored: ${validationError}`);
  return undefined;
}

function readMessage(text: string): Message | undefined {
  const value = unlessThrown(DecodeError, () => parseJsonText(text) as ProtoJson);
  return isMessage(value) ? value : undefined;
}

export function isMessage(value: ProtoJson | undefined): value is Message {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

const snakeCase = (name: string): string => name.replaceAll(/[A-Z]/gu, (one) => `_${one.toLowerCase()}`);

/** Reads a field in either spelling, given its camelCase name. */
export function memberOf(message: ProtoJson | undefined, name: string): ProtoJson | undefined {
  return isMessage(message) ? (message[name] ?? message[snakeCase(name)]) : undefined;
}

export function textOf(message: ProtoJson | undefined, name = "name"): string {
  const value = memberOf(message, name);
  return typeof value === "string" ? value : "";
}

export function messagesIn(message: ProtoJson | undefined, name: string): readonly Message[] {
  const value = memberOf(message, name);
  return Array.isArray(value) ? value.filter(isMessage) : [];
}

export function withMember(message: Message, name: string, value: ProtoJson): Message {
  const { [snakeCase(name)]: _, ...rest } = message;
  return { ...rest, [name]: value };
}
