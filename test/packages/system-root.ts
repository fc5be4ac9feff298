/** A minimal chroot built from this host's executables, so that packages are not installed on the host. */
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

/** Executables that the package scripts and the agent need. */
export const basePrograms = [
  "sh",
  "useradd",
  "groupadd",
  "getent",
  "chown",
  "install",
  "rm",
  "env",
  "ls",
  "cat",
  "mktemp",
  "mv",
];
/** Loaded dynamically, so `ldd` does not list them. */
const libraries = ["libdl.so.2", "libpthread.so.0", "librt.so.1", "libm.so.6", "libnss_files.so.2"];

const accounts = {
  "etc/passwd": "root:x:0:0:root:/root:/bin/sh\n",
  "etc/group": "root:x:0:\n",
  "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
  "etc/hosts": "127.0.0.1 localhost\n",
};

/** The chroot. Disposing deletes it. */
export class SystemRoot implements Disposable {
  readonly folder: string = mkdtempSync(join(tmpdir(), "proconsul-root-"));

  readonly #launcher: readonly string[];
  readonly #copiedLibraries = new Set<string>();

  /** An empty `programs` gives a chroot without a shell. `launcher` prefixes each command, to enter namespaces. */
  constructor(programs: readonly string[] = basePrograms, launcher: readonly string[] = []) {
    this.#launcher = launcher;
    for (const name of ["bin", "sbin", "lib", "lib64"]) {
      mkdirSync(join(this.folder, "usr", name), { recursive: true });
      symlinkSync(`usr/${name}`, join(this.folder, name));
    }
    for (const name of ["dev", "etc", "proc", "run", "tmp", "var/lib", "var/log"]) {
      mkdirSync(join(this.folder, name), { recursive: true });
    }
    execFileSync("chmod", ["755", this.folder]);
    execFileSync("chmod", ["1777", join(this.folder, "tmp")]);
    for (const [path, text] of Object.entries(accounts)) writeFileSync(join(this.folder, path), text);
    // The loader needs its cache to find a library outside the default directories.
    this.#copy("/etc/ld.so.cache");
    for (const program of programs)
      this.addProgram(execFileSync("which", [program], { encoding: "utf8" }).trim());
    for (const [name, minor] of [
      ["null", "3"],
      ["zero", "5"],
      ["urandom", "9"],
    ] as const) {
      execFileSync("mknod", ["-m", "666", join(this.folder, "dev", name), "c", "1", minor]);
    }
    execFileSync("mount", ["-t", "proc", "proc", join(this.folder, "proc")]);
  }

  [Symbol.dispose](): void {
    execFileSync("umount", [join(this.folder, "proc")]);
    rmSync(this.folder, { recursive: true, force: true });
  }

  path(absolute: string): string {
    return join(this.folder, absolute);
  }

  read(absolute: string): string {
    return readFileSync(this.path(absolute), "utf8");
  }

  /** Starts a command in the chroot, as one of its users or as `UID:GID`. */
  start(user: string, argv: readonly string[], env: Readonly<Record<string, string>>): ChildProcess {
    const [program = "", ...rest] = this.enter(user);
    return spawn(program, [...rest, ...argv], {
      env: { PATH: "/usr/bin:/usr/sbin", ...env },
      stdio: ["ignore", "pipe", "pipe"],
    });
  }

  /** Returns the prefix that runs a command in the chroot. */
  enter(user: string): readonly string[] {
    return [...this.#launcher, "chroot", `--userspec=${this.#idsOf(user)}`, this.folder];
  }

  /** Resolves a chroot user to `UID:GID`, since the host does not know the name. */
  #idsOf(user: string): string {
    if (/^\d+:\d+$/u.test(user)) return user;
    const row = this.read("/etc/passwd")
      .split("\n")
      .find((line) => line.startsWith(`${user}:`));
    return row?.split(":").slice(2, 4).join(":") ?? "unknown";
  }

  /** Copies an executable and its shared libraries. */
  addProgram(path: string, to: string = path): void {
    this.#copy(path, to);
    const listed = execFileSync("ldd", [path], { encoding: "utf8" });
    const found = Array.from(listed.matchAll(/\/\S+/gu), ([library]) => library);
    const libc = found.find((library) => library.endsWith("/libc.so.6"));
    if (libc !== undefined) found.push(...libraries.map((name) => join(dirname(libc), name)));
    for (const library of found) {
      if (!this.#copiedLibraries.has(library)) this.#copy(library);
      this.#copiedLibraries.add(library);
    }
  }

  #copy(path: string, to: string = path): void {
    mkdirSync(dirname(this.path(to)), { recursive: true });
    cpSync(path, this.path(to), { dereference: true });
  }
}
