/** Finds the binding rules that give a role or a policy to logins. */
import type { AclBindingRule } from "../../../client/acl/rows.ts";

/** Tests if a rule can bind to the role or policy `name`. A variable in its `BindName` can stand for any text. */
export function mayBind(
  { BindType, BindName }: Pick<AclBindingRule, "BindType" | "BindName">,
  type: "role" | "policy",
  name: string,
): boolean {
  if (BindType !== type) return false;

  // Servers ignore the case of names.
  const wanted = name.toLowerCase();
  const [first = "", ...parts] = BindName.toLowerCase().split(/\$\{[^}]*\}/u);
  const last = parts.pop();
  if (last === undefined) return first === wanted;
  if (!wanted.startsWith(first)) return false;

  let end = first.length;
  for (const part of parts) {
    const at = wanted.indexOf(part, end);
    if (at < 0) return false;
    end = at + part.length;
  }
  return wanted.slice(end).endsWith(last);
}
