/** Accepts the mistakes in JSON bodies that Consul accepts, and warns of each kind once. */
import { leeways } from "../../acl/login/jwt-settings.ts";
import { isPort } from "../../wire/definitions/port-rules.ts";
import { DecodeError } from "../../lib/errors.ts";
import { replaceInvalidUtf8 } from "../../lib/go/utf8.ts";
import { once } from "../../lib/once.ts";
import { decodeText } from "../../lib/text/text-file.ts";
import { isOpaqueContent, isUnionContent, type Operation } from "../../wire/api/operation.ts";
import type { Codec, Form } from "../../wire/schema/codec.ts";
import { lenientDurationNs } from "../../wire/schema/scalars.ts";
import { snakeCase } from "../../lib/text/snake-case.ts";
import type { Route, RoutedRequest } from "../types.ts";

/** Elsewhere a replaced character could make two keys one, or a `deny` rule miss its name. */
const replacesInvalidText = /^\/v1\/(?:agent\/(?:service|check)|catalog|session|query)\b/u;
const registersServices = /\/(?:service\/register|catalog\/register|txn)$/u;
/** Matches the ports that may be out of range. */
const suspectPorts = /"port"\s*:\s*(-\d+|\d{5,})/giu;
const lossyUtf8 = new TextDecoder();

/** Returns `undefined` for a route without a JSON body. */
export function bodyTolerance(pattern: string, operations: readonly Operation[]): Route["tolerateBody"] {
  const codecs = operations.flatMap(({ body }) =>
    body === undefined || isOpaqueContent(body) ? [] : isUnionContent(body) ? body.structs : [body],
  );
  if (codecs.length === 0) return undefined;
  const isLossy = replacesInvalidText.test(pattern);
  const hasPorts = registersServices.test(pattern);
  // The `Config` of an auth method has no schema.
  const unitless = once(() =>
    unitlessPattern([...durationNames(codecs), ...(pattern.includes("auth-method") ? leeways : [])]),
  );
  return (request, received) => {
    const text = isLossy || unitless() !== undefined ? lossyUtf8.decode(received) : "";
    const name = unitless()?.exec(text)?.[1];
    if (name !== undefined) {
      request.warnOnce(`${name.toLowerCase()} is a number of nanoseconds: write a string such as "30s"`);
    }
    if (hasPorts && [...text.matchAll(suspectPorts)].some(([, port]) => !isPort(Number(port)))) {
      request.warnOnce("a port is not between 0 and 65535, so the instance gets no SRV record");
    }
    return isLossy && text.includes("\ufffd") ? asValidText(request, received) : received;
  };
}

/** Matches a member with one of these names whose number is below a million, which is one millisecond. */
function unitlessPattern(names: readonly string[]): RegExp | undefined {
  if (names.length === 0) return undefined;
  const spellings = new Set(names.flatMap((name) => [name, snakeCase(name)]));
  return new RegExp(String.raw`"(${[...spellings].join("|")})"\s*:\s*[1-9]\d{0,5}\b`, "i");
}

function durationNames(codecs: readonly Codec<unknown>[]): ReadonlySet<string> {
  const names = new Set<string>();
  const seen = new Set<Form>();
  const visit = ({ form }: Codec<unknown>, name: string): void => {
    if (form === lenientDurationNs.form) names.add(name);
    if (form === undefined || seen.has(form)) return;
    seen.add(form);
    if (form.kind === "list" || form.kind === "map") visit(form.item, name);
    if (form.kind === "struct") for (const member of form.members) visit(member.codec, member.name);
  };
  for (const codec of codecs) visit(codec, "");
  return names;
}

/** Leaves UTF-16 and a literal U+FFFD alone. */
function asValidText(request: RoutedRequest, received: Uint8Array): Uint8Array {
  try {
    decodeText(received);
    return received;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    request.warnOnce("the body is not UTF-8, and its invalid bytes become U+FFFD");
    return replaceInvalidUtf8(received);
  }
}
