import { foldNamespace, namespaceNameProblem, partitionProblem } from "../domain/namespaces.ts";
import { GrpcError } from "../wire/grpc/grpc-error.ts";

/** Returns the lower-case namespace that a request names; "" for the default one. Throws `GrpcError`. */
export function requestedNamespace({
  namespace,
  partition,
}: {
  readonly namespace: string;
  readonly partition: string;
}): string {
  const folded = foldNamespace(namespace);
  const problem = partitionProblem(partition) ?? (folded === "" ? undefined : namespaceNameProblem(folded));
  if (problem !== undefined) throw new GrpcError("invalidArgument", problem);
  return folded;
}
