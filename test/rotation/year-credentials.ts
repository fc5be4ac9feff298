/** Rotations of tokens, keys and certificates. Each ends with the revocation of the old value. */
import { expect } from "bun:test";
import { randomUUID, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:net";
import { connect as connectTls } from "node:tls";
import { must } from "../../src/lib/assert.ts";
import type { Machine } from "../packages/production-cluster.ts";
import { nodeName, readConfig, type YearCluster } from "./year-cluster.ts";

const caFile = "consul-agent-ca.pem";
const certFile = "dc1-server-consul-0.pem";
const keyFile = "dc1-server-consul-0-key.pem";
export const tlsFiles: readonly string[] = [caFile, certFile, keyFile];
/** First byte of an RPC connection that continues with TLS. */
const rpcTls = 3;

interface Token {
  readonly AccessorID: string;
  readonly SecretID: string;
  readonly NodeIdentities?: readonly unknown[];
}

function settingOf(text: string, key: string): string {
  return must(new RegExp(`\\b${key} *= "(.*?)"`, "u").exec(text)?.[1], `the file sets ${key}`);
}

async function clone(cluster: YearCluster, token: string): Promise<string> {
  const { AccessorID } = await cluster.call<Token>("GET /v1/acl/token/self", { token });
  return (await cluster.call<Token>(`PUT /v1/acl/token/${AccessorID}/clone`, { body: {} })).SecretID;
}

export async function rotateManagementToken(cluster: YearCluster): Promise<void> {
  const old = cluster.managementToken;
  cluster.managementToken = await clone(cluster, old);
  await cluster.revoke(old);
}

export async function issueAgentToken(cluster: YearCluster, machine: Machine): Promise<void> {
  const token = await cluster.createToken({
    NodeIdentities: [{ NodeName: nodeName(machine), Datacenter: "dc1" }],
  });
  await cluster.run(machine, `proconsul acl set-agent-token agent ${token}`);
}

/** Leaves the revoked token in the client's file: the persisted one must win at each reload. */
export async function rotateAgentTokens(cluster: YearCluster): Promise<void> {
  const old = (await cluster.call<Token[]>("GET /v1/acl/tokens")).filter(
    (one) => one.NodeIdentities?.length === 1,
  );
  expect(old).toHaveLength(cluster.agents.length);
  for (const machine of cluster.agents) await issueAgentToken(cluster, machine);
  for (const { SecretID } of old) await cluster.revoke(SecretID);
  await cluster.configure(cluster.agents, { "meta.hcl": 'node_meta { token = "new" }' });
  await cluster.until("each agent to update its node", async () => {
    const nodes = await cluster.call<unknown[]>("GET /v1/catalog/nodes?node-meta=token:new");
    return nodes.length === old.length;
  });
}

/** Replaces the token of the setting `key` in one of the client's files. */
export async function rotateInFile(cluster: YearCluster, file: string, key: string): Promise<void> {
  const text = readConfig(cluster.client, file);
  const old = settingOf(text, key);
  await cluster.configure([cluster.client], { [file]: text.replace(old, await clone(cluster, old)) });
  await cluster.revoke(old);
}

export async function rotateRecoveryTokens(cluster: YearCluster): Promise<void> {
  for (const machine of cluster.agents) {
    const statusWith = (token: string): Promise<string> =>
      cluster.run(
        machine,
        `curl -so /dev/null -w '%{http_code}' -H 'X-Consul-Token: ${token}' 127.0.0.1:8500/v1/agent/self`,
      );
    const text = readConfig(machine, "00-hardening.hcl");
    const [old, token] = [settingOf(text, "agent_recovery"), randomUUID()];
    await cluster.configure([machine], {
      "00-hardening.hcl": text.replace(old, token),
      "recovery.token": token,
    });
    expect([await statusWith(old), await statusWith(token)]).toEqual(["403", "200"]);
  }
}

export async function rotateGossipKey(cluster: YearCluster): Promise<void> {
  const first = cluster.machine(1);
  const old = settingOf(readConfig(first, "00-gossip.hcl"), "encrypt");
  const key = await cluster.run(first, "proconsul keygen");
  for (const flag of [`-install=${key}`, `-use=${key}`, `-remove=${old}`])
    await cluster.run(first, `proconsul keyring ${flag}`);
  const rings = await cluster.call<{ Keys: object }[]>("GET /v1/operator/keyring");
  expect(rings.flatMap(({ Keys }) => Object.keys(Keys))).toEqual([key, key]);
  // New servers copy this file. The client keeps the old one, and depends on its stored keyring.
  await cluster.configure(cluster.servers, { "00-gossip.hcl": `encrypt = "${key}"\n` });
}

/** Replaces the root that signs the client's certificate. */
export async function rotateMeshRoot(cluster: YearCluster): Promise<void> {
  const activeRoot = async (): Promise<string> =>
    (await cluster.call<{ ActiveRootID: string }>("GET /v1/connect/ca/roots")).ActiveRootID;
  const old = await activeRoot();
  const body = { Provider: "consul", Config: { PrivateKeyType: "ec", PrivateKeyBits: 384 } };
  await cluster.call("PUT /v1/connect/ca/configuration", { body });
  expect(await activeRoot()).not.toBe(old);
}

/** Waits for the renewal that follows `rotateMeshRoot` within about 30 seconds. */
export function untilClientRenewed(cluster: YearCluster): Promise<void> {
  const isRenewed = (): boolean =>
    cluster.client.service?.output.includes("renewed the certificate") === true;
  return cluster.until("the client's second certificate", isRenewed);
}

export async function renewServerCertificates(cluster: YearCluster): Promise<void> {
  const collect = `mkdir renewal; cp /etc/proconsul.d/${caFile} consul-agent-ca-key.pem renewal`;
  await cluster.run(cluster.machine(1), collect);
  await issueServerCertificates(cluster, "renewal");
}

/** Follows docs/secure/tls.md: trust both, reissue, then trust only the new one. */
export async function replaceCa(cluster: YearCluster): Promise<void> {
  const first = cluster.machine(1);
  const old = { cert: readConfig(first, certFile), key: readConfig(first, keyFile) };
  await cluster.run(first, "mkdir new-ca; (cd new-ca && proconsul tls ca create)");
  const ca = first.system.read(`new-ca/${caFile}`);
  await cluster.configure(cluster.agents, { [caFile]: readConfig(first, caFile) + ca });
  await issueServerCertificates(cluster, "new-ca");
  await cluster.configure(cluster.agents, { [caFile]: ca });
  for (const server of cluster.servers) {
    const isRefused = (): boolean => server.service?.output.includes("signed by unknown authority") === true;
    expect(isRefused()).toBe(false);
    await cluster.until("the refusal of the old certificate", async () => {
      await Promise.allSettled([servedSerial(cluster, server, old)]);
      return isRefused();
    });
  }
}

/** Signs with the CA in `folder` of the first server. */
async function issueServerCertificates(cluster: YearCluster, folder: string): Promise<void> {
  const first = cluster.machine(1);
  await cluster.run(first, `(cd ${folder} && proconsul tls cert create -server)`);
  const cert = first.system.read(`${folder}/${certFile}`);
  const key = first.system.read(`${folder}/${keyFile}`);
  await cluster.configure(cluster.servers, { [certFile]: cert, [keyFile]: key });
  for (const server of cluster.servers)
    expect(await servedSerial(cluster, server, { cert, key })).toBe(new X509Certificate(cert).serialNumber);
}

/** Connects to the RPC port as a server would, and returns the serial number of its certificate. */
async function servedSerial(
  { network }: YearCluster,
  server: Machine,
  identity: { readonly cert: string; readonly key: string },
): Promise<string> {
  const socket = connect(8300, network.address(server.host));
  await once(socket, "connect");
  await new Promise((resolve) => void socket.write(Uint8Array.of(rpcTls), resolve));
  const secured = connectTls({
    socket,
    ...identity,
    ca: readConfig(server, caFile),
    servername: "server.dc1.consul",
  });
  secured.on("error", () => socket.destroy());
  await once(secured, "secureConnect");
  const { raw } = secured.getPeerCertificate();
  secured.end();
  return new X509Certificate(raw).serialNumber;
}
