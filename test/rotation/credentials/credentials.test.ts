/** Crosses each credential with each way of changing it, revokes the old value, and exercises every consumer. */
import { expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { connect } from "node:tls";
import { tokenKinds, type TokenKind } from "../../../src/domain/agent-tokens.ts";
import { consumers, registerWithoutToken } from "./consumers.ts";
import { newGossipKey, nodes, Site, type Node, type Pki, type Secrets } from "./site.ts";

const slowMs = 900_000;
const fileOnly: readonly TokenKind[] = ["initial_management", "external_checks"];
const management = { Policies: [{ Name: "global-management" }] };

async function createToken(site: Site): Promise<string> {
  return (await site.call<{ SecretID: string }>("primary", "PUT /v1/acl/token", { body: management }))
    .SecretID;
}

async function createSecrets(site: Site): Promise<Secrets> {
  const secrets = { agent_recovery: crypto.randomUUID(), initial_management: crypto.randomUUID() } as Secrets;
  for (const kind of tokenKinds) secrets[kind] ??= await createToken(site);
  return secrets;
}

/** Deletes all tokens but the given ones and the test's own. Returns their number. */
async function revokeOthers(site: Site, secrets: Secrets): Promise<number> {
  const kept = [site.root, "anonymous", ...Object.values(secrets)];
  const all = await site.call<{ AccessorID: string; SecretID: string }[]>("primary", "GET /v1/acl/tokens");
  const others = all.filter(({ SecretID }) => !kept.includes(SecretID));
  for (const { AccessorID } of others) await site.call("primary", `DELETE /v1/acl/token/${AccessorID}`);
  return others.length;
}

type Way = (site: Site, secrets: Secrets) => Promise<void>;

const byFile: Way = async (site, secrets) => {
  site.configured = secrets;
  await site.reload();
};

/** Ends with a reload, whose files keep the old values of the tokens that the API has set. */
const byApi: Way = async (site, secrets) => {
  for (const kind of tokenKinds) {
    if (fileOnly.includes(kind)) site.configured = { ...site.configured, [kind]: secrets[kind] };
    else
      for (const node of nodes)
        await site.call(node, `PUT /v1/agent/token/${kind}`, { body: { Token: secrets[kind] } });
  }
  await site.reload();
};

const byApiDespiteFile: Way = async (site, secrets) => {
  await byApi(site, secrets);
  const { initial_management, external_checks } = secrets;
  await byFile(site, { ...(await createSecrets(site)), initial_management, external_checks });
};

async function open(site: Site): Promise<Pki> {
  const pki = await site.createPki();
  site.writeCertificates(pki, [pki]);
  await site.start("primary");
  site.root = await createToken(site);
  site.configured = await createSecrets(site);
  await site.start("secondary", "encrypted", "configured");
  await registerWithoutToken(site);
  return pki;
}

async function rotateTokens(site: Site, way: Way, afterwards?: () => Promise<void>): Promise<Secrets> {
  const { agent_recovery: oldRecovery = "" } = site.configured;
  const secrets = await createSecrets(site);
  await way(site, secrets);
  expect(await revokeOthers(site, secrets)).toBeGreaterThanOrEqual(tokenKinds.length - 1);
  await afterwards?.();
  const round = { secrets, mark: `m${crypto.randomUUID().slice(0, 8)}` };
  const exercises = Object.values(consumers).flatMap((byName) => Object.entries(byName));
  const failures = await Promise.all(
    exercises.map(([name, exercise]) =>
      exercise(site, round).then(
        () => [],
        (error: unknown) => `${name}: ${String(error)}`,
      ),
    ),
  );
  expect(failures.flat()).toEqual([]);
  expect(await site.call("encrypted", "GET /v1/agent/self", { token: oldRecovery }).catch(String)).toContain(
    "encrypted: 403",
  );
  return secrets;
}

/** Reports whether the HTTPS and the gRPC listener respond to the holder of a certificate. */
function respondsTo(site: Site, node: Node, { cert, key }: Pki): Promise<boolean[]> {
  const probe = (port: number): Promise<boolean> =>
    new Promise((resolve) => {
      const socket = connect({
        host: site.agents[node].address,
        port,
        cert,
        key,
        rejectUnauthorized: false,
        ALPNProtocols: ["h2"],
      });
      socket.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0");
      socket.on("error", () => resolve(false)).on("close", () => resolve(false));
      socket.on("data", () => {
        resolve(true);
        socket.destroy();
      });
    });
  return Promise.all([8501, 8503].map(probe));
}

/** Replaces the gossip key, the CA and the certificates. `apply` makes the agents read the final files. */
async function rotateKeys(site: Site, old: Pki, apply: () => Promise<void>): Promise<void> {
  const body = { Key: newGossipKey() };
  for (const method of ["POST", "PUT"])
    await site.until("the keyring", () => site.call("primary", `${method} /v1/operator/keyring`, { body }));
  await site.until("the removal", () =>
    site.call("primary", "DELETE /v1/operator/keyring", { body: { Key: site.firstGossipKey } }),
  );
  const fresh = await site.createPki();
  for (const presented of [old, fresh]) {
    site.writeCertificates(presented, [old, fresh]);
    await site.reload();
  }
  site.writeCertificates(fresh, [fresh]);
  await apply();
  for (const node of nodes) {
    const seen = { node, fresh: await respondsTo(site, node, fresh), old: await respondsTo(site, node, old) };
    expect(seen).toEqual({ node, fresh: [true, true], old: [false, false] });
  }
  // A client without data gets the current key and CA.
  await site.agents.configured.end("SIGKILL");
  for (const name of ["auto-config.json", "serf"])
    rmSync(site.path(`configured/${name}`), { recursive: true });
  await site.start("configured");
  // Every connection to the primary is made again.
  const isCheck = (status: string) => async () =>
    (await site.call<{ mutual: { Status: string } }>("secondary", "GET /v1/agent/checks")).mutual.Status ===
    status;
  await site.until("a passing check", isCheck("passing"));
  await site.agents.primary.end("SIGKILL");
  await site.until("a failing check", isCheck("critical"));
  await site.start("primary");
  await site.until("a check with the new certificate", isCheck("passing"));
  for (const node of nodes)
    await site.until(`an RPC of ${node}`, () => site.call(node, "PUT /v1/kv/a?dc=dc1"));
}

test.concurrent(
  "a file, the API and a file again each replace the credentials of running agents",
  async () => {
    await using site = new Site({ persists: false });
    const pki = await open(site);
    await rotateTokens(site, byFile);
    await rotateTokens(site, byApi);
    const secrets = await rotateTokens(site, byFile);
    // A restore repeats a new leader's setup, which must not bring back the first management token.
    for (const verb of ["save", "restore"])
      expect(
        (await site.agents.primary.cli("snapshot", verb, `-token=${site.root}`, site.path("snap"))).code,
      ).toBe(0);
    expect(await revokeOthers(site, secrets)).toBe(0);
    await rotateKeys(site, pki, () => site.reload());
  },
  slowMs,
);

test.concurrent(
  "restarted agents use new files, and persisted tokens before those",
  async () => {
    await using site = new Site({ persists: true });
    const pki = await open(site);
    const restart = async (): Promise<void> => {
      await site.start("primary");
      await site.start("secondary", "encrypted", "configured");
    };
    await rotateTokens(site, async (_, secrets) => void (site.configured = secrets), restart);
    await rotateTokens(site, byApiDespiteFile, restart);
    await rotateKeys(site, pki, restart);
  },
  slowMs,
);
