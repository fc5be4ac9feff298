/**
 * Removes empty and "." segments, as Vault's Go client does. Vault answers 400 to a doubled slash, and to a write whose
 * path ends in a slash. Policies match the path without that slash, too.
 */
export function canonicalPath(path: string): string {
  return path
    .split("/")
    .filter((segment) => segment !== "" && segment !== ".")
    .join("/");
}

type Mount = Readonly<Record<"namespace" | "path", string>>;

/** Tests if two settings may name one mount. A namespace is a prefix of the path, and a token can imply one. */
export function mayBeSameMount(one: Mount, other: Mount): boolean {
  const fullPath = ({ namespace, path }: Mount): string => canonicalPath(`${namespace}/${path}`);
  return one.path === other.path || fullPath(one) === fullPath(other);
}
