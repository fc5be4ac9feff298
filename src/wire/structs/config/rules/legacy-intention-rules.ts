/** Validates intentions of the legacy API, which has no L7 permissions. Source: Consul's structs/intention.go. */
import type { Intention } from "../../intention.ts";
import { asMultiError, descriptionLengthMax, metaProblems, type Problems } from "./problems.ts";

const any = "*";

/** Yields all errors as one multierror. */
export function legacyProblems(intention: Intention): Problems {
  return asMultiError(problemsOf(intention));
}

function* problemsOf(intention: Intention): Problems {
  const fields = ["SourceNS", "SourceName", "DestinationNS", "DestinationName"] as const;
  for (const field of fields) if (intention[field] === "") yield `${field} must be set`;
  for (const field of fields) {
    if (intention[field] !== any && intention[field].includes(any)) {
      yield `${field}: wildcard character '*' cannot be used with partial values`;
    }
  }
  if (Buffer.byteLength(intention.Description) > descriptionLengthMax) {
    yield `Description exceeds maximum length ${descriptionLengthMax}`;
  }
  yield* metaProblems(intention.Meta);
  if (intention.Action !== "allow" && intention.Action !== "deny") {
    yield "Action must be set to 'allow' or 'deny'";
  }
  if ((intention.Permissions ?? []).length > 0) {
    yield "Permissions must not be set when using the legacy APIs";
  }
  if (intention.SourceType !== "consul") yield "SourceType must be set to 'consul'";
}
