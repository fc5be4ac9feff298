/** A bootable root file system of Debian for x86-64, made by debootstrap. */
import { execFileSync } from "node:child_process";
import { cachedFolder } from "../cached-folder.ts";

/**
 * Returns the cached directory. The first call takes minutes. The default is Debian 12, so that the unit is tested
 * with the older systemd that many hosts run.
 */
export function debianRoot(
  suite = "bookworm",
  packages = "systemd-sysv,dbus,udev,linux-image-cloud-amd64,sudo,iputils-ping",
): string {
  const recipe = ["--arch=amd64", "--variant=minbase", `--include=${packages}`, suite];
  return cachedFolder("debian", recipe, (target) => {
    // With a mount namespace, an interrupted run leaves nothing mounted.
    execFileSync("unshare", ["--mount", "debootstrap", ...recipe, target, mirror()], { stdio: "inherit" });
  });
}

/** Returns the host's Debian mirror. */
function mirror(): string {
  const argv = ["indextargets", "--format", "$(REPO_URI)", "Label: Debian"];
  const [first = ""] = execFileSync("apt-get", argv, { encoding: "utf8" }).split("\n");
  if (first === "") throw new Error("apt knows no Debian mirror: run `apt-get update` on a Debian host");
  return first;
}
