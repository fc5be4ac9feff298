/** The node: a Debian machine in QEMU with the kubelet, kube-proxy and containerd. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { run } from "../containers/command.ts";
import { guestRoot, kubernetesPrograms } from "./downloads.ts";
import { guestFiles } from "./guest-files.ts";
import { guestFolder } from "./settings.ts";

// With -icount, a busy guest's clock counts a billion instructions as a second, so a slow host trips no timeout in it.
const hardware =
  `-accel tcg -icount shift=0 -cpu Westmere -m 4G -nodefaults -display none -no-reboot -pidfile pid
  -nic tap,ifname=tap0,script=no,downscript=no,model=virtio-net-pci -device virtio-rng-pci
  -drive file=disk,format=raw,if=virtio,cache=unsafe -serial file:console
  -kernel root/vmlinuz -initrd root/initrd.img`.split(/\s+/u);

const kernel = [
  "root=/dev/vda rw console=ttyS0 quiet panic=-1 no_timer_check tsc=reliable net.ifnames=0 fsck.mode=skip init=/start",
  // These speed up the emulation.
  "mitigations=off norandmaps transparent_hugepage=madvise init_on_alloc=0 apparmor=0 audit=0",
].join(" ");

/** Boots the guest, and again after each power cut. Rejects if it stops for another reason. */
export async function runGuest(kubeconfig: string): Promise<never> {
  await writeDisk(kubeconfig);
  for (;;) {
    const outcome = await run(
      "env",
      "-C",
      guestFolder,
      "qemu-system-x86_64",
      ...hardware,
      "-append",
      kernel,
    ).catch(String);
    if (!outcome.includes("SIGKILL")) throw new Error(`the guest stopped: ${outcome}\n${consoleTail()}`);
  }
}

/** Kills the emulator. The guest loses its page cache, but its disk tears and reorders no write. */
export function cutPower(): void {
  process.kill(Number(readFileSync(join(guestFolder, "pid"), "utf8")), "SIGKILL");
}

/** Returns the last messages of the kernel, the kubelet and containerd. */
export function consoleTail(): string {
  return readFileSync(join(guestFolder, "console"), { encoding: "utf8", flag: "a+" }).slice(-5_000);
}

async function writeDisk(kubeconfig: string): Promise<void> {
  const files = join(guestFolder, "root");
  mkdirSync(guestFolder);
  await run("cp", "--archive", guestRoot(), files);

  const programs = ["kubelet", "kube-proxy"].map((name) => join(kubernetesPrograms(), name));
  await run("cp", ...programs, join(files, "usr/bin"));
  await run("cp", kubeconfig, join(files, "etc/kubeconfig"));
  for (const [path, text] of Object.entries(guestFiles)) {
    mkdirSync(dirname(join(files, path)), { recursive: true });
    writeFileSync(join(files, path), text, { mode: 0o755 });
  }

  await run(
    "mke2fs",
    "-q",
    "-t",
    "ext4",
    "-E",
    "lazy_itable_init=0",
    "-d",
    files,
    join(guestFolder, "disk"),
    "12G",
  );
}
