/** Parses the definition of a namespace in HCL or JSON. */
import { parseUserHcl } from "../json/user-hcl.ts";
import { partitionProblem } from "../../domain/namespaces.ts";
import { DecodeError } from "../../lib/errors.ts";
import { Namespace } from "../../wire/namespaces/structs.ts";
import { type Codec, type JsonValue, isJsonArray, isJsonObject } from "../../wire/schema/codec.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";

/** Throws `DecodeError`, also for an unknown field. */
export function parseNamespace(text: string): Namespace {
  const { partition = "", Partition = partition, ...rest } = parseUserHcl(text);
  const problem = typeof Partition === "string" ? partitionProblem(Partition) : "partition must be a string";
  if (problem !== undefined) throw new DecodeError(problem);
  const row = fromJsonValue(Namespace, toApiShape(Namespace, rest as JsonValue));
  if (row.Name === "") throw new DecodeError('missing field "Name"');
  return row;
}

/** Accepts names in snake case, and a block, which HCL parses as a list, where one object belongs. */
function toApiShape({ form }: Codec<unknown>, given: JsonValue): JsonValue {
  if (form?.kind === "list") {
    return isJsonArray(given) ? given.map((item) => toApiShape(form.item, item)) : given;
  }
  const value = isJsonArray(given) && given.length === 1 && isJsonObject(given[0]) ? given[0] : given;
  if (form?.kind !== "struct" || !isJsonObject(value)) return value;
  const members = Object.entries(value).map(([key, inner]) => {
    const member = form.members.find(
      ({ name }) => name.toLowerCase() === key.replaceAll("_", "").toLowerCase(),
    );
    if (member === undefined) {
      throw new DecodeError(
        `unknown field ${JSON.stringify(key)}; the fields are ${form.members.map(({ name }) => name).join(", ")}`,
      );
    }
    return [member.name, toApiShape(member.codec, inner)] as const;
  });
  return Object.fromEntries(members);
}
