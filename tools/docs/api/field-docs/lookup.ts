/**
 * Documentation of struct fields, which editors show for the client's types.
 *
 * Each text has sections that begin with `[Struct Struct …]`, followed by lines `Field Field …: Sentence.`. `*Suffix`
 * matches struct names by their end, and `*` matches all. The most specific match applies; among equals, the last.
 * Words in 'single quotes' are code.
 */
import { acl } from "./acl.ts";
import { catalog } from "./catalog.ts";
import { cluster } from "./cluster.ts";
import { common } from "./common.ts";
import { dns } from "./dns.ts";
import { external } from "./external.ts";
import { gateways } from "./gateways.ts";
import { mesh } from "./mesh.ts";
import { mirrors } from "./mirrors.ts";
import { load } from "./load.ts";
import { quorum } from "./quorum.ts";
import { queues } from "./queues.ts";
import { overrides } from "./overrides.ts";
import { joining } from "./joining.ts";

const docs = new Map<string, string>();
const suffixes = new Set<string>();

for (const section of [
  common,
  catalog,
  cluster,
  acl,
  mesh,
  external,
  quorum,
  load,
  gateways,
  mirrors,
  queues,
  overrides,
  joining,
  dns,
]
  .join("")
  .split("\n[")
  .slice(1)) {
  const [header = "", ...lines] = section.trim().split("\n");
  const structs = header.slice(0, -1).split(" ");
  for (const struct of structs) if (/^\*./u.test(struct)) suffixes.add(struct.slice(1));
  for (const line of lines) {
    const colon = line.indexOf(": ");
    const text = line.slice(colon + 2).replaceAll(/(?<!\w)'([^']*)'/gu, "`$1`");
    for (const field of line.slice(0, colon).split(" "))
      for (const struct of structs) docs.set(`${struct}.${field}`, text);
  }
}

export function fieldDoc(struct: string, field: string): string | undefined {
  const families = [...suffixes].filter((suffix) => struct.endsWith(suffix)).map((suffix) => `*${suffix}`);
  return [struct, ...families, "*"]
    .map((scope) => docs.get(`${scope}.${field}`))
    .find((text) => text !== undefined);
}
