/** The cluster's software, from conda-forge and Debian. Only the first call of each function needs a network. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { cachedFolder } from "../cached-folder.ts";
import { debianRoot } from "../systemd/debian-root.ts";

/** Returns the directory with the programs of Kubernetes, CoreDNS and Helm. */
export function kubernetesPrograms(): string {
  const kubernetes = ["server", "node", "client"].map((part) => `kubernetes-${part}=1.34`);
  const packages = [...kubernetes, "kubernetes-helm=4.2", "coredns"];
  const prefix = cachedFolder("kubelet", packages, (target) => {
    execFileSync("micromamba", ["create", "-yq", "-p", target, "-c", "conda-forge", ...packages], {
      stdio: "inherit",
    });
  });
  return join(prefix, "bin");
}

/** Returns the guest's root file system. */
export function guestRoot(): string {
  const system = "linux-image-cloud-amd64,iproute2,kmod,tini";
  return debianRoot("trixie", `${system},containerd,crun,containernetworking-plugins,iptables,nftables`);
}
