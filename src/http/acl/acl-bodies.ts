/** Strict JSON decoding of token, policy and role bodies, with Consul's error messages. */
import { DecodeError } from "../../lib/errors.ts";
import type { Codec, JsonValue } from "../../wire/schema/codec.ts";
import { isJsonArray } from "../../wire/schema/collections.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { assertKnownFields, fieldsOf } from "../known-fields.ts";
import { Addressed, takeNamespace } from "../namespaces/tenancy.ts";
import { pathSuffix } from "../request-fields.ts";
import { parseJson } from "../respond.ts";
import { HttpError, type RoutedRequest } from "../types.ts";

/** Throws `HttpError` 400, with `failed` as the message prefix. */
export async function parseAclBody<T>(
  request: RoutedRequest,
  codec: Codec<T>,
  failed: string,
): Promise<Addressed<T>> {
  return decodeAclBody({ request, body: await request.body() }, codec, failed);
}

/** Parses a policy, role or binding rule, whose ID is in the path. Throws `HttpError` 400 if the body has another. */
export async function parseAclObject<T extends { readonly ID: string }>(
  request: RoutedRequest,
  codec: Codec<T>,
  what: string,
): Promise<Addressed<T>> {
  const given = await parseAclBody(request, codec, `${what} decoding failed`);
  const ID = pathSuffix(request);
  if (given.value.ID !== "" && given.value.ID !== ID) {
    throw new HttpError(400, `${what} ID in URL and payload do not match`);
  }
  return given.map((value) => ({ ...value, ID }));
}

/** Like `parseAclBody`, for a body that was already read. */
export function decodeAclBody<T>(
  { request, body }: { readonly request: RoutedRequest; readonly body: Uint8Array },
  codec: Codec<T>,
  failed: string,
): Addressed<T> {
  try {
    const parsed = withoutHash(parseJson(body));
    // Each item of a list names its own namespace.
    const given = isJsonArray(parsed) ? new Addressed(request, parsed) : takeNamespace(request, parsed);
    const json = given.value;
    const value = json === null ? codec.zero : fromJsonValue(codec, json);
    const known = fieldsOf(codec);
    if (known !== undefined) assertKnownFields(json, known);
    return new Addressed(given.request, value);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;

    throw new HttpError(400, `${failed}: ${error.message}`);
  }
}

/** Drops `Hash`, which servers compute. Clients may send back a stale or arbitrary value. */
function withoutHash(json: JsonValue): JsonValue {
  if (json === null || typeof json !== "object" || isJsonArray(json)) return json;
  return Object.fromEntries(Object.entries(json).filter(([name]) => name.toLowerCase() !== "hash"));
}
