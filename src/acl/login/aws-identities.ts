/** Builds binding rule identities for AWS IAM users and roles. */
import type { Caller, EntityDetails } from "./aws-reply.ts";
import type { AwsSettings } from "./aws-settings.ts";
import { IamFields, IdentityFields, type Identity, type BindingSchema } from "./identity.ts";

export class AwsIdentities {
  readonly bindingSchema: BindingSchema;
  readonly #tags: readonly string[];
  readonly #fields = new IdentityFields(IamFields);

  constructor({
    EnableIAMEntityDetails: hasDetails,
    IAMEntityTags: tags,
  }: Pick<AwsSettings, "EnableIAMEntityDetails" | "IAMEntityTags">) {
    this.#tags = tags;
    const always = ["entity_name", "entity_id", "account_id"];
    const more = ["entity_path", ...tags.map((tag) => `entity_tags.${tag}`)];
    this.bindingSchema = this.#fields.bindingSchema(hasDetails ? [...always, ...more] : always);
  }

  /** Without `details`, only the fields from GetCallerIdentity are set. */
  of(caller: Caller, details: EntityDetails | undefined): Identity {
    const { name: entity_name, id: entity_id, account: account_id } = caller;
    const common = { entity_name, entity_id, account_id };
    if (details === undefined) {
      return this.#fields.identity({ ...common, entity_path: "", entity_tags: null }, common);
    }
    const { path: entity_path, tags } = details;
    const entity_tags = Object.fromEntries(
      this.#tags.map((tag) => [tag, Object.hasOwn(tags, tag) ? (tags[tag] ?? "") : ""]),
    );
    const tagVariables = Object.entries(entity_tags).map(([tag, value]) => [`entity_tags.${tag}`, value]);
    return this.#fields.identity(
      { ...common, entity_path, entity_tags },
      { ...common, entity_path, ...(Object.fromEntries(tagVariables) as Record<string, string>) },
    );
  }
}
