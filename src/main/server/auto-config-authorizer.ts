/** Authorizes auto-config requests (`auto_config.authorization`). Source: Consul's AutoConfig endpoint. */
import { AssertionError, compileAssertion } from "../../config/claim-assertions.ts";
import type { Config } from "../../config/config.ts";
import type { Clock } from "../../lib/clock.ts";
import { parseDuration, secondNs } from "../../lib/duration.ts";
import { DecodeError, ProconsulError } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { parseSpiffeId, SpiffeError } from "../../domain/spiffe.ts";
import { checkClaims, checkOidcClaims, selectClaims, type ClaimRules } from "../../acl/jwt/claims.ts";
import { JwtError } from "../../acl/jwt/jwt.ts";
import { claimsSignedBy } from "../../server/jwt/key-source.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import type { AutoConfigRequest, AutoConfigResponse } from "../../wire/structs/auto-config.ts";
import { readRequest } from "../../wire/x509/requests.ts";
import { configurationFor, type ConfigurationDeps } from "./auto-config-response.ts";
import { tokenKeys, type TokenKeys } from "../certificates/token-keys.ts";

export interface AutoConfigHandlerDeps extends ConfigurationDeps {
  readonly clock: Clock;
  readonly log: Log;
}

/** Handles one request. Rejects with `RpcError` or `PermissionDeniedError`. */
export type AutoConfigHandler = (request: AutoConfigRequest) => Promise<AutoConfigResponse>;

/** Throws `JwtError` if a configured public key is invalid. */
export function autoConfigHandler(deps: AutoConfigHandlerDeps): AutoConfigHandler {
  const { config, clock, log } = deps;
  const { datacenter, settings } = config;
  if (settings.bool("auto_config.authorization.enabled") !== true) {
    return () => Promise.reject(new RpcError("Auto Config is disabled"));
  }

  const keys = tokenKeys(settings, clock);
  return async (request) => {
    if (request.Datacenter !== "" && request.Datacenter !== datacenter) {
      throw new RpcError(
        `invalid datacenter ${JSON.stringify(request.Datacenter)} - agent auto configuration cannot target a remote datacenter`,
      );
    }

    try {
      await authorize(deps, keys, request);
      const response = await configurationFor(deps, request);
      log.info("issued a configuration to a client", { node: request.Node });
      return response;
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      log.warn("rejected a client's configuration request", { node: request.Node, reason: error.message });
      throw error;
    }
  };
}

/** Rejects if the token is not valid for this node. */
async function authorize(
  { config, clock }: AutoConfigHandlerDeps,
  keys: TokenKeys,
  { JWT: token, Node: node, CSR: csr }: AutoConfigRequest,
): Promise<void> {
  const { settings } = config;
  try {
    const claims = await claimsOf(config, keys, token);
    // Keys have an issuer only if they come from OIDC discovery.
    const check = keys.issuer === "" ? checkClaims : checkOidcClaims;
    check(claims, claimRules(config, keys.issuer), clock.wallMs() / 1000);

    // The node name is interpolated into assertions, so reject characters that allow injection.
    if (node === "" || /[`'"\s]/u.test(node)) {
      throw new RpcError(`Invalid request field. node = ${JSON.stringify(node)}`);
    }

    const selected = selectClaims(claims, {
      values: settings.map("auto_config.authorization.static.claim_mappings"),
      lists: settings.map("auto_config.authorization.static.list_claim_mappings"),
    });
    for (const text of settings.strings("auto_config.authorization.static.claim_assertions")) {
      if (!compileAssertion(text, node)(selected)) {
        throw new PermissionDeniedError("Failed JWT claim assertion");
      }
    }
  } catch (error) {
    if (error instanceof AssertionError) throw new RpcError(error.message, { cause: error });
    if (!(error instanceof JwtError)) throw error;
    throw new PermissionDeniedError(`Failed JWT authorization: ${error.message}`);
  }

  if (csr !== "") checkSigningRequest(csr, node);
}

async function claimsOf({ settings }: Config, keys: TokenKeys, token: string): Promise<JsonObject> {
  if (token === "") throw new JwtError("missing jwt");
  const given = settings.strings("auto_config.authorization.static.jwt_supported_algs");
  const allowed = given.length === 0 && keys.issuer !== "" ? ["RS256"] : given;
  return claimsSignedBy(keys, token, allowed);
}

function claimRules({ settings }: Config, issuer: string): ClaimRules {
  const leeway = (name: "expiration" | "not_before" | "clock_skew", fallback: number): number => {
    const text = settings.text(`auto_config.authorization.static.${name}_leeway`) ?? "";
    const seconds = (parseDuration(text) ?? 0) / secondNs;
    return seconds === 0 ? fallback : Math.max(0, seconds);
  };
  return {
    issuer: settings.text("auto_config.authorization.static.bound_issuer") || issuer,
    audiences: settings.strings("auto_config.authorization.static.bound_audiences"),
    expirationLeeway: leeway("expiration", 150),
    notBeforeLeeway: leeway("not_before", 150),
    clockSkewLeeway: leeway("clock_skew", 60),
  };
}

/** Verifies that the CSR names the authorized node. */
function checkSigningRequest(csr: string, node: string): void {
  try {
    const { uris, emailAddresses } = readRequest(csr);
    const [uri] = uris;
    if (uri === undefined || uris.length > 1) {
      throw new RpcError(`CSR SAN contains an invalid number of URIs: ${uris.length}`);
    }
    if (emailAddresses.length > 0) throw new RpcError("CSR SAN does not allow specifying email addresses");
    const id = parseSpiffeId(uri);
    if (id.kind !== "agent") throw new RpcError("SPIFFE ID is not an Agent ID");
    if (id.agent !== node) {
      throw new RpcError(
        `Spiffe ID agent name (${id.agent}) of the certificate signing request is not for the correct node (${node})`,
      );
    }
  } catch (error) {
    if (!(error instanceof DecodeError || error instanceof SpiffeError)) throw error;
    throw new RpcError(`Failed to parse CSR: ${error.message}`, { cause: error });
  }
}
