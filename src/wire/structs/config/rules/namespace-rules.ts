/** Validates the namespaces of a config entry and of its references. */
import { foldNamespace, namespaceNameProblem, partitionProblem } from "../../../../domain/namespaces.ts";
import { type ConfigEntry, nameOfEntry } from "../entry.ts";
import { isNamespacedKind, referencesOf } from "../references.ts";
import type { Problems } from "./problems.ts";

export function* namespaceProblems(entry: ConfigEntry): Problems {
  const { Kind } = entry;
  if (!isNamespacedKind(Kind) && foldNamespace(entry.Namespace) !== "") {
    yield `${Kind} configures the whole cluster, so it must be in the default namespace`;
  }
  // The other kinds refuse a partition with Consul's own messages.
  if (Kind === "service-router" || Kind === "service-splitter") {
    yield* referencesOf(entry).flatMap(({ Partition }) => (Partition && partitionProblem(Partition)) || []);
  }
  for (const { Name, Namespace } of [
    { Name: nameOfEntry(entry), Namespace: entry.Namespace },
    ...referencesOf(entry),
  ]) {
    if (foldNamespace(Namespace) === "") continue;

    if (Namespace !== "*") {
      const problem = namespaceNameProblem(Namespace.toLowerCase());
      if (problem !== undefined) yield problem;
    } else if (Kind !== "service-intentions" && Kind !== "exported-services") {
      yield `Wildcard namespace is not supported for ${Kind}`;
    } else if (Name !== "*") yield "Name: exact value cannot follow wildcard namespace";
  }
}
