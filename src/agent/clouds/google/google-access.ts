/**
 * Access tokens for Google's APIs, by Application Default Credentials: a credentials file, else the metadata server.
 *
 * Sources: Google Cloud's documentation: "How Application Default Credentials works", "Using OAuth 2.0 for Server to
 * Server Applications", "About VM metadata"; AIP-4117; the package golang.org/x/oauth2/google.
 */
import { quoteGo } from "../../../lib/go/quote.ts";
import { at, listAt, textAt, tryParseJson } from "../../../lib/text/json-path.ts";
import { subjectToken } from "./google-subject-token.ts";
import {
  requestJson,
  requestText,
  basicAuthHeader,
  DiscoveryError,
  metadataHost,
  readOptionalFile,
  withCallOptions,
  type CloudHost,
} from "../host.ts";
import { requestToken, signedToken, parseAccessToken } from "../oauth.ts";

const computeScope = "https://www.googleapis.com/auth/compute.readonly";
/** Required of a token that impersonates a service account. */
const platformScope = "https://www.googleapis.com/auth/cloud-platform";
const tokenUrl = "https://oauth2.googleapis.com/token";
const stsUrl = "https://sts.googleapis.com/v1/token";
const tokenSeconds = 3_600;

/** `named` is the path of a credentials file, or "". Rejects with a `ProconsulError`. */
export async function googleToken(named: string, host: CloudHost, scope = computeScope): Promise<string> {
  const given = named || host.environment("GOOGLE_APPLICATION_CREDENTIALS");
  const path = given || gcloudFile(host);
  const text = await (given === "" ? readOptionalFile(host, path) : host.readFile(path));
  if (text !== undefined) return tokenFor({ path, file: tryParseJson(text), scope }, host);
  return parseAccessToken(
    tryParseJson(await readGoogleMetadata(host, "instance/service-accounts/default/token")),
  );
}

/** Returns the file that `gcloud auth application-default login` writes. */
function gcloudFile({ environment }: CloudHost): string {
  const folder =
    environment("CLOUDSDK_CONFIG") || `${environment("APPDATA") || `${environment("HOME")}/.config`}/gcloud`;
  return `${folder}/application_default_credentials.json`;
}

interface TokenRequest {
  /** Used in error messages. */
  readonly path: string;
  /** Parsed credentials. */
  readonly file: unknown;
  readonly scope: string;
}

async function tokenFor(request: TokenRequest, host: CloudHost): Promise<string> {
  const { path, file } = request;
  const type = textAt(file, "type");
  const isImpersonating = textAt(file, "service_account_impersonation_url") !== "";
  const refresh_token = textAt(file, "refresh_token");

  switch (type) {
    case "service_account":
      return serviceAccountToken(request, host);

    case "authorized_user":
      return requestToken(host, textAt(file, "token_uri") || tokenUrl, {
        grant_type: "refresh_token",
        client_id: textAt(file, "client_id"),
        client_secret: textAt(file, "client_secret"),
        refresh_token,
      });

    case "external_account_authorized_user":
      return requestToken(asClient(file, host), textAt(file, "token_url"), {
        grant_type: "refresh_token",
        refresh_token,
      });

    case "external_account":
      if (!isImpersonating) return federatedToken(request, host);
      return impersonate(request, await federatedToken({ ...request, scope: platformScope }, host), host);

    case "impersonated_service_account": {
      const source = at(file, "source_credentials");
      if (!isImpersonating || source === undefined) {
        throw new DiscoveryError(
          `${path}: source_credentials or service_account_impersonation_url is missing`,
        );
      }
      return impersonate(request, await tokenFor({ path, file: source, scope: platformScope }, host), host);
    }

    default:
      throw new DiscoveryError(`${path}: credentials of the type ${quoteGo(type)} are not supported`);
  }
}

async function serviceAccountToken({ file, scope }: TokenRequest, host: CloudHost): Promise<string> {
  const url = textAt(file, "token_uri") || tokenUrl;
  const issuedAt = Math.floor(host.wallMs() / 1_000);
  const claims = {
    iss: textAt(file, "client_email"),
    scope,
    aud: url,
    iat: issuedAt,
    exp: issuedAt + tokenSeconds,
  };
  return requestToken(host, url, {
    grant_type: "urn:ietf:params:oauth:grant-type:jwt-bearer",
    assertion: await signedToken(
      textAt(file, "private_key"),
      { kid: textAt(file, "private_key_id") },
      claims,
    ),
  });
}

/** Exchanges the token of another identity provider at Google's STS (RFC 8693). */
async function federatedToken({ path, file, scope }: TokenRequest, host: CloudHost): Promise<string> {
  const userProject = textAt(file, "workforce_pool_user_project");
  return requestToken(asClient(file, host), textAt(file, "token_url") || stsUrl, {
    grant_type: "urn:ietf:params:oauth:grant-type:token-exchange",
    audience: textAt(file, "audience"),
    scope,
    requested_token_type: "urn:ietf:params:oauth:token-type:access_token",
    subject_token_type: textAt(file, "subject_token_type"),
    subject_token: await subjectToken(path, file, host),
    ...(userProject === "" || textAt(file, "client_id") !== ""
      ? {}
      : { options: JSON.stringify({ userProject }) }),
  });
}

/** Adds the OAuth client of the file, if it has one, to each call. */
function asClient(file: unknown, host: CloudHost): CloudHost {
  const [id, secret] = [textAt(file, "client_id"), textAt(file, "client_secret")];
  return id === "" || secret === "" ? host : withCallOptions(host, { headers: basicAuthHeader(id, secret) });
}

/** Calls `generateAccessToken` of the IAM Credentials API. */
async function impersonate(
  { file, scope }: TokenRequest,
  sourceToken: string,
  host: CloudHost,
): Promise<string> {
  const seconds = Number(at(file, "service_account_impersonation", "token_lifetime_seconds")) || tokenSeconds;
  const delegates = listAt(file, "delegates");
  const response = await requestJson(host, {
    method: "POST",
    url: textAt(file, "service_account_impersonation_url"),
    headers: { Authorization: `Bearer ${sourceToken}`, "Content-Type": "application/json" },
    body: JSON.stringify({
      scope: [scope],
      lifetime: `${seconds}s`,
      ...(delegates.length > 0 ? { delegates } : {}),
    }),
  });
  return parseAccessToken(response, "accessToken");
}

/** Reads a path of the metadata server. Rejects with a `ProconsulError`. */
export function readGoogleMetadata(host: CloudHost, path: string): Promise<string> {
  const name = host.environment("GCE_METADATA_HOST") || "metadata.google.internal";
  const url = `http://${name}/computeMetadata/v1/${path}`;
  return requestText(metadataHost(host), {
    method: "GET",
    url,
    headers: { "Metadata-Flavor": "Google" },
    body: "",
  });
}
