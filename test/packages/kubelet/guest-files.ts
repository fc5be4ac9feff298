/** Configuration of the node, and its init script. */
import {
  guestAddress,
  hostAddress,
  registryName,
  registryPort,
  repository,
  volumePaths,
} from "./settings.ts";

const containerd = `version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${repository}:pause"
disable_apparmor = true
stats_collect_period = 600
cni.bin_dir = "/usr/lib/cni"
registry.config_path = "/etc/containerd/hosts"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options.BinaryName = "crun"
`;

const ipam = {
  type: "host-local",
  subnet: "10.42.0.0/24",
  dataDir: "/run/ipam",
  routes: [{ dst: "0.0.0.0/0" }],
};
const podNetwork = { cniVersion: "1.0.0", name: "pods", plugins: [{ type: "ptp", ipam }] };

const kubelet = {
  apiVersion: "kubelet.config.k8s.io/v1beta1",
  kind: "KubeletConfiguration",
  // Only the test's network namespace reaches the guest.
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: "AlwaysAllow" },
  clusterDNS: [hostAddress],
  clusterDomain: "cluster.local",
  runtimeRequestTimeout: "10m",
  localStorageCapacityIsolation: false,
  makeIPTablesUtilChains: false,
};

const init = `#!/bin/sh -e
export PATH=/usr/sbin:/usr/bin GOGC=400
mount --make-rshared /
mount -t cgroup2 none /sys/fs/cgroup
modprobe overlay
mkdir -p ${volumePaths.join(" ")}

hostname guest
ip link set lo up
ip link set eth0 up
ip address add ${guestAddress}/24 dev eth0
ip route add default via ${hostAddress}

containerd --log-level warn &
until [ -S /run/containerd/containerd.sock ]; do sleep 1; done
kube-proxy --kubeconfig /etc/kubeconfig --proxy-mode nftables &
until kubelet --config /etc/kubelet.json --kubeconfig /etc/kubeconfig --node-ip ${guestAddress} --housekeeping-interval 59s
do sleep 1; done &
exec tini sleep infinity
`;

export const guestFiles: Readonly<Record<string, string>> = {
  "etc/hosts": "127.0.0.1 localhost guest\n",
  "etc/resolv.conf": `nameserver ${hostAddress}\n`,
  "etc/machine-id": `${"1".repeat(32)}\n`,
  "etc/containerd/config.toml": containerd,
  [`etc/containerd/hosts/${registryName}/hosts.toml`]: `server = "http://${hostAddress}:${registryPort}"\n[host]\n`,
  "etc/cni/net.d/pods.conflist": JSON.stringify(podNetwork),
  "etc/kubelet.json": JSON.stringify(kubelet),
  start: init,
};
