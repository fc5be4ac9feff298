/** Rows of tokens, policies, roles and logins. */
import { generateKeyPairSync, sign } from "node:crypto";
import { must } from "../../src/lib/assert.ts";
import type { HttpClient, Reply } from "../support/http-client.ts";
import { jsonOf } from "../support/cluster.ts";
import type { Datacenter } from "./datacenter.ts";
import { each, populate, requireText, type Operation, type Row } from "./row.ts";

const roleCount = 300;
const tokenCount = 900;

async function secretOf(reply: Promise<Reply>): Promise<string> {
  return (await jsonOf<{ SecretID: string }>(reply)).SecretID;
}

async function prepareLogin({ app, server }: Datacenter): Promise<Operation> {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const Config = { JWTValidationPubKeys: [publicKey.export({ type: "spki", format: "pem" })] };
  await server.http.put("/v1/acl/auth-method", { Name: "jwt", Type: "jwt", Config });
  await server.http.put("/v1/acl/binding-rule", { AuthMethod: "jwt", BindType: "service", BindName: "web" });
  const nowS = Math.floor(Date.now() / 1000);
  const claims = { sub: "a", iat: nowS - 60, nbf: nowS - 60, exp: nowS + 3600 };
  const signed = [{ alg: "RS256", typ: "JWT" }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const BearerToken = `${signed}.${sign("sha256", Buffer.from(signed), privateKey).toString("base64url")}`;
  return async () => {
    const secret = await secretOf(
      app.withToken("").post("/v1/acl/login", { AuthMethod: "jwt", BearerToken }),
    );
    await app.withToken(secret).post("/v1/acl/logout");
  };
}

/** Creates the roles, each with a policy of its own, and the tokens. Returns the tokens' secrets. */
async function createAcls({ server: { http } }: Datacenter): Promise<string[]> {
  await populate(roleCount, async (at) => {
    await http.put("/v1/acl/policy", { Name: `p${at}`, Rules: `key_prefix "p${at}/" { policy = "write" }` });
    await http.put("/v1/acl/role", { Name: `r${at}`, Policies: [{ Name: `p${at}` }] });
  });
  const secrets: string[] = [];
  await populate(tokenCount, async (at) => {
    secrets[at] = await secretOf(http.put("/v1/acl/token", { Roles: [{ Name: `r${at % roleCount}` }] }));
  });
  return secrets;
}

/** Sends each request with a token that the client agent has not seen. */
function withUnusedToken(send: (http: HttpClient, at: number) => Promise<unknown>): Row["prepare"] {
  return async (datacenter) => {
    const unused = await datacenter.once(createAcls);
    return (at) => send(datacenter.app.withToken(must(unused.pop(), "a token is left")), at);
  };
}

function listRow(name: string, path: string, count: number): Row {
  const prepare = async (datacenter: Datacenter): Promise<Operation> => {
    await datacenter.once(createAcls);
    return () => requireText(datacenter.client.http.get(path), "Hash");
  };
  return { name, count, concurrency: 1, prepare };
}

export const aclRows: readonly Row[] = [
  {
    name: "ACL token create and first use",
    count: 200,
    prepare: each(async ({ client: { http } }) => {
      const secret = await secretOf(http.put("/v1/acl/token", { Policies: [{ Name: "app" }] }));
      await http.withToken(secret).get("/v1/agent/services");
    }),
  },
  { name: "ACL login and logout, JWT", count: 150, prepare: prepareLogin },
];

export const largeAclRows: readonly Row[] = [
  {
    name: "ACL token reads itself, each token once",
    count: 200,
    prepare: withUnusedToken((http) => http.get("/v1/acl/token/self")),
  },
  {
    name: "denied kv get, each token once",
    count: 200,
    prepare: withUnusedToken((http, at) => http.getError(`/v1/kv/secret/${at}`, 403)),
  },
  // Also lists the 400 tokens that `aclRows` leave.
  listRow("ACL token list, 1,300", "/v1/acl/tokens", 15),
  listRow("ACL policy list, 300", "/v1/acl/policies", 50),
  listRow("ACL role list, 300", "/v1/acl/roles", 50),
];
