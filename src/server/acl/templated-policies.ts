/** Validates and normalizes the templated policies of tokens and roles. */
import * as codes from "../../domain/errors/codes.ts";
import { nameVariable, policyTemplates, templateUseProblem } from "../../acl/rules/templates.ts";
import { uniteDatacenters, type GrantHolder } from "../../acl/synthetic-policies.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { AclTemplatedPolicy } from "../../wire/structs/acl.ts";

/** Each is rendered and parsed whenever its token is resolved. */
const countMax = 1024;

const keyOf = (one: AclTemplatedPolicy): string => JSON.stringify([one.TemplateName, nameVariable(one)]);

/**
 * Sets the template IDs and merges duplicates with their datacenters. Entries that the `stored` row already has are not
 * validated again, since Consul may have written them. Throws `RpcError`.
 */
export function normalizeTemplatedPolicies(
  { TemplatedPolicies: given }: GrantHolder,
  stored: GrantHolder | undefined,
): readonly AclTemplatedPolicy[] | null {
  const storedKeys = new Set(
    (stored?.TemplatedPolicies ?? []).flatMap((one) => (one === null ? [] : keyOf(one))),
  );

  const found = new Map<string, AclTemplatedPolicy>();
  for (const entry of given ?? []) {
    const one = entry ?? AclTemplatedPolicy.zero;
    const key = keyOf(one);
    const problem = storedKeys.has(key) ? undefined : templateUseProblem(one);
    if (problem !== undefined) throw new RpcError(`${codes.invalidTemplatedPolicy.text}: ${problem}`);

    found.set(key, {
      TemplateID: policyTemplates.get(one.TemplateName)?.id ?? one.TemplateID,
      TemplateName: one.TemplateName,
      TemplateVariables: nameVariable(one) === "" ? null : one.TemplateVariables,
      Datacenters: uniteDatacenters((found.get(key) ?? one).Datacenters, one.Datacenters),
    });
    if (found.size > Math.max(countMax, storedKeys.size)) {
      throw new RpcError(
        `${codes.invalidTemplatedPolicy.text}: a token or role can have at most ${countMax}`,
      );
    }
  }

  return found.size === 0 ? null : [...found.values()];
}
