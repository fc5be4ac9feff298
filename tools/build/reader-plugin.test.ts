import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runInThisContext } from "node:vm";
import { toChain, toIntention, toTopology } from "../../src/client/mesh/rows.ts";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { inlineReaders, readerPlugin } from "./reader-plugin.ts";
import { filesBelow, isTestFile, isTypeScript } from "../check/source-files.ts";

const root = join(import.meta.dirname, "../..");
const rows = { toChain, toIntention, toTopology };
const example = join(root, "src/cli/example.ts");
const head = 'import * as wireAcl from "../wire/structs/acl.ts";\n';

test("every derived reader agrees with its struct", async () => {
  const problems: string[] = [];
  for (const path of ["src/cli", "src/client", "src/ui"].flatMap((folder) => filesBelow(root, folder))) {
    if (!isTypeScript(path) || isTestFile(path)) continue;
    const file = join(root, path);
    await inlineReaders(file, readFileSync(file, "utf8"), (problem) => problems.push(`${path}: ${problem}`));
  }
  // Only Consul Enterprise has partitions.
  expect(problems.filter((problem) => !problem.endsWith("Partition is not declared"))).toEqual([]);
});

test("reports an unknown field, and a time without a reader", async () => {
  const problems: string[] = [];
  const source = `${head}pickOf(wireAcl.AclToken, { Nome: text, /* a, b) */ CreateTime: true, Roles: { ID: true } });`;
  await inlineReaders(example, source, (problem) => problems.push(problem));
  expect(problems).toEqual(["ACLToken.Nome is not declared", "ACLToken.CreateTime needs a reader"]);
});

test.each([
  ["readerOf(AclToken);", "import * as wireName"],
  ["wireAcl.AclToken.make({});", "cannot evaluate"],
  ["pickOf(wireAcl.AclToken, fields);", "must be an object literal"],
  ["pickOf(wireAcl.AclToken, { ...fields });", 'expected "Name: value"'],
])("rejects %s", async (code, message) => {
  expect(await rejection(inlineReaders(example, head + code))).toThrow(message);
});

test("a bundle has no struct, and reads as the sources do", async () => {
  const entrypoints = [join(root, "src/client/mesh/rows.ts")];
  const { outputs } = await Bun.build({ entrypoints, format: "cjs", plugins: [readerPlugin] });
  const code = (await outputs[0]?.text()) ?? "";
  expect(code).not.toContain("src/wire/");
  const built = runInThisContext(`((module) => { ${code}\nreturn module.exports; })({})`) as typeof rows;
  const reply = {
    Nodes: { a: { Routes: [{}], Splits: [{ Weight: 5 }] } },
    Upstreams: [{ Tags: null }],
    Permissions: [{}],
    Unknown: 1,
  };
  for (const name of ["toChain", "toTopology", "toIntention"] as const)
    expect(JSON.stringify(built[name](reply))).toBe(JSON.stringify(rows[name](reply)));
  expect(() => built.toChain({ Protocol: 1 })).toThrow(
    "cannot unmarshal number into Protocol of type string",
  );
});

test.each(["acl", "api"])("a bundle has the %s shapes without their structs", async (area) => {
  const path = join(root, `src/client/go/${area}-shapes.ts`);
  const { outputs } = await Bun.build({ entrypoints: [path], format: "cjs", plugins: [readerPlugin] });
  const code = (await outputs[0]?.text()) ?? "";
  expect(code).not.toContain("src/wire/");
  const built = runInThisContext(`((module) => { ${code}\nreturn module.exports; })({})`) as object;
  expect({ ...built }).toEqual({ ...((await import(path)) as object) });
});
