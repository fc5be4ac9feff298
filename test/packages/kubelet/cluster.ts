/** Starts a Kubernetes cluster of one node, and runs the tests. `main.ts` isolates and cleans up this process. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../../src/runtime/testing/until.ts";
import { run } from "../containers/command.ts";
import { ControlPlane } from "../containers/control-plane.ts";
import { consoleTail, runGuest } from "./guest.ts";
import { dnsAddress, guestAddress, hostAddress, timeoutMs, volumePaths } from "./settings.ts";

const plane = new ControlPlane();

/** Links this namespace to the guest, and routes the addresses of pods and Services there. */
async function createNetwork(): Promise<void> {
  assert(process.pid === 1 && Object.keys(networkInterfaces()).length === 0, "run `npm run test:kubelet`");
  const script = `ip link set lo up
    ip tuntap add tap0 mode tap
    ip address add ${hostAddress}/24 dev tap0
    ip link set tap0 up
    ip route add 10.42.0.0/15 via ${guestAddress}`;
  await run("sh", "-ec", script);
}

async function runCoreDns(): Promise<never> {
  const corefile = `.:53 {
      kubernetes cluster.local in-addr.arpa {
        kubeconfig ${plane.kubeconfig} admin
      }
    }
    consul:53 {
      forward . ${dnsAddress}
    }`;
  const path = join(tmpdir(), "Corefile");
  writeFileSync(path, corefile);
  throw new Error(`CoreDNS ended:\n${await run("coredns", "-conf", path)}`);
}

/** Creates local volumes, which get a pod's `fsGroup` unlike those of the type `hostPath`. */
async function createVolumes(): Promise<void> {
  const anyNode = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "Exists" }] };
  for (const path of volumePaths) {
    await plane.call("POST /api/v1/persistentvolumes", {
      metadata: { generateName: "local-" },
      spec: {
        capacity: { storage: "10Gi" },
        accessModes: ["ReadWriteOnce"],
        local: { path },
        nodeAffinity: { required: { nodeSelectorTerms: [anyNode] } },
      },
    });
  }
}

/** Returns the exit code of the tests, or of the command in the arguments. */
async function runCommand(): Promise<number> {
  const isRegistered = async (): Promise<boolean> => (await plane.request("GET /api/v1/nodes/guest")).ok;
  await until("the node", isRegistered, { timeoutMs, explain: consoleTail });

  const tests = [process.execPath, "test", join(import.meta.dirname, "procedures.ts")];
  const [program = "", ...argv] = process.argv.length > 2 ? process.argv.slice(2) : tests;
  const child = spawn(program, argv, {
    stdio: "inherit",
    env: { ...process.env, KUBECONFIG: plane.kubeconfig },
  });
  await once(child, "exit");
  return child.exitCode ?? 1;
}

await createNetwork();
await plane.start(hostAddress);
await createVolumes();
process.exit(await Promise.race([runGuest(plane.kubeconfig), runCoreDns(), runCommand()]));
