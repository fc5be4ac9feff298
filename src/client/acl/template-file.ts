/** Files of templated policies, with blocks such as `TemplatedPolicy "builtin/service" { Name = "web" }`. */
import { DecodeError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { parseSettingsText } from "../../wire/hcl/settings-text.ts";
import type { TemplatedPolicy } from "./rows.ts";

/** Parses HCL or JSON. Throws `DecodeError`. */
export function parseTemplateFile(text: string, warn: (message: string) => void): readonly TemplatedPolicy[] {
  const onOverride = (message: string): never => {
    throw new DecodeError(message);
  };
  const file = parseSettingsText(text, { format: "hcl", warn, onOverride });
  return membersOf(file, "the file").flatMap(([key, blocks]) => {
    if (key.toLowerCase() !== "templatedpolicy") {
      throw new DecodeError(`unknown key ${quoteGo(key)}: expected TemplatedPolicy blocks`);
    }
    return membersOf(blocks, key).flatMap(([name, bodies]) =>
      [bodies].flat().map((body) => templateOf(name, body)),
    );
  });
}

function templateOf(TemplateName: string, body: unknown): TemplatedPolicy {
  let found: TemplatedPolicy = { TemplateName, TemplateVariables: undefined, Datacenters: [] };
  for (const [key, value] of membersOf(body, quoteGo(TemplateName))) {
    if (key.toLowerCase() === "name" && typeof value === "string") {
      found = { ...found, TemplateVariables: { Name: value } };
    } else if (key.toLowerCase() === "datacenters" && isTextList(value)) {
      found = { ...found, Datacenters: value };
    } else {
      const expected = "expected the string Name or the list Datacenters";
      throw new DecodeError(`invalid key ${quoteGo(key)} in ${quoteGo(TemplateName)}: ${expected}`);
    }
  }
  return found;
}

function isTextList(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === "string");
}

/** Returns the members of an object, or of a list of objects as HCL yields for blocks. */
function membersOf(value: unknown, where: string): readonly (readonly [string, unknown])[] {
  return [value].flat().flatMap((one: unknown) => {
    if (typeof one === "object" && one !== null && !Array.isArray(one)) return Object.entries(one);
    throw new DecodeError(`${where} must be a block`);
  });
}
