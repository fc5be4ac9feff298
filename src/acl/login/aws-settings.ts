/**
 * Configuration and trusted principals of `aws-iam` auth methods. Source, error messages included: Consul's
 * consul-awsauth library.
 */
import { quoteGo } from "../../lib/go/quote.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { readConfig, type ConfigFields, type ConfigValues } from "./config-fields.ts";
import { LoginError } from "./method-error.ts";

const fields = {
  BoundIAMPrincipalARNs: "texts",
  EnableIAMEntityDetails: "flag",
  IAMEntityTags: "texts",
  ServerIDHeaderValue: "text",
  MaxRetries: "integer",
  IAMEndpoint: "text",
  STSEndpoint: "text",
  AllowedSTSHeaderValues: "texts",
} as const satisfies ConfigFields;

export type AwsSettings = ConfigValues<typeof fields>;

/** Parses and validates a `Config`. Throws `LoginError`. */
export function awsSettings(config: JsonObject | null): AwsSettings {
  const settings = readConfig(config, fields);
  const { BoundIAMPrincipalARNs: principals, EnableIAMEntityDetails: hasDetails } = settings;
  if (principals.length === 0) {
    throw new LoginError("BoundIAMPrincipalARNs is required and must have at least 1 entry");
  }
  for (const arn of principals) checkPrincipal(arn, hasDetails);
  if (settings.IAMEntityTags.length > 0 && !hasDetails) {
    throw new LoginError("Must set EnableIAMEntityDetails=true to use IAMUserTags");
  }
  for (const name of ["STSEndpoint", "IAMEndpoint"] as const) {
    if (settings[name] !== "" && !isAddress(settings[name])) {
      throw new LoginError(`${name} is invalid: url is invalid: ${quoteGo(settings[name])}`);
    }
  }
  return settings;
}

function checkPrincipal(arn: string, hasDetails: boolean): void {
  const stars = arn.split("*").length - 1;
  if (stars > 0 && !hasDetails) {
    throw new LoginError("Must set EnableIAMEntityDetails=true to use wildcards in BoundIAMPrincipalARNs");
  }
  if (stars > 1 || (stars === 1 && !arn.endsWith("*"))) {
    throw new LoginError("Only one wildcard is allowed at the end of the bound IAM principal ARN");
  }
  const [arnWord, , service, , , resource] = arn.split(":");
  if (arnWord !== "arn" || resource === undefined || (service !== "iam" && service !== "sts")) {
    throw new LoginError(`Invalid principal ARN: ${quoteGo(arn)}`);
  }
}

function isAddress(text: string): boolean {
  return /^https?:\/\/[^/]/u.test(text) && URL.canParse(text);
}

/** Throws `LoginError` unless the ARN matches a bound principal. */
export function checkTrusted(arn: string, settings: AwsSettings): void {
  const { BoundIAMPrincipalARNs: principals, EnableIAMEntityDetails: hasDetails } = settings;
  const isTrusted = principals.some(
    (one) => one === arn || (hasDetails && one.endsWith("*") && arn.startsWith(one.slice(0, -1))),
  );
  if (!isTrusted) throw new LoginError(`IAM principal ${arn} is not trusted`);
}
