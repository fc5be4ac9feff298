/** A backup that is larger than its Job's memory, and its restore beside the present data. */
import { expect } from "bun:test";
import { createHash } from "node:crypto";
import { until } from "../../../src/runtime/testing/until.ts";
import { blocksUnder } from "../containers/manual.ts";
import { serverNames } from "../containers/release.ts";
import { serverApis, serviceApi } from "./api.ts";
import { expectRestarts } from "./health.ts";
import { exec, field, kubectl, waitFor, waitForRelease } from "./kubectl.ts";
import { timeoutMs } from "./settings.ts";
import { follow, followConnected } from "./terminal.ts";

const mib = 1024 * 1024;
const serverLimitMib = 384;
const jobLimitMib = 64;
const dataBytes = 80 * mib;
const valueBytes = mib / 4;
const keys = Array.from({ length: dataBytes / valueBytes }, (_, index) => `data/${index}`);

/** Returns repeatable bytes that do not compress. */
function valueOf(key: string): Buffer<ArrayBuffer> {
  return Buffer.from(createHash("shake128", { outputLength: valueBytes }).update(key).digest());
}

/** Returns the number of OOM kills in the whole guest since its boot. */
async function oomKills(): Promise<number> {
  return Number((await exec("proconsul-server-0", "grep '^oom_kill ' /proc/vmstat")).split(" ")[1]);
}

export async function limitMemory(): Promise<void> {
  // The schedule must not add a backup during the test.
  await follow(`helm upgrade proconsul deploy/helm/proconsul -n infra --reuse-values \
    --set backup.enabled=true,backup.schedule='0 0 29 2 *' \
    --set server.resources.limits.memory=${serverLimitMib}Mi,jobs.resources.limits.memory=${jobLimitMib}Mi`);
  await kubectl("delete", "pod", ...serverNames, "--grace-period=1", "--ignore-not-found");
  await waitForRelease();

  for (const name of serverNames) {
    expect(Number(await exec(name, "cat /sys/fs/cgroup/memory.max"))).toBe(serverLimitMib * mib);
  }
}

export async function backUp(): Promise<void> {
  const api = await serviceApi();
  for (const key of keys) expect(await (await api(`PUT kv/${key}`, valueOf(key))).json()).toBe(true);

  await kubectl("create", "job", "first-backup", "--from=cronjob/proconsul-backup");
  await waitFor("condition=Complete", "job/first-backup");
  expect(await kubectl("logs", "job/first-backup")).toMatch(
    /^Saved and verified snapshot to index \d+\s*(true)?\s*$/u,
  );

  const pod = (await kubectl("get", "pod", "-l=job-name=first-backup", "-o=name")).trim();
  expect(await field(pod, ".spec.containers[0].resources.limits.memory")).toBe(`${jobLimitMib}Mi`);
  expect(await field(pod, ".status.containerStatuses[0].restartCount")).toBe("0");
  expect(await oomKills()).toBe(0);
}

export async function restore(): Promise<void> {
  await fetchBackup();
  expect(Number(await follow("stat -c %s backup.snap"))).toBeGreaterThan(dataBytes);

  const service = await serviceApi();
  await service("DELETE kv/data/0");
  await service("PUT kv/data/1", "changed");
  await service("PUT kv/data/added", "added");
  await followConnected(blocksUnder("Restore a snapshot")[0]);

  await expectRestoredData();
  await expectRestarts(0);
  expect(await oomKills()).toBe(0);
}

/** Shows that the limit is enforced, and that the other tests would have noticed a kill. */
export async function exceedLimit(): Promise<void> {
  // This buffers no more than the limit, which the guest itself has to spare.
  const fillMemory = `cat /dev/zero | tail -c ${serverLimitMib}M`;
  expect(await exec("proconsul-server-2", fillMemory).catch(String)).toContain("137");

  await waitFor("jsonpath={.status.containerStatuses[0].restartCount}=1", "pod/proconsul-server-2");
  expect(await oomKills()).toBeGreaterThan(0);
}

async function fetchBackup(): Promise<void> {
  const [manifest, commands] = blocksUnder("Fetch a backup");
  await follow(`kubectl -n infra apply -f - <<'END'\n${manifest}\nEND`);
  await waitFor("condition=Ready", "pod/backups");
  await follow(commands?.replace("FILE", await exec("backups", "ls /backups")));
}

/** Reads a third of the values from each server, and lets the servers compare their copies. */
async function expectRestoredData(): Promise<void> {
  const apis = await serverApis();
  for (const [server, api] of apis.entries()) {
    await until("the restored key", () => api("GET kv/data/0?keys&stale"), { timeoutMs });
    expect(await (await api("GET kv/data/?keys&stale")).json()).toEqual(keys.toSorted());

    for (const key of keys.filter((_, index) => index % apis.length === server)) {
      expect(valueOf(key).equals(await (await api(`GET kv/${key}?raw&stale`)).bytes()), key).toBe(true);
    }
  }

  await followConnected("proconsul operator verify");
}
