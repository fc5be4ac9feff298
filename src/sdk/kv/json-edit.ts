/** Updates a JSON document: stores the caller's result with the parts that it could not see, or refuses. */
import { DroppedFields, hasSameJson, parserError } from "./json-fields.ts";
import { parseExactly } from "./json-numbers.ts";
import { intersect } from "./json-paths.ts";
import { stringifyJson } from "./json-text.ts";
import { orInvalid, type Edit, type Stored } from "./stored-value.ts";

/** Rejects invalid UTF-8, which the update would corrupt. */
const decoder = new TextDecoder("utf-8", { fatal: true });

/** `parse` applies the view's parser, if it has one, to a JSON text. */
export function editJson<T>(
  { Key, Value }: Stored<Uint8Array | undefined>,
  parse: ((text: string) => T) | undefined,
): Edit<T> {
  const { exact, fields } = orInvalid(`invalid value of ${Key}`, () => {
    const text = Value && decoder.decode(Value);
    const stored = text === undefined ? { value: undefined } : parseExactly(text);
    // The parser gets a document of its own, since it may modify its argument.
    const parsed = text === undefined || parse === undefined ? stored.value : parse(text);
    return { exact: stored, fields: new DroppedFields(stored.value, parsed) };
  });
  const refusal = `cannot update ${Key}`;

  const finish: Edit<T>["finish"] = (changed) => {
    orInvalid(refusal, () => fields.checkParser("stored"));
    const document = fields.addTopLevel(changed);
    // A value without a JSON form is a `TypeError`, as in `put`.
    const text = stringifyJson(document, exact.replacer);
    orInvalid(refusal, () => {
      fields.checkNested(document);
      exact.checkNumbers?.(document);
    });
    const bytes = new TextEncoder().encode(text);
    if (parse === undefined) return { value: changed, bytes };

    const value = orInvalid(`invalid new value of ${Key}`, () => parse(text));
    orInvalid(refusal, () => {
      const newFields = new DroppedFields(JSON.parse(text), value);
      newFields.checkParser("new");
      if (fields.isEmpty && newFields.isEmpty) return;
      // The parser may add defaults, but no value from a dropped field: that would undo a deletion.
      const known = intersect(changed, value);
      if (hasSameJson(known, value)) return;
      if (hasSameJson(parse(stringifyJson(known, exact.replacer)), value)) return;
      throw parserError("adds to the new value from a field that it drops");
    });
    return { value, bytes };
  };
  return { value: fields.value as T | undefined, finish };
}
