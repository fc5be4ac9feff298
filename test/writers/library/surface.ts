/** Lists the library's public methods from its sources, and declares those that write nothing. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseSync } from "oxc-parser";
import type { Json } from "../federation.ts";

export const readers: readonly string[] = Object.entries({
  Consul:
    "address counter discover get instances kv leader mirrors off on overrides queue stream watch watchLeader",
  Counter: "get",
  Discovery: "close fetch pick wait",
  Kv: "bytes codec entry get history json keys list prefix watch watchPrefix",
  KvCodec: "decode encode",
  Mirrors: "list read",
  Overrides: "list",
  Queue: "deadLetters status",
  Reply: "header",
}).flatMap(([type, names]) => names.split(" ").map((name) => `${type}.${name}`));

/** These modules declare only errors and data. The second is generated, so a checkout may lack it. */
const withoutCalls: readonly string[] = ["./errors.ts", "./routes.schema.ts"];

/** Returns `TYPE.METHOD` for the classes and interfaces of each module that the library exports from. */
export function publicMethods(): ReadonlySet<string> {
  const declarations = exportsOf("client.ts")
    .filter(({ source }) => !withoutCalls.includes(source.value))
    .flatMap(({ source }) => exportsOf(source.value))
    .map(({ declaration }) => declaration)
    .filter((node) => ["ClassDeclaration", "TSInterfaceDeclaration"].includes(node?.type));

  return new Set(
    declarations.flatMap(({ id, body }) =>
      body.body.filter(isPublicMethod).map(({ key }: Json) => `${id.name}.${key.name}`),
    ),
  );
}

function exportsOf(file: string): Json[] {
  const text = readFileSync(join(import.meta.dirname, "../../../src/sdk", file), "utf8");
  return parseSync(file, text).program.body.filter(({ type }) => type.startsWith("Export"));
}

/** Counts every field of a class, since its type may be an alias of a function. */
function isPublicMethod(member: Json): boolean {
  if (member.key?.type !== "Identifier" || member.static === true || member.kind === "constructor")
    return false;
  return (
    member.type !== "TSPropertySignature" || member.typeAnnotation.typeAnnotation.type === "TSFunctionType"
  );
}
