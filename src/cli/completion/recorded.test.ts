import { expect, test } from "bun:test";
import { FileError } from "../../lib/errors/file-error.ts";
import type { CliHost } from "../host.ts";
import { changeCompletion } from "./install.ts";

interface Setup {
  /** Contents by path, one character per byte. */
  readonly files?: Readonly<Record<string, string>>;
  readonly folders?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly programPath?: string;
  /** A file that can be neither read nor changed. */
  readonly closed?: string;
}

/** Of fish's script, only the quoted program is pinned. */
function linesOf(path: string, text: string | undefined): readonly string[] {
  if (text === undefined) return ["removed"];
  if (path.endsWith(".fish")) return [`runs ${/'\/(?:[^'\\]|\\.)*'/u.exec(text)?.[0]}`];
  return text.split("\n").map((line) => `|${line}`);
}

/** Runs each step, and returns its exit code, its error and the files that it changed. */
async function transcript(steps: string, setup: Setup): Promise<string> {
  const disk = new Map(Object.entries(setup.files ?? {}));
  const folders = new Set(setup.folders);
  const lines: string[] = [];
  const open = (path: string): string => {
    if (path === setup.closed) throw new FileError(`open ${path}: permission denied`);
    return disk.get(path) ?? "";
  };
  const files: Partial<CliHost["files"]> = {
    exists: async (path) => disk.has(path) || folders.has(path),
    read: async (path) => Buffer.from(open(path), "latin1"),
    append: async (path, text) => void disk.set(path, open(path) + Buffer.from(text).toString("latin1")),
    write: async (path, chunks) => {
      open(path);
      expect(disk.has(path) || folders.has(path.replace(/\/[^/]*$/u, ""))).toBe(true);
      disk.set(path, Buffer.concat(await Array.fromAsync(chunks)).toString("latin1"));
    },
    remove: async (path) => void disk.delete(path),
    makeDirectory: async (path) => void folders.add(path),
  };
  const host = {
    programName: "pc",
    programPath: setup.programPath ?? "/bin/pc",
    env: setup.env ?? { HOME: "/h" },
    stderr: { write: (text: string) => void lines.push(JSON.stringify(text)) },
    files,
  } as Partial<CliHost> as CliHost;

  for (const step of steps.split(" ")) {
    const before = new Map(disk);
    const exit = await changeCompletion(host, {
      install: step !== "uninstall",
      uninstall: step !== "install",
    });
    for (const path of [...new Set([...before.keys(), ...disk.keys()])].toSorted()) {
      if (before.get(path) === disk.get(path)) continue;
      lines.push(`${path}:`, ...linesOf(path, disk.get(path)));
    }
    lines.push(`${step} exits with ${exit}`);
  }
  return lines.join("\n");
}

const allShells = { files: { "/h/.bashrc": "a", "/h/.zshrc": "" }, folders: ["/h/.config/fish"] };

test("all shells, with each step repeated", async () => {
  expect(await transcript("both install install uninstall uninstall", allShells)).toMatchInlineSnapshot(`
    ""Error executing CLI: Either the autocomplete install or uninstall flag may be specified, but not both.\\n"
    both exits with 1
    /h/.bashrc:
    |a
    |complete -C /bin/pc pc
    |
    /h/.config/fish/completions/pc.fish:
    runs '/bin/pc'
    /h/.zshrc:
    |
    |(( $+functions[compdef] )) || { autoload -U compinit && compinit -i }
    |autoload -U +X bashcompinit && bashcompinit
    |complete -o nospace -C /bin/pc pc
    |
    install exits with 0
    "Error executing CLI: already installed in /h/.bashrc; already installed in /h/.zshrc; already installed in /h/.config/fish/completions/pc.fish\\n"
    install exits with 1
    /h/.bashrc:
    |a
    |
    /h/.config/fish/completions/pc.fish:
    removed
    /h/.zshrc:
    |
    |(( $+functions[compdef] )) || { autoload -U compinit && compinit -i }
    |autoload -U +X bashcompinit && bashcompinit
    |
    uninstall exits with 0
    "Error executing CLI: not installed in /h/.bashrc; not installed in /h/.zshrc; not installed in /h/.config/fish/completions/pc.fish\\n"
    uninstall exits with 1"
  `);
});

