/** A bootable root file system of Debian for x86-64, made by debootstrap. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { toolCache } from "../../../tools/harness/tool-cache.ts";
import { digest } from "../../../tools/packages/formats/entry.ts";

const recipe = [
  "--arch=amd64",
  "--variant=minbase",
  "--include=systemd-sysv,dbus,udev,linux-image-cloud-amd64,sudo,iputils-ping",
  "bookworm",
];

/** Returns the cached directory. The first call takes minutes. */
export function debianRoot(): string {
  const cached = join(toolCache, `debian-${digest("sha256", Buffer.from(recipe.join(" "))).slice(0, 8)}`);
  if (existsSync(cached)) return cached;
  mkdirSync(toolCache, { recursive: true });
  const scratch = mkdtempSync(join(toolCache, ".debian-"));
  try {
    const target = join(scratch, "root");
    // With a mount namespace, an interrupted run leaves nothing mounted.
    execFileSync("unshare", ["--mount", "debootstrap", ...recipe, target, mirror()], { stdio: "inherit" });
    renameSync(target, cached);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
  return cached;
}

/** Returns the host's Debian mirror. */
function mirror(): string {
  const argv = ["indextargets", "--format", "$(REPO_URI)", "Label: Debian"];
  const [first = ""] = execFileSync("apt-get", argv, { encoding: "utf8" }).split("\n");
  if (first === "") throw new Error("apt knows no Debian mirror: run `apt-get update` on a Debian host");
  return first;
}
