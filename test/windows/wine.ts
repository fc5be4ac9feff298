/** Runs Windows programs under the Wine that `install.sh` unpacks. */
import { spawn } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildExecutable } from "../../tools/build/main.ts";
import { uiPlugin } from "../../tools/build/ui-plugin.ts";
import { have } from "../../tools/harness/needs.ts";
import { toolCache } from "../../tools/harness/tool-cache.ts";
import { fetchPlatform } from "../../tools/packages/platforms.ts";

const wineRoot = join(toolCache, "wine-trixie");

export function haveWine(): boolean {
  return have("Wine 10", existsSync(wineRoot) ? undefined : "run test/windows/install.sh");
}

export interface WindowsProcess {
  /** Returns stdout and stderr so far, with LF line endings. */
  output(): string;
  /** Wine turns SIGINT into Ctrl+C. */
  signal(name: NodeJS.Signals): void;
  /** Resolves with the exit code once the output has ended. */
  readonly exited: Promise<number | null>;
}

/** Takes the root, the scratch folder and a command. The mounts end with the command. */
const enterRoot = `root=$1 scratch=$2; shift 2
for name in dev proc sys; do mount --rbind "/$name" "$root/$name"; done
mount --bind "$scratch" "$root/tmp"
exec chroot "$root" /usr/bin/env --chdir=/tmp/work "$@"`;

const wineEnv = {
  PATH: "/usr/lib/wine:/usr/bin:/usr/sbin:/bin:/sbin",
  // Wine crashes without them, since the root has no user database.
  HOME: "/root",
  USER: "root",
  WINEPREFIX: "/tmp/prefix",
  WINEDEBUG: "-all",
  WINEDLLOVERRIDES: "mscoree,mshtml,winemenubuilder.exe,winedbg.exe=",
  // Keeps Bun from uploading a crash report.
  DO_NOT_TRACK: "1",
};

/** A Wine session with a registry of its own. Disposing ends its processes and removes its files. */
export class Wine implements AsyncDisposable {
  readonly #scratch = mkdtempSync(join(tmpdir(), "wine-"));
  /** Working directory of the programs, which know it as `W:\`. */
  readonly folder: string = join(this.#scratch, "work");

  constructor() {
    const prefix = join(this.#scratch, "prefix");
    mkdirSync(this.folder);
    mkdirSync(join(prefix, "dosdevices"), { recursive: true });
    for (const name of ["system.reg", "user.reg", "userdef.reg", ".update-timestamp"])
      copyFileSync(join(wineRoot, "prefix", name), join(prefix, name));
    symlinkSync("/prefix/drive_c", join(prefix, "drive_c"));
    symlinkSync("/prefix/drive_c", join(prefix, "dosdevices/c:"));
    symlinkSync("/tmp/work", join(prefix, "dosdevices/w:"));
  }

  /** Starts Wine's services apart from any program, whose output they would hold open. They end when idle. */
  async boot(): Promise<void> {
    await this.#spawn(["sh", "-c", "exec >/tmp/boot.log 2>&1; wineserver64 -p30; wine64 cmd /c exit"]).exited;
  }

  start(argv: readonly string[], env: Readonly<Record<string, string>> = {}): WindowsProcess {
    return this.#spawn(["wine64", ...argv], env);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#spawn(["sh", "-c", "wineserver64 --kill; wineserver64 --wait"]).exited;
    rmSync(this.#scratch, { recursive: true, force: true });
  }

  #spawn(argv: readonly string[], env: Readonly<Record<string, string>> = {}): WindowsProcess {
    const shell = ["sh", "-ec", enterRoot, "sh", wineRoot, this.#scratch, ...argv];
    const child = spawn("unshare", ["--map-root-user", "--mount", ...shell], {
      env: { ...wineEnv, ...env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (piece: string) => (output += piece));
    return {
      output: () => output.replaceAll("\r\n", "\n"),
      signal: (name) => void child.kill(name),
      exited: new Promise((resolve) => void child.once("close", resolve)),
    };
  }
}

/** Builds `proconsul.exe` in `outFolder`. */
export async function buildForWindows(outFolder: string): Promise<void> {
  const root = join(import.meta.dirname, "../..");
  const entry = join(root, "src/main.ts");
  await buildExecutable(
    { entry, outFolder, revision: "", buildDate: "", ui: await uiPlugin({ quick: true }) },
    await fetchPlatform("windows-x64", { root, folder: toolCache }),
  );
}
