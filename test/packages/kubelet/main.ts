/**
 * Tests the chart under a real kubelet, which runs in an emulated guest. A release step: `npm run test:kubelet`.
 *
 * Needs root on Debian for x86-64, with buildah, curl, debootstrap, etcd-server, micromamba, qemu-system-x86 and tini.
 * `PROCONSUL_TEST_PROGRAM` names the native executable, and `PROCONSUL_TEST_LAST` a checkout of the last release with
 * its native build in `dist/native/proconsul`.
 *
 * Arguments replace the tests. `npm run test:kubelet -- bash` keeps the cluster until that shell ends. It has `kubectl`
 * and `helm`, and can repeat `bun test ./test/packages/kubelet/procedures.ts -t NAME`.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { accessSync } from "node:fs";
import { join } from "node:path";
import { openTempDirectory } from "../../../src/runtime/data/scratch-folder.ts";
import { guestRoot, kubernetesPrograms } from "./downloads.ts";
import { lastProgram, nativeProgram } from "./settings.ts";

for (const path of [nativeProgram, lastProgram]) accessSync(path);

// The namespace has no route to the mirrors.
const programs = kubernetesPrograms();
guestRoot();

using folder = openTempDirectory("proconsul-kubelet-");
const inherited = Object.entries(process.env).filter(
  ([name]) => !/_proxy$|^(consul_|helm_|kube)/iu.test(name),
);
const env = {
  ...Object.fromEntries(inherited),
  PATH: `${programs}:${process.env["PATH"]}`,
  TMPDIR: folder.path,
  KUBECACHEDIR: join(folder.path, "kubectl"),
};

// The kernel kills all processes of the PID namespace when the cluster's process or this one ends.
const isolation = ["--pdeathsig=KILL", "unshare", "--net", "--pid", "--mount-proc", "--kill-child"];
const command = [process.execPath, join(import.meta.dirname, "cluster.ts"), ...process.argv.slice(2)];
const cluster = spawn("setpriv", [...isolation, ...command], { env, stdio: "inherit" });
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => cluster.kill("SIGKILL"));

await once(cluster, "exit");
process.exitCode = cluster.exitCode ?? 1;
