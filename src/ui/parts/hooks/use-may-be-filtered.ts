import { useUi } from "../ui.ts";

/** Reports if ACLs may have hidden rows. The servers tell that only to callers with a token. */
export function useMayBeFiltered(isFiltered: boolean): boolean {
  const { access, config } = useUi();
  return isFiltered || (config.aclsEnabled && access.token.value === "");
}
