/** Runs the manual's procedures in the cluster that `main.ts` starts. Tests continue from the last installation. */
import { beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { chart } from "../containers/manifests.ts";
import { blocksUnder } from "../containers/manual.ts";
import { serverNames } from "../containers/release.ts";
import { serviceApi } from "./api.ts";
import { backUp, exceedLimit, limitMemory, restore } from "./backups.ts";
import { cutPower } from "./guest.ts";
import { expectHealthy, expectRestarts } from "./health.ts";
import { deleteNamespace, exec, waitFor } from "./kubectl.ts";
import { startRegistry } from "./registry.ts";
import { dnsAddress, lastCheckout, lastProgram, nativeProgram, repository, timeoutMs } from "./settings.ts";
import { builtTag, follow, followConnected } from "./terminal.ts";
import { Writer } from "./writer.ts";

setDefaultTimeout(3 * timeoutMs);

const lastChart = join(lastCheckout, "deploy/helm/proconsul");
const version = versionOf(chart);
const lastVersion = versionOf(lastChart);

function versionOf(folder: string): string {
  return (parse(readFileSync(join(folder, "Chart.yaml"), "utf8")) as { readonly version: string }).version;
}

beforeAll(() => startRegistry({ [builtTag]: nativeProgram, [`${lastVersion}-full`]: lastProgram }));

test("the manual installs three native servers", async () => {
  await deleteNamespace();
  expect(await follow(blocksUnder("Install the Helm chart")[0])).not.toContain("WARNING");
  expect((await followConnected("")).match(/ alive +server /gu)).toHaveLength(3);
  expect(await exec("proconsul-server-0", "consul version")).toContain("Native build");

  await follow(
    `helm upgrade proconsul deploy/helm/proconsul -n infra --reuse-values --set dns.clusterIP=${dnsAddress}`,
  );
  await expectHealthy(version);
  await expectRestarts(0);
});

test("a power cut loses an unsynced file, but no acknowledged write", async () => {
  await using writer = new Writer(await serviceApi());
  await writer.advance(100);
  await exec("proconsul-server-0", "echo cached >/consul/data/unsynced");
  await writer.advance(1);

  cutPower();
  console.log(`Before the power cut, ${writer.summary()}`);
  await waitFor("jsonpath={.status.containerStatuses[0].restartCount}=1", "pod", ...serverNames);

  await expectHealthy(version);
  await writer.expectNoLoss();
  await expectRestarts(1);
  expect(await exec("proconsul-server-0", "cat /consul/data/unsynced || true")).not.toContain("cached");
});

test("all servers are replaced at once, with a lower memory limit", async () => {
  await limitMemory();
  await expectHealthy(version);
});

test("the CronJob saves a backup that is larger than its memory limit", backUp);

test("the servers restore that backup within their memory limit", async () => {
  await restore();
  await expectHealthy(version);
});

test("the kernel kills a server's container that exceeds that limit", exceedLimit);

test("the last release installs", async () => {
  await deleteNamespace();
  await follow(`helm install proconsul '${lastChart}' -n infra --create-namespace \
    --set image.repository=${repository},dns.clusterIP=${dnsAddress}`);
  await expectHealthy(lastVersion);
});

test("an upgrade and a rollback under writes lose no acknowledged write", async () => {
  const [upgrade, rollback] = blocksUnder("Upgrade and go back");
  await using writer = new Writer(await serviceApi());
  await writer.advance(10);

  for (const [commands, target] of [
    [upgrade, version],
    [rollback, lastVersion],
  ] as const) {
    const before = writer.acknowledged.length;
    await followConnected(commands);
    console.log(`Up to the rollout of ${target}, ${writer.summary()}`);
    expect(writer.acknowledged.length - before).toBeGreaterThan(50);

    await expectHealthy(target);
    await writer.expectNoLoss();
    await expectRestarts(0);
  }

  // A server closes its port before kube-proxy has removed it from the Service.
  expect(writer.failures.length).toBeLessThan(0.02 * writer.acknowledged.length);
});
