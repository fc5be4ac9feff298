/**
 * Validates `auto_config`.
 *
 * Source of the rules, the messages and their precedence: Consul's agent/config/builder.go.
 */
import { firstViolation, type Rule } from "../../lib/rules.ts";
import { AssertionError, compileAssertion } from "../claim-assertions.ts";
import type { Config } from "../config.ts";
import type { KeyPath } from "../keys/keys.ts";
import type { BuildContext } from "../readers.ts";

interface Subject {
  readonly settings: BuildContext["settings"];
  readonly config: Config;
}

/** A boolean setting, with the rules that apply if it is true. */
interface Feature {
  readonly enabledBy: KeyPath<"bool">;
  readonly rules: readonly Rule<Subject>[];
}

const introTokenKeys = ["auto_config.intro_token", "auto_config.intro_token_file"] as const;
const verifier = "auto_config.authorization.static";

const features: readonly Feature[] = [
  {
    enabledBy: "auto_config.authorization.enabled",
    rules: [
      ({ config }) =>
        !config.server && "auto_config.authorization.enabled cannot be set to true for client agents",
      ({ config: { tls } }) =>
        (tls.internalRpc.certFile ?? tls.internalRpc.caKeyFile) === undefined &&
        "auto_config.authorization.enabled cannot be set without providing a TLS certificate for the server",
      ({ settings }) => {
        const urls = [`${verifier}.jwks_url`, `${verifier}.oidc_discovery_url`] as const;
        const hasKeys = settings.strings(`${verifier}.jwt_validation_pub_keys`).length > 0;
        return (
          urls.filter((path) => isGiven(settings, path)).length !== (hasKeys ? 0 : 1) &&
          `${verifier} has invalid configuration: exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for type "jwt"`
        );
      },
      ({ settings }) => {
        for (const text of settings.strings(`${verifier}.claim_assertions`)) {
          const problem = assertionProblem(text);
          if (problem !== undefined) return problem;
        }
        return undefined;
      },
    ],
  },
  {
    enabledBy: "auto_config.enabled",
    rules: [
      ({ settings }) =>
        settings.bool("auto_encrypt.tls") === true &&
        "both auto_encrypt.tls and auto_config.enabled cannot be set to true.",
      ({ config }) =>
        !config.tls.internalRpc.verifyOutgoing &&
        "auto_config.enabled cannot be set without configuring TLS for server communications",
      ({ config }) => config.server && "auto_config.enabled cannot be set to true for server agents.",
      ({ settings }) =>
        !introTokenKeys.some((path) => isGiven(settings, path)) &&
        "One of auto_config.intro_token, auto_config.intro_token_file or CONSUL_INTRO_TOKEN is required with auto_config.enabled",
      ({ settings }) =>
        settings.strings("auto_config.server_addresses").length === 0 &&
        "auto_config.enabled is set without providing a list of addresses",
    ],
  },
];

/** Records the first error in the client or server side of `auto_config`. */
export function checkAutoConfig(context: BuildContext, config: Config): void {
  const { settings, problems } = context;
  const active = features.flatMap(({ enabledBy, rules }) => (settings.bool(enabledBy) === true ? rules : []));
  const problem = firstViolation(active, { settings, config });
  if (problem !== undefined) problems.stop(problem);
  else if (introTokenKeys.every((path) => isGiven(settings, path))) {
    problems.warn(
      "Both an intro token and intro token file are set, so auto_config.intro_token_file is ignored",
    );
  }
}

function isGiven(settings: BuildContext["settings"], path: KeyPath<"string">): boolean {
  return (settings.text(path) ?? "") !== "";
}

function assertionProblem(text: string): string | undefined {
  try {
    compileAssertion(text, "fake");
    return undefined;
  } catch (error) {
    if (!(error instanceof AssertionError)) throw error;
    return `${verifier}.claim_assertion ${JSON.stringify(text)} is invalid: ${error.message}`;
  }
}
