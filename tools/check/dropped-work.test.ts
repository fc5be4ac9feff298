import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { checkDroppedWork } from "./dropped-work.ts";

const library = `
export type SlicedWork<T> = Generator<undefined, T, undefined>;
export type MaybeSliced<T> = T | SlicedWork<T>;
export function* erase(): SlicedWork<boolean> { yield; return true; }
export function* inferred() { yield; }
export const maybe = (): MaybeSliced<number> => 1;
export interface Command { apply(): MaybeSliced<void>; }
export class Log { *trim(): SlicedWork<void> { yield; } }
export const wrap = <T>(run: () => T): T => run();
export const complete = <T>(work: SlicedWork<T>): T => work.next().value as T;
export const each = (visit: () => void): void => visit();
`;

const rejected = [
  "erase();",
  "inferred();",
  "renamed();",
  "maybe();",
  "command.apply();",
  "command?.apply();",
  "new Log().trim();",
  "later();",
  "void erase();",
  "yield erase();",
  "void (async () => { await erase(); })();",
  "flag && erase();",
  "flag ? erase() : undefined;",
  "wrap(() => erase());",
  "[1].map(() => erase());",
  "[1].forEach(() => erase());",
  "[1].forEach(erase);",
  "each(() => { return erase(); });",
  "each(function* () { yield; });",
  "const hooks: { onChange: () => void } = { onChange: () => erase() };",
  "if (erase()) flag = true;",
  "if (!erase()) flag = true;",
  "const result = erase(); if (result instanceof Error) flag = true;",
  "return erase();",
];

const accepted = [
  "yield* erase();",
  "if (yield* erase()) flag = true;",
  "complete(erase());",
  "yield* wrap(() => erase());",
  "for (const work of [1].map(() => erase())) yield* work;",
  "let work; work = erase(); yield* work;",
  "if (maybe() === 1) flag = true;",
  '" text ".trim();',
  "return yield* erase();",
];

test("rejects each way to drop a generator, and accepts each way to run one", async () => {
  const header =
    'import { complete, each, erase, erase as renamed, inferred, Log, maybe, wrap, type Command } from "../src/work.ts";';
  const cases = [...rejected, ...accepted];
  const lines = cases.map((line, at) => `function* case${at}(command: Command, flag: boolean) { ${line} }`);
  const files = {
    "tsconfig.json": JSON.stringify({
      compilerOptions: {
        strict: true,
        lib: ["ES2023"],
        types: [],
        allowImportingTsExtensions: true,
        noEmit: true,
      },
    }),
    "src/work.ts": library,
    "sim/use.test.ts": [header, ...lines, "function* later() { yield; }"].join("\n"),
  };
  const root = mkdtempSync(join(tmpdir(), "dropped-work-"));
  try {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
    const { problems, delegationCount } = await checkDroppedWork(root);
    const found = problems.map(
      (problem) => cases[Number(/^sim\/use\.test\.ts:(\d+):/u.exec(problem)?.[1]) - 2],
    );
    expect([...new Set(found)]).toEqual(rejected);
    expect(delegationCount).toBeGreaterThanOrEqual(4);
  } finally {
    rmSync(root, { recursive: true });
  }
});
