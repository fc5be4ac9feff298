/**
 * Installs and uninstalls shell completion.
 *
 * Source: Consul 1.16, for the lines in startup files and the error messages.
 */
import { byteString, bytesOf, utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { FileError } from "../../lib/errors/file-error.ts";
import type { CliHost } from "../host.ts";

const bashFiles = [".bashrc", ".bash_profile", ".bash_login", ".profile"];
/** Enables bash's `complete` in zsh. An uninstall leaves these lines, since other entries may need them. */
const zshSetup = [
  "(( $+functions[compdef] )) || { autoload -U compinit && compinit -i }",
  "autoload -U +X bashcompinit && bashcompinit",
];

/** A line in a startup file, or, without `line`, fish's whole script. */
interface Entry {
  readonly path: string;
  /** Must never change, or the entries of earlier installs are not found. */
  readonly line?: string;
  readonly setup?: readonly string[];
}

/** Changes every configured shell, even if one fails. Returns the exit code. */
export async function changeCompletion(
  host: CliHost,
  { install, uninstall }: { readonly install: boolean; readonly uninstall: boolean },
): Promise<number> {
  const fail = (text: string): number => {
    host.stderr.write(`Error executing CLI: ${text}\n`);
    return 1;
  };
  if (install && uninstall) {
    return fail("Either the autocomplete install or uninstall flag may be specified, but not both.");
  }
  const entries = await findEntries(host);
  if (entries.length === 0) return fail(`Did not find any shells to ${install ? "install" : "uninstall"}`);

  const problems: string[] = [];
  for (const entry of entries) {
    try {
      const hasChanged = await changeEntry(host, entry, install);
      if (!hasChanged) problems.push(`${install ? "already" : "not"} installed in ${entry.path}`);
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      problems.push(error.message);
    }
  }
  return problems.length === 0 ? 0 : fail(problems.join("; "));
}

/** Returns an entry for each of bash, zsh and fish that the user has configured. */
async function findEntries({ env, files, programName, programPath }: CliHost): Promise<readonly Entry[]> {
  const home = env["HOME"] ?? "";
  if (home === "") return [];
  // The shell evaluates the argument of -C again, as a command line.
  const command = `-C ${quoteWord(quoteWord(programPath))} ${programName}`;
  const entries: Entry[] = [];

  for (const path of bashFiles.map((name) => `${home}/${name}`)) {
    if (entries.length === 0 && (await files.exists(path))) {
      entries.push({ path, line: `complete ${command}` });
    }
  }

  const zsh = { path: `${home}/.zshrc`, line: `complete -o nospace ${command}`, setup: zshSetup };
  if (await files.exists(zsh.path)) entries.push(zsh);

  const fish = `${env["XDG_CONFIG_HOME"] || `${home}/.config`}/fish`;
  if (await files.exists(fish)) entries.push({ path: `${fish}/completions/${programName}.fish` });
  return entries;
}

/** Returns false if the entry is already as wanted. */
async function changeEntry(
  host: CliHost,
  { path, line, setup = [] }: Entry,
  install: boolean,
): Promise<boolean> {
  const { files } = host;
  if (line === undefined) {
    if ((await files.exists(path)) === install) return false;
    if (install) {
      await files.makeDirectory(path.slice(0, path.lastIndexOf("/")));
      await files.write(path, chunksOf(utf8ByteString(fishScript(host))));
    } else {
      await files.remove(path);
    }
    return true;
  }

  // Works on bytes, since a startup file may have any encoding.
  const lines = byteString(await files.read(path)).split("\n");
  const has = (text: string): boolean => lines.includes(utf8ByteString(text));
  if (has(line) === install) return false;
  if (install) {
    await files.append(path, ["", ...setup.filter((one) => !has(one)), line, ""].join("\n"));
  } else {
    const kept = lines.filter((one) => one !== utf8ByteString(line));
    await files.write(path, chunksOf(kept.join("\n") as ByteString));
  }
  return true;
}

function fishScript({ programName, programPath }: CliHost): string {
  return `# Asks the program for the words that may stand at the cursor.
function __${programName}_candidates
    set --local --export COMP_LINE (commandline --current-process --cut-at-cursor | string trim --left)
    '${programPath.replaceAll(/['\\]/gu, "\\$&")}'
end

complete -f -c ${programName} -a '(__${programName}_candidates)'
`;
}

/** Differs from `shellWord` for control characters, which earlier installs did not escape. */
function quoteWord(word: string): string {
  return /^[\w@%+=:,./-]+$/u.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

async function* chunksOf(content: ByteString): AsyncGenerator<Uint8Array> {
  yield bytesOf(content);
}
