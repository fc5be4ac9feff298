/** Fails for a command or a method of the library that has no row. Starts no agent. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { registry } from "../../src/cli/registry.ts";
import { commandOf } from "./cli/command.ts";
import { commandRows } from "./cli/table.ts";
import { testedElsewhere } from "./cli/without-rows.ts";
import { publicMethods, readers as readingMethods } from "./library/surface.ts";
import { libraryRows } from "./library/table.ts";

test("every command that changes a cluster has a row, or names its test", async () => {
  const loaded = await Promise.all(registry.map(({ load }) => load()));
  const commands = registry
    .filter((_, at) => loaded[at] === undefined || loaded[at].page?.writes === "cluster")
    .map(({ name }) => name);

  const withRows = new Set(commandRows.filter(({ error }) => error === undefined).map(commandOf));
  expect([...withRows, ...Object.values(testedElsewhere).flat()].sort()).toEqual(commands.sort());
});

test("the named tests exist, and mention their commands", () => {
  for (const [file, commands] of Object.entries(testedElsewhere)) {
    const text = readFileSync(join(import.meta.dirname, "../..", file), "utf8");
    const words = commands.flatMap((command) => command.split(" "));
    expect(
      words.filter((word) => !text.includes(word)),
      file,
    ).toEqual([]);
  }
});

test("every method of the library has a row or only reads", () => {
  const withRows = new Set(libraryRows.map(({ writer }) => writer.replace(/ .*/u, "")));
  expect([...withRows, ...readingMethods].sort()).toEqual([...publicMethods()].sort());
});
