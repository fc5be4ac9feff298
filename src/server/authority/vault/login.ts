/** The login request of each Vault auth method. Source: the documentation of Vault's API and agent. */
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { CaError } from "../ca-store.ts";
import { awsLogin, azureLogin, gceLogin, type LoginContext } from "./cloud-login.ts";
import type { VaultLogin } from "./settings.ts";

const kubernetesToken = "/var/run/secrets/kubernetes.io/serviceaccount/token";
/** Methods with the user name in the path. */
const byUser: readonly string[] = ["ldap", "userpass", "okta", "radius"];
const plainMethods: readonly string[] = ["cf", "github", "kerberos", "cert"];
/** Parameters which show that `Params` already hold a cloud's proof of identity. */
const proofParams: ReadonlyMap<string, readonly string[]> = new Map([
  ["alicloud", ["identity_request_url", "identity_request_headers"]],
  ["aws", ["identity", "pkcs7", "iam_http_request_method"]],
  ["azure", ["jwt"]],
  ["gcp", ["jwt"]],
]);

/**
 * Builds a login request. Files and cloud credentials are read anew each time, since they expire and are rotated.
 * Rejects with a `ProconsulError`.
 */
export async function loginRequest(
  { type, mountPath, params }: VaultLogin,
  context: LoginContext,
): Promise<{ readonly path: string; readonly body: JsonObject }> {
  const { host } = context.deps;
  const path = `auth/${mountPath}/login`;
  const text = (name: string): string => {
    const value = params[name];
    return typeof value === "string" ? value.trim() : "";
  };
  const needed = (name: string): string => {
    if (text(name) === "") throw new CaError(`missing '${name}' value`);
    return text(name);
  };
  const fromFile = async (name: string): Promise<string> => (await host.readFile(needed(name))).trim();

  if (byUser.includes(type)) {
    return { path: `${path}/${encodeURIComponent(needed("username"))}`, body: params };
  }
  if (type === "oci") return { path: `${path}/${encodeURIComponent(needed("role"))}`, body: params };
  if (plainMethods.includes(type)) return { path, body: params };

  if (type === "approle") {
    if (text("role_id") !== "" || text("secret_id") !== "") return { path, body: params };
    const secret = text("secret_id_file_path") === "" ? "" : await fromFile("secret_id_file_path");
    const role = await fromFile("role_id_file_path");
    return { path, body: { role_id: role, ...(secret === "" ? {} : { secret_id: secret }) } };
  }

  if (type === "jwt" || type === "kubernetes") {
    const role = needed("role");
    if (text("jwt") !== "") return { path, body: params };
    if (type === "jwt") return { path, body: { role, jwt: await fromFile("path") } };
    const token = await host.readFile(text("token_path") || kubernetesToken);
    return { path, body: { role, jwt: token.trim() } };
  }

  if (proofParams.get(type)?.some((name) => text(name) !== "") === true) return { path, body: params };
  if (type === "aws") return { path, body: await awsLogin(text, context) };
  if (type === "azure") return { path, body: await azureLogin({ text, needed }, context) };
  if (type === "gcp" && text("type") === "gce") {
    return { path, body: await gceLogin(needed("role"), context) };
  }
  throw unsupportedLogin(type);
}

function unsupportedLogin(type: string): CaError {
  if (type === "gcp") return new CaError(`auth method "gcp" needs the type "gce" or a 'jwt' value`);
  if (type === "alicloud") return new CaError("missing 'identity_request_url' value");
  return new CaError(`auth method ${JSON.stringify(type)} is not supported`);
}
