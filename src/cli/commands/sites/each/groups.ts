/** Groups the sites by output, and prints the groups. */
import type { Site } from "../../../../client/sites/site.ts";
import type { CommandContext } from "../../../command.ts";
import { countOf, namesOf } from "../report.ts";
import type { SiteOutput } from "./site-run.ts";

/** An output as text. */
export interface Printed {
  readonly exitCode: number;
  readonly stdout: string;
  /** Exact bytes of a `stdout` that is not UTF-8, so that different binary values stay apart. */
  readonly stdoutBase64: string | undefined;
  readonly stderr: string;
}

export interface Group extends Printed {
  readonly sites: readonly Site[];
}

/** The row of a mirror's report that differs at every site. */
const lastSyncRow = /^Last Sync: .*\n/mu;

/** Holds each distinct output once. */
export class OutputPool {
  readonly #outputs = new Map<string, Printed>();
  readonly #isWrite: boolean;

  constructor({ isWrite }: { readonly isWrite: boolean }) {
    this.#isWrite = isWrite;
  }

  /** Returns the same object for equal outputs. Hides the site's token in errors, which may repeat a request. */
  intern({ withoutToken = (text) => text }: Site, { exitCode, stdout, stderr }: SiteOutput): Printed {
    const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
    const raw = decoder.decode(stdout);
    const text = this.#isWrite ? raw.replace(lastSyncRow, "") : raw;
    const isBinary = raw.includes("\ufffd") && !Buffer.from(raw).equals(stdout);
    const printed = {
      exitCode,
      stdout: exitCode === 0 ? text : withoutToken(text),
      stdoutBase64: isBinary && exitCode === 0 ? Buffer.from(stdout).toString("base64") : undefined,
      stderr: withoutToken(decoder.decode(stderr)),
    };
    const key = JSON.stringify(printed);
    const known = this.#outputs.get(key) ?? printed;
    this.#outputs.set(key, known);
    return known;
  }
}

/** Returns the largest group first, and equally large ones in the order of their first sites. */
export function groupsOf(
  answers: readonly { readonly site: Site; readonly value: Printed }[],
): readonly Group[] {
  const members = new Map<Printed, readonly Site[]>();
  for (const { site, value } of answers) members.set(value, [...(members.get(value) ?? []), site]);
  return [...members]
    .map(([printed, sites]) => ({ ...printed, sites }))
    .sort((a, b) => b.sites.length - a.sites.length);
}

/** Indents the sites' text, so that it cannot pass for a heading. */
export function printGroups({ out }: Pick<CommandContext, "out">, groups: readonly Group[]): void {
  const printLines = (text: string, mark: string): void => {
    if (text !== "") {
      out(
        text
          .replace(/\n$/u, "")
          .split("\n")
          .map((line) => (line === "" ? line : mark + line))
          .join("\n"),
      );
    }
  };
  for (const { sites, exitCode, stdout, stderr } of groups) {
    const code = exitCode === 0 ? "" : `, exit code ${exitCode}`;
    out(`${countOf(sites.length, "site")}${code}: ${namesOf(sites)}`);
    printLines(stdout, "    ");
    printLines(stderr, "  ! ");
    if (stdout === "" && stderr === "") out("  (no output)");
    out("");
  }
}

export function groupJson({ sites, exitCode, stdout, stdoutBase64, stderr }: Group): object {
  return {
    Sites: sites.map(({ name }) => name),
    ExitCode: exitCode,
    Stdout: stdout,
    StdoutBase64: stdoutBase64,
    Stderr: stderr,
  };
}
