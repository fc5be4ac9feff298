/**
 * Tokens for Azure's APIs: by client secret, client certificate, workload identity or managed identity.
 *
 * Sources: Microsoft's documentation of the client credentials flow; the variables are those of Azure's SDKs.
 */
import { managedIdentityToken } from "./azure-managed-identity.ts";
import { DiscoveryError, type CloudHost, type Setting } from "../host.ts";
import { requestToken } from "../oauth.ts";

/** Origins have no trailing slash. */
export interface AzureCloud {
  readonly loginUrl: string;
  readonly managementUrl: string;
  /** DNS suffix of storage accounts. */
  readonly storageSuffix: string;
}

/** The issuer of a token, and the origin of the API that it is for. */
export interface AzureAudience {
  readonly loginUrl: string;
  readonly resource: string;
}

const publicCloud: AzureCloud = {
  loginUrl: "https://login.microsoftonline.com",
  managementUrl: "https://management.azure.com",
  storageSuffix: "core.windows.net",
};

/** Keyed by `AZURE_ENVIRONMENT` in lower case, without the prefix "azure" and the suffix "cloud". */
const clouds: ReadonlyMap<string, AzureCloud> = new Map([
  ["", publicCloud],
  ["public", publicCloud],
  [
    "china",
    {
      loginUrl: "https://login.chinacloudapi.cn",
      managementUrl: "https://management.chinacloudapi.cn",
      storageSuffix: "core.chinacloudapi.cn",
    },
  ],
  [
    "usgovernment",
    {
      loginUrl: "https://login.microsoftonline.us",
      managementUrl: "https://management.usgovcloudapi.net",
      storageSuffix: "core.usgovcloudapi.net",
    },
  ],
  [
    "german",
    {
      loginUrl: "https://login.microsoftonline.de",
      managementUrl: "https://management.microsoftazure.de",
      storageSuffix: "core.cloudapi.de",
    },
  ],
]);

/** Returns the cloud that the environment selects. Throws `DiscoveryError`. */
export function azureCloud({ environment }: CloudHost): AzureCloud {
  const name = environment("AZURE_ENVIRONMENT");
  const cloud = clouds.get(name.toLowerCase().replaceAll(/^azure|cloud$/gu, ""));
  if (cloud === undefined) {
    throw new DiscoveryError(`AZURE_ENVIRONMENT: there is no cloud ${JSON.stringify(name)}`);
  }
  return { ...cloud, loginUrl: environment("AZURE_AUTHORITY_HOST").replace(/\/+$/u, "") || cloud.loginUrl };
}

/** Rejects with a `ProconsulError`. */
export async function azureToken(
  setting: Setting,
  { loginUrl, resource }: AzureAudience,
  host: CloudHost,
): Promise<string> {
  const variable = (...names: readonly string[]): string =>
    names.map((name) => host.environment(name)).find((value) => value !== "") ?? "";
  const tenant = setting("tenant_id") || variable("ARM_TENANT_ID", "AZURE_TENANT_ID");
  const client = setting("client_id") || variable("ARM_CLIENT_ID", "AZURE_CLIENT_ID");
  const secret = setting("secret_access_key") || variable("ARM_CLIENT_SECRET", "AZURE_CLIENT_SECRET");
  const path = variable(
    "AZURE_CLIENT_CERTIFICATE_PATH",
    "AZURE_CERTIFICATE_PATH",
    "ARM_CLIENT_CERTIFICATE_PATH",
  );
  const tokenFile = variable("AZURE_FEDERATED_TOKEN_FILE");

  if (tenant === "" || client === "" || secret + path + tokenFile === "") {
    return managedIdentityToken(`${resource}/`, client, host);
  }

  const url = `${loginUrl}/${encodeURIComponent(tenant)}/oauth2/v2.0/token`;
  const form = {
    grant_type: "client_credentials",
    client_id: client,
    scope: `${resource}/.default`,
  };
  if (secret !== "") return requestToken(host, url, { ...form, client_secret: secret });

  const assertion = async (): Promise<string> => {
    if (path === "") return (await host.readFile(tokenFile)).trim();
    const password = variable(
      "AZURE_CLIENT_CERTIFICATE_PASSWORD",
      "AZURE_CERTIFICATE_PASSWORD",
      "ARM_CLIENT_CERTIFICATE_PASSWORD",
    );
    const { certificateAssertion } = await import("./azure-certificate.ts");
    return certificateAssertion({ path, password }, { client, audience: url }, host);
  };
  return requestToken(host, url, {
    ...form,
    client_assertion_type: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
    client_assertion: await assertion(),
  });
}
