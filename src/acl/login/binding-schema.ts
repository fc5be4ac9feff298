/** Derives the fields and variables of an auth method's binding rules, without the method's keys and secrets. */
import type { AclAuthMethod } from "../../wire/structs/acl.ts";
import { AwsIdentities } from "./aws-identities.ts";
import { readConfig, type ConfigFields, type ConfigValues } from "./config-fields.ts";
import type { BindingSchema } from "./identity.ts";
import { ClaimIdentities } from "./jwt-settings.ts";
import { ServiceAccountIdentities } from "./kubernetes.ts";

/** Returns `undefined` for an unknown type. Throws `LoginError` for an invalid `Config`. */
export function bindingSchemaOf({ Type, Config }: AclAuthMethod): BindingSchema | undefined {
  const read = <const F extends ConfigFields>(fields: F): ConfigValues<F> => {
    const names = Object.keys(fields).map((name) => name.toLowerCase());
    const given = Object.entries(Config ?? {}).filter(([name]) => names.includes(name.toLowerCase()));
    return readConfig(Object.fromEntries(given), fields);
  };

  if (Type === "kubernetes") return new ServiceAccountIdentities().bindingSchema;
  if (Type === "jwt" || Type === "oidc") {
    return new ClaimIdentities(read({ ClaimMappings: "map" })).bindingSchema;
  }
  if (Type !== "aws-iam") return undefined;
  return new AwsIdentities(read({ EnableIAMEntityDetails: "flag", IAMEntityTags: "texts" })).bindingSchema;
}
