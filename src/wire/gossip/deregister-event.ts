/** Payload and node filter of the user event that makes an agent deregister a service or check. */
import { namespaceNameProblem, namespaceText } from "../../domain/namespaces.ts";
import { DecodeError } from "../../lib/errors.ts";

/** The service (with its checks) or else the check to deregister. */
export interface Removal {
  readonly ServiceID: string;
  readonly CheckID: string;
  readonly Namespace?: string;
  /** Time of the request in Unix milliseconds. Older agents omit and ignore it. */
  readonly RequestedAt?: number;
}

/** Nests a removal in a namespace, so that an older agent finds no ID, and keeps its service of the same ID. */
export function encodeRemoval({ ServiceID, CheckID, Namespace, RequestedAt }: Removal): Uint8Array {
  const fields = { ServiceID, CheckID, RequestedAt };
  const payload = Namespace ? { Scoped: { ...fields, Namespace } } : fields;
  return new TextEncoder().encode(JSON.stringify(payload));
}

/** Throws `DecodeError`. */
export function decodeRemoval(payload: Uint8Array | null): Removal {
  let given: unknown;
  try {
    given = JSON.parse(new TextDecoder().decode(payload ?? new Uint8Array()));
  } catch (error) {
    throw new DecodeError("invalid JSON", { cause: error });
  }
  if (typeof given !== "object" || given === null) throw new DecodeError("not an object");

  const { Scoped: scoped, ...plain } = given as Record<string, unknown>;
  // Older agents would act on fields that were not authorized.
  if (scoped !== undefined && Object.keys(plain).length > 0) throw new DecodeError("two removals");

  const {
    ServiceID = "",
    CheckID = "",
    Namespace = "",
    RequestedAt,
  } = (scoped ?? { ...plain, Namespace: "" }) as Record<string, unknown>;
  if (typeof ServiceID !== "string" || typeof CheckID !== "string") {
    throw new DecodeError("IDs must be strings");
  }
  if (typeof Namespace !== "string" || namespaceNameProblem(namespaceText(Namespace)) !== undefined) {
    throw new DecodeError("invalid namespace");
  }

  return {
    ServiceID: ServiceID.toWellFormed(),
    CheckID: CheckID.toWellFormed(),
    ...(Namespace !== "" && { Namespace }),
    ...(typeof RequestedAt === "number" && { RequestedAt }),
  };
}

/** Returns the regular expression that matches exactly this node name. */
export function filterOfNode(node: string): string {
  return `^${node.replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`)}$`;
}

/** Inverts `filterOfNode`; `undefined` for a filter that may match several nodes. */
export function nodeOfFilter(filter: string): string | undefined {
  const node = filter.slice(1, -1).replaceAll(/\\(.)/g, "$1");
  return filterOfNode(node) === filter ? node : undefined;
}
