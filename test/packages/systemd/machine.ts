/** A Debian machine in QEMU, without a network. It takes commands on its second serial port. */
import { execFileSync, spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../../src/runtime/testing/until.ts";
import { debianRoot } from "./debian-root.ts";

const guestFiles = {
  "etc/hostname": "guest\n",
  "etc/hosts": "127.0.0.1 localhost guest\n",
  "etc/resolv.conf": "",
  "etc/systemd/system/test-shell.service":
    "[Unit]\nWants=dbus.service\n[Service]\nExecStart=/bin/sh /test-shell\n",
  "test-shell": `exec <>/dev/ttyS1 >&0 2>&0
stty raw -echo
echo "@exit 0"
while read -r line; do
  sh -ec "$(echo "$line" | base64 -d)" </dev/null >/run/test-output 2>&1
  code=$?
  cat /run/test-output
  echo "@exit $code"
done
`,
};

/** Disposing powers the machine off and deletes its disk. */
export class Machine implements AsyncDisposable {
  readonly #folder: string;
  readonly #qemu: ChildProcessWithoutNullStreams;
  readonly #closed: Promise<unknown>;
  #output = "";

  /** Boots a machine that has these files of the host in `/`, under the names of their keys. */
  static async boot(files: Readonly<Record<string, string>>): Promise<Machine> {
    const machine = new Machine(debianRoot(), files);
    try {
      await machine.#reply("the boot");
    } catch (error) {
      await machine[Symbol.asyncDispose]();
      throw error;
    }
    return machine;
  }

  private constructor(debian: string, files: Readonly<Record<string, string>>) {
    const cwd = mkdtempSync(join(tmpdir(), "proconsul-machine-"));
    this.#folder = cwd;
    execFileSync("cp", ["-a", debian, "root"], { cwd });
    for (const [path, text] of Object.entries(guestFiles)) writeFileSync(join(cwd, "root", path), text);
    for (const [name, source] of Object.entries(files)) copyFileSync(source, join(cwd, "root", name));
    execFileSync("mke2fs", ["-q", "-t", "ext4", "-d", "root", "disk", "4G"], { cwd });

    // Nehalem is the oldest supported processor.
    const hardware = `-accel tcg -cpu Nehalem -m 2G -nic none -nodefaults -display none -no-reboot
      -drive file=disk,format=raw,if=virtio,cache=unsafe -serial file:console -serial stdio
      -kernel root/vmlinuz -initrd root/initrd.img`.split(/\s+/u);
    const kernel =
      "root=/dev/vda rw console=ttyS0 panic=-1 no_timer_check mitigations=off systemd.unit=test-shell.service";
    this.#qemu = spawn("qemu-system-x86_64", [...hardware, "-append", kernel], { cwd });
    for (const stream of [this.#qemu.stdout, this.#qemu.stderr])
      stream.setEncoding("utf8").on("data", (piece: string) => (this.#output += piece));
    this.#closed = new Promise((resolve) => this.#qemu.once("close", resolve));
  }

  /** Runs a shell script as root, and returns its trimmed output. Throws if a command fails. */
  run(script: string): Promise<string> {
    this.#output = "";
    this.#qemu.stdin.write(`${Buffer.from(script).toString("base64")}\n`);
    return this.#reply(script);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#qemu.kill("SIGKILL");
    await this.#closed;
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #reply(what: string): Promise<string> {
    await until(what, () => /@exit \d+\n$/u.test(this.#output) || this.#qemu.exitCode !== null, {
      timeoutMs: 600_000,
      explain: () => readFileSync(join(this.#folder, "console"), "utf8"),
    });
    const [text = "", code] = this.#output.split("@exit ");
    if (code !== "0\n") throw new Error(`${what} failed:\n${this.#output}`);
    return text.trim();
  }
}
