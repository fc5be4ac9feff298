/** Permission checks and error messages for forms and buttons. */
import type { Permission } from "../../../client/acl/acl.ts";
import { problemOf } from "../../../client/http/problem.ts";
import { permissionsTo } from "../../data/sources/permissions.ts";
import { useProblemText } from "../loaded.tsx";
import { useLive } from "../hooks/use-live.ts";
import { useText, useUi } from "../ui.ts";
import { messages } from "../../text/language.ts";

const text = messages({
  en: { lacks: (permission: string) => `This token lacks ${permission}.` },
  zh: { lacks: (permission: string) => `此令牌缺少 ${permission} 权限。` },
});

/** Returns the reason why the token lacks `right`; undefined if it has it or the check is pending. */
export function useDisabledReason(permission: Permission | undefined): string | undefined {
  return useDisabledReasons(permission === undefined ? [] : [permission])[0];
}

/** Checks several permissions in one request. */
export function useDisabledReasons(permissions: readonly Permission[]): readonly (string | undefined)[] {
  const words = useText(text);
  const { config } = useUi();
  // Skips the check if ACLs are disabled.
  const granted = useLive(permissionsTo(config.aclsEnabled ? permissions : [])).value.value;
  return permissions.map((permission, at) =>
    granted?.[at] === false ? words.lacks(permissionName(permission)) : undefined,
  );
}

/** Formats a permission as in ACL errors, such as `acl:write`. */
export function permissionName({ Resource, Access }: Permission): string {
  return `${Resource}:${Access}`;
}

/** Returns a formatter that shows server validation errors verbatim. */
export function useServerErrorText(): (error: unknown) => string {
  const problemText = useProblemText();
  return (error) => {
    const problem = problemOf(error);
    return problem?.kind === "refused" && problem.text !== "" ? problem.text : problemText(error);
  };
}
