import { expect, test } from "bun:test";
import { agentPage } from "../../config/agent-flags.ts";
import { must } from "../../lib/assert.ts";
import { readFlags } from "../../lib/go/flag-table.ts";
import { paragraphsOf, type HelpPage } from "../../lib/go/help-page.ts";
import { splitCommandLine } from "../command-line.ts";
import { guesses } from "./guessed-commands.ts";
import { findEntry, isGroupName, registry } from "../registry.ts";
import { runFake } from "../testing/fake-host.ts";

async function pageOf(name: string): Promise<HelpPage> {
  const command = await must(findEntry(name), `${name} is a command`).load();
  return command?.page ?? agentPage;
}

/** Returns the words of each example, without quotes, up to a pipe or a redirection. */
function examplesOf(page: HelpPage): readonly (readonly string[])[] {
  const text = paragraphsOf(page, "proconsul")
    .flatMap((paragraph) => (paragraph.kind === "verbatim" ? paragraph.lines : []))
    .join("\n")
    .replaceAll("\\\n", " ");
  return Array.from(text.matchAll(/^\$ (?:.*\| )?proconsul (.*)$/gmu), ([, line = ""]) => {
    const words = line.match(/(?:'[^']*'|"[^"]*"|\S)+/gu) ?? [];
    const end = words.findIndex((word) => ["|", ">", "<", "&&"].includes(word));
    return words
      .slice(0, end < 0 ? undefined : end)
      .map((word) => word.replaceAll(/'([^']*)'|"([^"]*)"/gu, "$1$2"));
  });
}

const split = (words: readonly string[]): ReturnType<typeof splitCommandLine> =>
  splitCommandLine(words, (name) => findEntry(name) !== undefined);
const names = registry.map(({ name }) => name);

test.each(names.filter((name) => !isGroupName(name)))(
  "%s has one sentence, then an example of itself",
  async (name) => {
    const page = await pageOf(name);
    const [summary, examples] = paragraphsOf(page, "proconsul");
    expect(summary).toEqual({ kind: "prose", text: expect.stringMatching(/^[A-Z](?:(?!\. ).)*\.$/u) });
    expect(examples?.kind).toBe("verbatim");
    expect(examplesOf(page).map((words) => split(words).name)).toContain(name);
  },
);

test.each(names)("the examples of %s parse with their commands' flags", async (name) => {
  for (const words of examplesOf(await pageOf(name))) {
    const line = split(words);
    const { rest } = readFlags((await pageOf(line.name)).flags, line.argv);
    expect(isGroupName(line.name)).toBe(false);
    // A flag after an argument would be ignored.
    if (!words.includes("--")) expect(rest.filter((word) => /^-\D/u.test(word))).toEqual([]);
  }
});

test("a help page has the examples and own flags first, and one line for each connection flag", async () => {
  const { stdout } = await runFake(["kv", "put", "-help"]);
  expect(stdout).toMatch(
    /^Usage: .*\n\n {2}Writes .*\n\n +\$ proconsul kv put [^]*\nCommand Options\n[^]*\nConnection Options\n\n( {2}-.{1,78}\n){12}$/u,
  );
});

test.each(["", "kv", "kv put", "operator raft list-peers", "health min-healthy"])(
  "help %s equals -help",
  async (name) => {
    const words = name.split(" ").filter((word) => word !== "");
    const expected = await runFake([...words, "-help"]);
    expect(expected.exit).toBe(0);
    expect(await runFake(["help", ...words])).toEqual(expected);
    if (isGroupName(name)) expect(await runFake([...words, "help"])).toEqual(expected);
  },
);

test('"help" is an ordinary argument of a command', async () => {
  const { sent } = await runFake(["kv", "put", "help", "help"], { respond: () => ({ body: "true" }) });
  expect(sent).toMatchObject([{ target: "/v1/kv/help", body: "help" }]);
});

test.each([
  ["kv set password hunter2", 1, '"kv set"; did you mean "kv put"?'],
  ["kv list", 1, '"kv list"; did you mean "kv get -keys" or "kv get -recurse"?'],
  ["kv rm a", 1, '"kv rm"; did you mean "kv delete"?'],
  ["SET a 1", 127, '"SET"; did you mean "kv put"?'],
  ["status", 127, '"status"; did you mean "operator diagnose", "members" or "info"?'],
  ["services list", 1, '"services list"; did you mean "catalog services"?'],
  ["get nodes", 127, '"get nodes"; did you mean "catalog nodes" or "members"?'],
  ["health web", 1, '"health web"; did you mean "health service web"?'],
  ["health histroy", 1, '"health histroy"; did you mean "health history"?'],
  ["acl token ls", 1, '"acl token ls"; did you mean "acl token list"?'],
  ["config apply web.hcl", 1, '"config apply"; did you mean "config write"?'],
  ["help nodes", 127, '"nodes"; did you mean "catalog nodes" or "members"?'],
])("%s is answered in one line", async (line, exit, response) => {
  const stderr = `proconsul has no command ${response}\n`;
  expect(await runFake(line.split(" "))).toMatchObject({ exit, stdout: "", stderr });
});

test("every guess is unknown, and leads to commands and flags that exist", async () => {
  for (const [lines, ...meant] of guesses) {
    for (const line of lines.split(", ")) {
      expect((await runFake(line.split(" "))).stderr).toStartWith(`proconsul has no command "${line}"; `);
    }
    for (const words of meant.filter((one) => !one.startsWith("-")).map((one) => one.split(" "))) {
      const { name, argv } = split(words);
      const { flags } = await pageOf(name);
      expect(Object.keys(flags)).toEqual(
        expect.arrayContaining(argv.map((word) => word.replace(/^-|=.*/gu, ""))),
      );
    }
  }
});

test("an unknown subcommand without a guess is named before the group's help", async () => {
  const { exit, stderr } = await runFake(["kv", "frobnicate"]);
  expect(exit).toBe(1);
  expect(stderr).toStartWith('proconsul has no command "kv frobnicate".\n\nUsage: proconsul kv ');
});

test.each([
  ["members -o json", "Did you mean -format=json? -help lists the flags.\n"],
  ["kv get --prefix app/", "Did you mean -recurse? -help lists the flags.\n"],
  ["kv import k.json", "To import a file, write @k.json\n"],
])("%s gets advice", async (line, advice) => {
  const { exit, stderr } = await runFake(line.split(" "));
  expect(stderr).toEndWith(advice);
  expect(exit).toBe(1);
});
