/** Names of namespaces. Inside the program the default namespace is "", and every other name is in lower case. */
import * as codes from "./errors/codes.ts";

export const defaultNamespace = "default";
export const defaultNamespaceDescription = "Builtin Default Namespace";
/** Selects all namespaces in a read. */
export const anyNamespace = "*";

const nameForm = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/u;

/** Converts a name as users write it. */
export function foldNamespace(given: string | undefined): string {
  const name = given?.toLowerCase() ?? "";
  return name === defaultNamespace ? "" : name;
}

/** Returns a row's folded namespace. */
export function namespaceOf(row: { readonly Namespace?: string | undefined }): string {
  return foldNamespace(row.Namespace);
}

/** Returns the name that users see. */
export function namespaceText(namespace: string | undefined): string {
  return namespace || defaultNamespace;
}

/** Requires a lower-case DNS label. */
export function namespaceNameProblem(name: string): string | undefined {
  if (nameForm.test(name)) return undefined;
  return `${codes.invalidNamespace.text}: the name ${JSON.stringify(name.slice(0, 80))} must have 1 to 63 letters, digits and inner hyphens`;
}

/** Accepts only the default partition. */
export function partitionProblem(given: string): string | undefined {
  if (foldNamespace(given) === "") return undefined;
  return `Invalid partition ${JSON.stringify(given.slice(0, 80))}: admin partitions are not supported, so only "default" exists`;
}

/** Returns the row with its `Namespace`, which is absent in the default namespace. */
export function withNamespace<Row extends { readonly Namespace?: string }>(row: Row, namespace: string): Row {
  if (namespace !== "") return row.Namespace === namespace ? row : { ...row, Namespace: namespace };
  if (row.Namespace === undefined) return row;
  const { Namespace: _, ...rest } = row;
  return rest as Row;
}
