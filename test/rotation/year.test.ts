/** Plays the routine changes of a year on a cluster with an offline CA key, while applications use it. */
import { test } from "bun:test";
import { have, haveProgram } from "../../tools/harness/needs.ts";
import { namespacesMissing } from "../../tools/harness/test-network.ts";
import { YearCluster } from "./year-cluster.ts";
import {
  renewServerCertificates,
  replaceCa,
  rotateAgentTokens,
  rotateGossipKey,
  rotateInFile,
  rotateManagementToken,
  rotateMeshRoot,
  rotateRecoveryTokens,
  untilClientRenewed,
} from "./year-credentials.ts";
import { moveLeader, replaceServer, updateJoinAddresses } from "./year-servers.ts";
import { applicationGrant, Workload } from "./year-workload.ts";

const isReady = [
  have("network namespaces", namespacesMissing()),
  haveProgram("curl", ["--version"]),
  haveProgram("dig"),
  haveProgram("python3", ["--version"]),
].every(Boolean);

const steps: Readonly<Record<string, (cluster: YearCluster, workload: Workload) => Promise<void>>> = {
  "start the applications": (_, workload) => workload.start(),
  "rotate the management token": rotateManagementToken,
  "rotate the agent tokens": rotateAgentTokens,
  "rotate the root of the client's certificate": rotateMeshRoot,
  "rotate the DNS token": (cluster) => rotateInFile(cluster, "client.hcl", "dns"),
  "rotate the token of web": (cluster) => rotateInFile(cluster, "client.hcl", "token"),
  "rotate the default token": (cluster) => rotateInFile(cluster, "api.hcl", "default"),
  "rotate the registration token": (cluster) =>
    rotateInFile(cluster, "api.hcl", "config_file_service_registration"),
  "rotate the applications' token": async (cluster, workload) =>
    cluster.revoke(await workload.useToken(await cluster.createToken(applicationGrant))),
  "rotate the recovery tokens": rotateRecoveryTokens,
  "rotate the gossip key": rotateGossipKey,
  "renew the servers' certificate": renewServerCertificates,
  "replace the CA": replaceCa,
  "move the leader": moveLeader,
  "replace the first server": (cluster, workload) => replaceServer(cluster, workload, 5),
  "replace the second server": (cluster, workload) => replaceServer(cluster, workload, 6),
  "replace the third server": (cluster, workload) => replaceServer(cluster, workload, 7),
  "renew the client's certificate": untilClientRenewed,
};

test.skipIf(!isReady)(
  "a year of operation keeps discovery right, and loses no write and no lock",
  async () => {
    await using cluster = new YearCluster();
    await cluster.start();
    await using workload = new Workload(cluster);
    for (const [name, step] of Object.entries(steps)) {
      try {
        await step(cluster, workload);
        await workload.verify();
      } catch (error) {
        console.error(`failed to ${name}\n${cluster.logs()}`);
        throw error;
      }
    }

    // A restart ends the client's sessions, so it comes last. It shows that the stored credentials are the new ones.
    await workload[Symbol.asyncDispose]();
    await cluster.client.stop();
    await updateJoinAddresses(cluster, cluster.client);
    await cluster.client.restart();
    const address = cluster.network.address(cluster.client.host);
    await cluster.until("web to return", async () => (await workload.resolve("web.service")) === address);
    await workload.verifyDiscovery();
  },
  540_000,
);
