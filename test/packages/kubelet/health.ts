import { expect } from "bun:test";
import { eventually } from "../../../tools/harness/programs.ts";
import { serverApis } from "./api.ts";
import { exec, serverFields, waitForRelease } from "./kubectl.ts";

const settleMs = 300_000;

/** Checks the servers' version, the Raft peers, and from a pod the Service and `*.consul`. */
export async function expectHealthy(version: string): Promise<void> {
  await waitForRelease();
  for (const api of await serverApis()) {
    expect((await api("GET agent/version")).headers.get("X-Proconsul-Version")).toBe(version);
  }

  const peers = (await serverFields(".status.podIP")).map((address) => `${address}:8300`).toSorted();
  const curl =
    "curl -fsS --max-time 20 --cacert /consul/secrets/ca.crt https://proconsul.infra.svc:8501/v1/status/peers";
  for (const command of [curl, `${curl} --connect-to ::consul.service.consul:`]) {
    await eventually(
      async () => JSON.parse(await exec("proconsul-server-0", command)) as readonly string[],
      (found) => Bun.deepEquals(found.toSorted(), peers),
      settleMs,
    );
  }
}

/** Checks how often the kubelet has restarted each server in its present pod. */
export async function expectRestarts(count: number): Promise<void> {
  const counts = await serverFields(".status.containerStatuses[0].restartCount");
  expect(counts).toEqual(counts.map(() => String(count)));
}