test("no shell, and no home", async () => {
  const env = { HOME: "", XDG_CONFIG_HOME: "/h/.config" };
  const homeless = await transcript("install", { ...allShells, env });
  expect(`${await transcript("both install uninstall", {})}\n${homeless}`).toMatchInlineSnapshot(`
    ""Error executing CLI: Either the autocomplete install or uninstall flag may be specified, but not both.\\n"
    both exits with 1
    "Error executing CLI: Did not find any shells to install\\n"
    install exits with 1
    "Error executing CLI: Did not find any shells to uninstall\\n"
    uninstall exits with 1
    "Error executing CLI: Did not find any shells to install\\n"
    install exits with 1"
  `);
});

test.each([0, 1, 2, 3])("bash gets only its first startup file, with %d missing", async (missing) => {
  const paths = [".bashrc", ".bash_profile", ".bash_login", ".profile"]
    .slice(missing)
    .map((one) => `/h/${one}`);
  const files = Object.fromEntries(paths.map((path) => [path, ""]));
  expect((await transcript("install", { files })).match(/^\/h.*(?=:)/gmu)?.join()).toBe(paths[0]);
});

test("a path that needs quotes, and another directory for fish", async () => {
  const setup = { ...allShells, folders: ["/x/fish"], env: { HOME: "/h", XDG_CONFIG_HOME: "/x" } };
  expect(await transcript("install", { ...setup, programPath: "/it's a\\b" })).toMatchInlineSnapshot(`
    "/h/.bashrc:
    |a
    |complete -C ''\\''/it'\\''\\'\\'''\\''s a\\b'\\''' pc
    |
    /h/.zshrc:
    |
    |(( $+functions[compdef] )) || { autoload -U compinit && compinit -i }
    |autoload -U +X bashcompinit && bashcompinit
    |complete -o nospace -C ''\\''/it'\\''\\'\\'''\\''s a\\b'\\''' pc
    |
    /x/fish/completions/pc.fish:
    runs '/it\\'s a\\\\b'
    install exits with 0"
  `);
});

test("only whole lines count, and other bytes stay", async () => {
  const line = "complete -C /bin/pc pc";
  const files = {
    "/h/.bashrc": `${line}\né\n# ${line}\n${line}`,
    "/h/.zshrc": "autoload -U +X bashcompinit && bashcompinit\n",
  };
  expect(await transcript("uninstall install", { files })).toMatchInlineSnapshot(`
    ""Error executing CLI: not installed in /h/.zshrc\\n"
    /h/.bashrc:
    |é
    |# complete -C /bin/pc pc
    uninstall exits with 1
    /h/.bashrc:
    |é
    |# complete -C /bin/pc pc
    |complete -C /bin/pc pc
    |
    /h/.zshrc:
    |autoload -U +X bashcompinit && bashcompinit
    |
    |(( $+functions[compdef] )) || { autoload -U compinit && compinit -i }
    |complete -o nospace -C /bin/pc pc
    |
    install exits with 0"
  `);
});

test("a path beyond ASCII is found again", async () => {
  const setup = { files: { "/h/.profile": "" }, programPath: "/é" };
  expect(await transcript("install uninstall", setup)).toMatchInlineSnapshot(`
    "/h/.profile:
    |
    |complete -C ''\\''/Ã©'\\''' pc
    |
    install exits with 0
    /h/.profile:
    |
    |
    uninstall exits with 0"
  `);
});

test("a file that fails does not stop the other shells", async () => {
  const setup = { ...allShells, closed: "/h/.bashrc", folders: [] };
  expect(await transcript("install", setup)).toMatchInlineSnapshot(`
    ""Error executing CLI: open /h/.bashrc: permission denied\\n"
    /h/.zshrc:
    |
    |(( $+functions[compdef] )) || { autoload -U compinit && compinit -i }
    |autoload -U +X bashcompinit && bashcompinit
    |complete -o nospace -C /bin/pc pc
    |
    install exits with 1"
  `);
});
