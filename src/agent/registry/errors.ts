/** Registry errors that the HTTP API maps to a status other than 500. */
import { ProconsulError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { type QualifiedId, splitQualifiedId } from "../../domain/qualified-name.ts";

/** The caller's definition cannot be registered. */
export class InvalidDefinitionError extends ProconsulError {
  readonly code = "invalid-definition";
}

/** A check refers to a service that is not registered locally. */
export class UnknownServiceError extends ProconsulError {
  readonly code = "not-registered";
  constructor(serviceId: string) {
    super(`ServiceID ${quoteGo(splitQualifiedId(serviceId).Name)} does not exist`);
  }
}

/** The service or check to change is not registered locally. */
export class NotRegisteredError extends ProconsulError {
  readonly code = "not-registered";
  constructor(kind: "service" | "check", id: QualifiedId) {
    super(
      `Unknown ${kind} ID ${quoteGo(splitQualifiedId(id).Name)}. Ensure that the ${kind} ID is passed, not the ${kind} name.`,
    );
  }
}
