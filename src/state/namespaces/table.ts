/** The table of namespaces. The default one has a row only once it has been updated. */
import { errorText } from "../../domain/errors/code.ts";
import * as codes from "../../domain/errors/codes.ts";
import {
  defaultNamespace,
  defaultNamespaceDescription,
  namespaceText,
  foldNamespace,
} from "../../domain/namespaces.ts";
import { namespaceRecordType } from "../../wire/namespaces/envelope.ts";
import { Namespace } from "../../wire/namespaces/structs.ts";
import type { Scope } from "../store/scope.ts";
import { namespacesIndex } from "../store/shared-rows.ts";
import { Table } from "../store/table.ts";

export const namespaces = new Table<Namespace, "deleted">({
  name: namespacesIndex.name,
  level: namespacesIndex.level,
  key: ({ Name }) => Name,
  groups: { deleted: ({ DeletedAt }) => (DeletedAt === 0 ? undefined : "") },
  record: { type: namespaceRecordType, codec: Namespace, indexOf: ({ ModifyIndex }) => ModifyIndex },
});

const builtIn = Namespace.make({
  Name: defaultNamespace,
  Description: defaultNamespaceDescription,
  CreateIndex: 1,
  ModifyIndex: 1,
});

/** Tests if a definition is that of the unchanged default namespace, which needs no row. */
export function isBuiltIn({ Name, Description, ACLs, Meta }: Namespace): boolean {
  return Name === builtIn.Name && Description === builtIn.Description && ACLs === null && Meta === null;
}

/** Also returns a namespace that is being deleted. */
export function getNamespace(scope: Scope, namespace: string): Namespace | undefined {
  const name = namespaceText(namespace);
  return namespaces.get(scope, name) ?? (name === defaultNamespace ? builtIn : undefined);
}

/** Lists all namespaces by name. */
export function listNamespaces(scope: Scope): readonly Namespace[] {
  const rows = namespaces.all(scope);
  return namespaces.has(scope, defaultNamespace)
    ? rows
    : [builtIn, ...rows].sort((a, b) => (a.Name < b.Name ? -1 : 1));
}

/** Returns the scopes of all namespaces by name, including the default one. */
export function namespaceScopes(scope: Scope): readonly Scope[] {
  return listNamespaces(scope).map(({ Name }) => scope.in(foldNamespace(Name)));
}

/** Explains why a namespace accepts no writes. */
export function namespaceProblem(scope: Scope, namespace: string): string | undefined {
  const row = getNamespace(scope, namespace);
  if (row === undefined) return errorText(codes.missingNamespace, namespace);
  return row.DeletedAt === 0 ? undefined : errorText(codes.deletedNamespace, namespace);
}

/** Prefix of the system metadata that belongs to the scope's namespace, and is removed with it. */
export function metadataPrefix({ namespace, isDefault, isHidden }: Scope): string {
  return isDefault ? "" : `namespace/${isHidden ? "" : namespace}/`;
}

const deletedNamesBytesMin = 1024 * 1024;

/** Returns the memory that a namespace's tombstones may take, and separately its lock delays. */
export function deletedNamesBytesMax(scope: Scope): number {
  const quota = namespaces.get(scope, scope.namespace)?.Quota;
  return quota ? Math.max(quota.Bytes, deletedNamesBytesMin) : Infinity;
}
