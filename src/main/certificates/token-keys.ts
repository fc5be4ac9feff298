/** Public keys that verify intro tokens (`auto_config.authorization.static`). */
import { JwtError } from "../../acl/jwt/jwt.ts";
import type { Settings } from "../../config/settings.ts";
import type { Clock } from "../../lib/clock.ts";
import { withErrorPrefix } from "../../lib/errors.ts";
import { loginHttp } from "../../runtime/certificates/login-http.ts";
import { textReader } from "../../server/acl/login-http.ts";
import {
  discover,
  fetchedKeys,
  fixedKeys,
  type KeySource,
  type ReadText,
} from "../../server/jwt/key-source.ts";

export interface TokenKeys extends KeySource {
  /** The OIDC issuer; "" without discovery. */
  readonly issuer: string;
}

/** Throws `JwtError` for an invalid key. */
export function tokenKeys(settings: Settings, clock: Clock): TokenKeys {
  const configured = settings.strings("auto_config.authorization.static.jwt_validation_pub_keys");
  if (configured.length > 0) return { issuer: "", ...configuredKeys(configured) };
  const provider = settings.text("auto_config.authorization.static.oidc_discovery_url") ?? "";
  if (provider === "") {
    const url = settings.text("auto_config.authorization.static.jwks_url") ?? "";
    const read = textsFor(settings.text("auto_config.authorization.static.jwks_ca_cert"));
    return { issuer: "", ...fetchedKeys(clock, () => read(url)) };
  }
  const read = textsFor(settings.text("auto_config.authorization.static.oidc_discovery_ca_cert"));
  const keySet = async (): Promise<string> => read((await discover(provider, read)).keySetUrl);
  return { issuer: provider, ...fetchedKeys(clock, keySet) };
}

function configuredKeys(pems: readonly string[]): KeySource {
  const failure = "auto_config.authorization.static has invalid configuration";
  return withErrorPrefix(failure, { from: JwtError, to: JwtError }, () => fixedKeys(pems));
}

/** Returns an HTTP reader that trusts `ca`, or the system's CAs if it is unset. */
function textsFor(ca: string | undefined): ReadText {
  return textReader(loginHttp, ca ?? "");
}
