/** Generates man pages from the help texts: `proconsul(1)`, and one per command, such as `proconsul-kv-get(1)`. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzip } from "./formats/entry.ts";

/** One command, as the help shows it. */
export interface HelpPage {
  /** Words of the command; "" for the program itself. */
  readonly name: string;
  readonly synopsis: string;
  readonly help: string;
}

/** Header and footer values of all pages. */
export interface Edition {
  readonly version: string;
  /** YYYY-MM-DD. */
  readonly date: string;
}

const program = "proconsul";

/** Renders one page in the `man` macros. `others` are listed under SEE ALSO. */
export function renderManPage(page: HelpPage, edition: Edition, others: readonly string[]): string {
  const name = fileName(page.name);
  const lines = [
    `.TH ${name.toUpperCase()} 1 ${edition.date} "Proconsul ${edition.version}" "Proconsul"`,
    ".SH NAME",
    `${escapeText(name)} \\- ${escapeText(page.synopsis)}`,
  ];
  const [usage = "", ...rest] = page.help.trimEnd().split("\n");
  lines.push(".SH SYNOPSIS", escapeText(usage.replace(/^Usage: /u, "")), ".SH DESCRIPTION", ".nf");
  for (const line of rest) {
    // An unindented line is a heading.
    if (/^\S/u.test(line))
      lines.push(".fi", `.SH ${escapeText(line.replace(/:$/u, "").toUpperCase())}`, ".nf");
    else lines.push(escapeText(line.replace(/^ {2}/u, "")));
  }
  lines.push(".fi");
  if (others.length > 0) {
    const named = others.map((other) => `.BR ${escapeText(fileName(other))} (1)`);
    lines.push(".SH SEE ALSO", ...named.flatMap((one, index) => (index === 0 ? [one] : [".br", one])));
  }
  return `${lines.join("\n")}\n`;
}

/** Writes all pages, gzipped, into `folder`. */
export function writeManPages(folder: string, pages: readonly HelpPage[], edition: Edition): void {
  mkdirSync(folder, { recursive: true });
  const names = new Set(pages.map(({ name }) => name));
  for (const page of pages) {
    const below = [...names].filter((name) => name !== "" && parentOf(name) === page.name);
    const others = page.name === "" ? below : [parentOf(page.name), ...below];
    const text = renderManPage(
      page,
      edition,
      others.filter((name) => names.has(name)),
    );
    writeFileSync(join(folder, `${fileName(page.name)}.1.gz`), gzip(text));
  }
}

function parentOf(name: string): string {
  return name.split(" ").slice(0, -1).join(" ");
}

function fileName(name: string): string {
  return [program, ...name.split(" ").filter((word) => word !== "")].join("-");
}

/** Escapes roff control characters. */
function escapeText(text: string): string {
  const plain = text.replaceAll("\\", "\\e").replaceAll("-", "\\-");
  return /^[.']/u.test(plain) ? `\\&${plain}` : plain;
}
