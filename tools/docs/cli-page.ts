/** Generates docs/reference/cli.md from the command definitions. */
import { printFlags } from "../../src/cli/commands/acl/flags.ts";
import { sitesFlags } from "../../src/cli/commands/sites/flags.ts";
import { isGroupName, registry } from "../../src/cli/registry.ts";
import { agentPage } from "../../src/config/agent-flags.ts";
import { describeFlag, flagsIn, flagSyntax, wrapText } from "../../src/lib/go/flag-help.ts";
import type { Flag, FlagTable } from "../../src/lib/go/flag-table.ts";
import { paragraphsOf, type HelpPage } from "../../src/lib/go/help-page.ts";
import { cliIntroduction } from "./cli-introduction.ts";
import { notesOf } from "./notes.ts";
import { shareRows, type Row, type Table } from "./shared-rows.ts";

/** A command or a group of commands. Its rows are its own flags. */
interface Documented extends Table {
  readonly synopsis: string;
  readonly page: HelpPage;
  readonly sharedFlagLinks: readonly string[];
}

const proseColumns = 116;

/** Pages of the manual that explain a command's subject. */
const guides: Readonly<Record<string, string>> = {
  acl: "[ACLs](../secure/acl.md)",
  "acl auth-method": "[Auth methods](../secure/auth-methods.md)",
  agent: "[Configuration](configuration.md), which lists the agent's flags",
  barrier: "[Barriers](../build/locks.md#barriers)",
  config: "[Config entries](config-entries.md)",
  connect: "[Service mesh](../mesh/quick-start.md)",
  intention: "[Intentions](../mesh/intentions.md)",
  kv: "[KV store](../build/kv.md)",
  lock: "[Sessions and locks](../build/locks.md)",
  login: "[Auth methods](../secure/auth-methods.md)",
  namespace: "[Namespaces](../secure/namespaces.md)",
  "operator may-stop": "[etcd](../operate/etcd.md) if the log is kept there",
  "operator raft": "[etcd](../operate/etcd.md) if the log is kept there",
  "operator recover": "[Outages](../operate/outages.md)",
  "operator security": "[Security checklist](../secure/checklist.md)",
  peering: "[Peering](../mesh/peering.md)",
  queue: "[Work queues](../build/queues.md)",
  snapshot: "[Backup and restore](../operate/backups.md)",
  tls: "[TLS](../secure/tls.md)",
  watch: "[Watches](../build/watches.md)",
};

/** Flags that many commands share, by the section that describes them. The introduction describes `-format`. */
const sharedFlags: Readonly<Record<string, FlagTable>> = {
  "json-output": { format: printFlags.format },
  acl: { meta: printFlags.meta },
  sites: sitesFlags,
};

/** A quoted phrase, or a word without its surrounding punctuation. */
const tokenPattern = /"[^"]*"|(?<=^|\s)'[^']*'|[^\s("]*[^\s.,;:)"]/gu;
/** Flags, and text that Markdown or the site would interpret. */
const codePattern = /^"?(?:--?[a-z]|proconsul )|[_<*\\[{|#]|:\/\//u;

/** Sets flags, commands and names as code. */
function markdownOf(text: string): string {
  return text.replaceAll(tokenPattern, (token) =>
    codePattern.test(token) ? `\`${token.replace(/^(["'])(.*)\1$/u, "$2")}\`` : token,
  );
}

const cellOf = (markdown: string): string => markdown.replaceAll("|", "\\|");
const linkTo = (name: string): string => `[\`${name}\`](#${name.replaceAll(" ", "-")})`;
const fenced = (lines: readonly string[]): string => ["```text", ...lines, "```"].join("\n");

function tableOf(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.map(cellOf).join(" | ")} |`;
  return [line(header), `|${"---|".repeat(header.length)}`, ...rows.map(line)].join("\n");
}

function exitCodesOf({ exitCodes = {} }: HelpPage): string {
  return Object.entries(exitCodes)
    .map(([code, meaning]) => `**${code}** ${markdownOf(meaning)}`)
    .join(" · ");
}

type NamedFlag = readonly [name: string, flag: Flag<unknown>];

function flagRowOf([name, flag]: NamedFlag): Row {
  return { name: `\`${flagSyntax(name, flag)}\``, cells: [markdownOf(describeFlag(flag))] };
}

function flagTableOf(rows: readonly Row[]): string {
  return tableOf(
    ["Flag", "Meaning"],
    rows.map(({ name, cells }) => [name, ...cells]),
  );
}

/** Returns a link to the description of a shared flag, or undefined for any other flag. */
function sharedFlagLinkOf([name, flag]: NamedFlag): string | undefined {
  const anchor = Object.entries(sharedFlags).find(([, table]) => table[name] === flag)?.[0];
  return anchor === undefined ? undefined : `[\`-${name}\`](#${anchor})`;
}

async function loadCommand({ name, synopsis, load }: (typeof registry)[number]): Promise<Documented> {
  const page = (await load())?.page ?? agentPage;
  // The configuration reference has the agent's flags beside their keys.
  const flags = page === agentPage ? [] : flagsIn(page.flags, "command");
  return {
    title: name,
    link: linkTo(name),
    synopsis,
    page,
    rows: flags.filter((flag) => sharedFlagLinkOf(flag) === undefined).map(flagRowOf),
    sharedFlagLinks: flags.flatMap((flag) => sharedFlagLinkOf(flag) ?? []),
  };
}

function sectionOf({ title: name, page, reference, rows, sharedFlagLinks }: Documented): string {
  const isGroup = isGroupName(name);
  const [summary = "", ...rest] = paragraphsOf(page, "proconsul").map((paragraph) =>
    paragraph.kind === "prose"
      ? wrapText(markdownOf(paragraph.text), proseColumns).join("\n")
      : fenced(paragraph.lines),
  );
  const shared = sharedFlags[name];
  return [
    `${name.includes(" ") ? "###" : "##"} ${name}`,
    ...(isGroup ? [] : [`\`proconsul ${page.usage}\``]),
    summary,
    ...rest,
    ...(page.exitCodes === undefined ? [] : [`Exit codes: ${exitCodesOf(page)}`]),
    ...(reference === undefined ? [] : [`Flags ${reference}`]),
    ...(rows.length === 0 ? [] : [flagTableOf(rows)]),
    ...(sharedFlagLinks.length === 0 ? [] : [`Shared flags: ${sharedFlagLinks.join(", ")}`]),
    ...(shared === undefined
      ? []
      : ["Its subcommands share these flags:", flagTableOf(flagsIn(shared, "command").map(flagRowOf))]),
    ...(name in guides ? [`See ${guides[name]}.`] : []),
    ...notesOf("cli", name).map((note) => note.trimEnd()),
  ].join("\n\n");
}

export async function cliPage(): Promise<string> {
  const all = shareRows(await Promise.all(registry.map(loadCommand)));
  const withCodes = all.filter(({ page }) => page.exitCodes !== undefined);
  const topLevel = all.filter(({ title }) => !title.includes(" "));
  const parts = [
    cliIntroduction.trimEnd(),
    withCodes.map(({ link }) => link).join(", "),
    "## Commands",
    tableOf(
      ["Command", "Purpose"],
      topLevel.map(({ link, synopsis }) => [link, synopsis]),
    ),
    ...all.map(sectionOf),
  ];
  return `${parts.join("\n\n")}\n`;
}
