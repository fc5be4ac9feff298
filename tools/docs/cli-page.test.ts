import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { clientFlags, serverFlags, tenancyFlags } from "../../src/cli/client-flags.ts";
import { cliIntroduction } from "./cli-introduction.ts";
import { cliPage } from "./cli-page.ts";

const path = new URL("../../docs/reference/cli.md", import.meta.url);

test("docs/reference/cli.md matches the command definitions (UPDATE_DOCS=1 writes it)", async () => {
  const page = await cliPage();
  if (process.env["UPDATE_DOCS"] === "1") writeFileSync(path, page);
  expect(readFileSync(path, "utf8")).toBe(page);
});

test("the introduction has every connection flag, in a row with its environment variable", () => {
  for (const [name, { help }] of Object.entries({ ...clientFlags, ...serverFlags, ...tenancyFlags })) {
    const row = cliIntroduction.split("\n").find((line) => line.split("|")[1]?.includes(`\`-${name}\``));
    expect(row, name).toContain(/\[(\w+)\]/u.exec(help)?.[1] ?? name);
  }
});

test("a shared flag is described once, and linked from its commands", async () => {
  const page = await cliPage();
  expect(page.match(/^\| `-sites=/gmu)).toHaveLength(1);
  expect(page).toContain("[`-sites`](#sites)");
  expect(page).toContain("[`-format`](#json-output)");
});

test("a command names the flags that another one describes, and has its exit codes", async () => {
  const section = (await cliPage()).split(/^#+ /mu).find((text) => text.startsWith("mirror update\n"));
  expect(section).toMatch(/^Flags as in \[`mirror create`\]\(#mirror-create\): .*`-from=<value>`/mu);
  expect(section).not.toContain("| `-from=<value>` |");
  expect(section).toContain("Exit codes: **0** success");
});
