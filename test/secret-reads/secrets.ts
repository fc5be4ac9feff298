/** Stores a secret in every kind of row. All rows have a name that begins with `vault`. */
import { generateKeyPairSync } from "node:crypto";

export type Send = (line: string, body?: unknown) => Promise<Readonly<Record<string, string>>>;

/** Every secret begins with this. Its length is a multiple of three, so its Base64 form is a prefix too. */
export const secretPrefix = "s3cr3t";
/** The last part of a key's name, which only listings show. */
export const listedName = "l1st3d";

/** A mirror's token, which only a snapshot holds. No agent knows it. */
export const sourceToken = "s0urc3-t0k3n";

/** IDs that the servers assigned. */
export type Ids = Readonly<
  Record<"session" | "query" | "intention" | "policy" | "role" | "token" | "rule", string>
>;

const publicKey = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({
  type: "spki",
  format: "pem",
});
const authMethod = { Name: "vault", Type: "jwt", Config: { JWTValidationPubKeys: [publicKey.toString()] } };
const node = { Node: "vault", Address: "192.0.2.1" };
const intention = { SourceName: "vault", DestinationName: "vault", Action: "allow" };

/** Finds a secret, or any with that prefix, also in Base64. */
export function reveals(text: string, secret: string): boolean {
  return text.includes(secret) || text.includes(btoa(secret));
}

/** Creates the rows that have an ID, without secrets. */
export async function createRows(send: Send): Promise<Ids> {
  const idOf = async (line: string, body: unknown, field = "ID"): Promise<string> =>
    (await send(line, body))[field] ?? "";
  await send("PUT catalog/register", node);
  await send("PUT coordinate/update", {
    Node: "vault",
    Coord: { Vec: [1, 0, 0, 0, 0, 0, 0, 0], Error: 1, Height: 1 },
  });
  await send("PUT acl/auth-method", authMethod);
  await send("PUT health/floor/vault", { MinHealthyPercent: 50 });
  return {
    session: await idOf("PUT session/create", { Name: secretPrefix, Node: "vault", NodeChecks: [] }),
    query: await idOf("POST query", { Name: "vault", Service: { Service: "vault" } }),
    intention: await idOf("POST connect/intentions", intention),
    policy: await idOf("PUT acl/policy", { Name: "vault" }),
    role: await idOf("PUT acl/role", { Name: "vault" }),
    token: await idOf("PUT acl/token", {}, "AccessorID"),
    rule: await idOf("PUT acl/binding-rule", { AuthMethod: "vault", BindType: "service", BindName: "vault" }),
  };
}

/** Replaces the secret in the servers' rows. */
export async function storeSecret(send: Send, ids: Ids, secret: string): Promise<void> {
  const Meta = { secret };
  const Description = secret;
  const Service = { Service: "vault", Port: 80, Tags: [secret], Meta, Connect: { Native: true } };
  for (const Status of ["passing", "warning"]) {
    const Check = { CheckID: "vault", ServiceID: "vault", Status, Output: secret };
    await send("PUT catalog/register", { ...node, NodeMeta: Meta, Service, Check });
  }
  const writes: readonly (readonly [string, unknown?])[] = [
    ["PUT kv/vault/password", secret],
    [`PUT kv/vault/${listedName}?acquire=${ids.session}`, secret],
    [`PUT kv/vault/${secret}`, ""],
    [`DELETE kv/vault/${secret}`],
    ["PUT session/create", { Name: secret, Node: "vault", NodeChecks: [] }],
    [
      "PUT catalog/register",
      { ...node, SkipNodeUpdate: true, Service: { Service: "vault-in", Kind: "ingress-gateway", Port: 80 } },
    ],
    ["PUT config", { Kind: "service-defaults", Name: "vault", Meta }],
    [
      "PUT config",
      {
        Kind: "terminating-gateway",
        Name: "vault-out",
        Services: [{ Name: "vault", SNI: secret, CAFile: "/ca" }],
      },
    ],
    [
      "PUT config",
      { Kind: "ingress-gateway", Name: "vault-in", Listeners: [{ Port: 80, Services: [{ Name: "vault" }] }] },
    ],
    [`PUT connect/intentions/${ids.intention}`, { ...intention, Description }],
    [`PUT query/${ids.query}`, { Name: "vault", Service: { Service: "vault", Tags: [secret] } }],
    [`PUT override/weight?node=vault&service-id=vault&weight=1&reason=${secret}`],
    ["PUT event/fire/vault", secret],
    ["PUT namespace/vault", { Description }],
    ["POST peering/token", { PeerName: "vault", Meta }],
    [`PUT acl/policy/${ids.policy}`, { Name: "vault", Description }],
    [`PUT acl/role/${ids.role}`, { Name: "vault", Description }],
    [`PUT acl/token/${ids.token}`, { Description }],
    ["PUT acl/auth-method/vault", { ...authMethod, Description }],
    [`PUT acl/binding-rule/${ids.rule}`, { BindType: "service", BindName: "vault", Description }],
  ];
  for (const [line, body] of writes) await send(line, body);
  await storeDeadLetter(send, ids, secret);
}

async function storeDeadLetter(send: Send, { session }: Ids, secret: string): Promise<void> {
  await send("PUT queue/settings/vault-jobs/?max-attempts=1");
  const key = `vault-jobs/${"0".repeat(20)}`;
  await send(`DELETE kv/${key}`);
  await send(`PUT kv/${key}`, secret);
  await send(`PUT queue/claim/vault-jobs/?session=${session}`);
  await send(`PUT queue/release/${key}?session=${session}&reason=${secret}`);
}

/** Replaces the secret in a mirror, which fails since `source` refuses its token. */
export async function storeMirror(send: Send, source: string, secret: string): Promise<void> {
  const folders = {
    Prefix: "vault-source/",
    TargetPrefix: "vault-copy/",
    Exclude: [`vault-source/${secret}`],
  };
  await send("PUT mirror/vault", { From: [source], Token: sourceToken, ...folders });
}

/** Replaces the secret in an agent's own service and check. */
export async function registerSecret(send: Send, secret: string): Promise<void> {
  const Check = { CheckID: "vault", TTL: "1h", Notes: secret, Status: "passing" };
  await send("PUT agent/service/register", { Name: "vault", Tags: [secret], Meta: { secret }, Check });
}
