/**
 * Tokens of a managed identity: of a virtual machine, App Service, Container Apps, Azure Arc or Cloud Shell.
 *
 * Sources: Microsoft's documentation of managed identities; the azidentity package for how the variables select one.
 */
import type { RetryPolicy } from "../../../lib/http-retry.ts";
import {
  DiscoveryError,
  getJson,
  jsonOf,
  metadataHost,
  withCallOptions,
  withCallRetries,
  type CloudHost,
} from "../host.ts";
import { requestToken, parseAccessToken } from "../oauth.ts";

const imdsUrl = "http://169.254.169.254/metadata/identity/oauth2/token";
const metadataHeader = { Metadata: "true" } as const;

/** Statuses 404 and 410 announce an update of the endpoint, for up to 70 s. These retries take at least 75 s. */
const updateRetries: RetryPolicy = {
  retriesMax: 9,
  firstMs: 2_000,
  maxMs: 24_000,
  isTransient: ({ status }) => status === 404 || status === 410,
};

/** `client` selects a user-assigned identity unless "". Rejects with a `ProconsulError`. */
export async function managedIdentityToken(
  resource: string,
  client: string,
  plain: CloudHost,
): Promise<string> {
  const host = withCallRetries(metadataHost(plain), updateRetries);
  const { environment } = host;
  const urlOf = (endpoint: string, version: string, clientParam = "client_id"): string => {
    const query = new URLSearchParams({ "api-version": version, resource });
    if (client !== "") query.set(clientParam, client);
    return `${endpoint}?${query.toString()}`;
  };
  const get = async (url: string, headers: Readonly<Record<string, string>>): Promise<string> =>
    parseAccessToken(await getJson(host, url, headers));

  const [endpoint, header] = [environment("IDENTITY_ENDPOINT"), environment("IDENTITY_HEADER")];
  if (endpoint !== "" && header !== "") {
    // Service Fabric sets the thumbprint.
    return environment("IDENTITY_SERVER_THUMBPRINT") === ""
      ? get(urlOf(endpoint, "2019-08-01"), { "X-IDENTITY-HEADER": header })
      : get(urlOf(endpoint, "2019-07-01-preview"), { Secret: header });
  }
  if (endpoint !== "" && environment("IMDS_ENDPOINT") !== "") {
    return arcToken(urlOf(endpoint, "2019-08-15"), host);
  }

  const [legacyEndpoint, secret] = [environment("MSI_ENDPOINT"), environment("MSI_SECRET")];
  if (legacyEndpoint === "") return get(urlOf(imdsUrl, "2018-02-01"), metadataHeader);
  if (secret !== "") return get(urlOf(legacyEndpoint, "2017-09-01", "clientid"), { Secret: secret });
  // Cloud Shell.
  return requestToken(withCallOptions(host, { headers: metadataHeader }), legacyEndpoint, { resource });
}

/** Allows only the Arc agent's directory. Otherwise any process on its port could obtain any file. */
const arcKeyPath = /^\/var\/opt\/azcmagent\/tokens\/[^/]+\.key$/u;

/** Azure Arc first responds 401 with the path of a key file that only privileged users can read. */
async function arcToken(url: string, host: CloudHost): Promise<string> {
  const call = { method: "GET", url, headers: metadataHeader, body: "" };
  const challenge = await host.call(call);
  if (challenge.status !== 401) return parseAccessToken(jsonOf(call, challenge));
  const path = (challenge.headers["www-authenticate"] ?? "").replace(/^[^=]*=/u, "");
  if (!arcKeyPath.test(path)) {
    throw new DiscoveryError(`Azure Arc named an unexpected key file: ${JSON.stringify(path)}`);
  }
  const key = (await host.readFile(path)).trim();
  return parseAccessToken(await getJson(host, url, { ...metadataHeader, Authorization: `Basic ${key}` }));
}
