/** Classification of a failed request, for display and retry decisions. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode, isBareCode } from "../../domain/errors/match.ts";
import { DecodeError, ProconsulError } from "../../lib/errors.ts";
import { ClientUseError, StatusError, TransportError, UnsupportedError } from "./errors.ts";
import { isTransientResponse } from "../../domain/errors/transience.ts";

export type Problem =
  /** No response from the agent. */
  | { readonly kind: "silent" }
  /** The servers have no leader: writes fail, and so do reads that are not stale. */
  | { readonly kind: "leaderless" }
  /** The token is denied or unknown. `text` is the agent's message and may name the missing permission. */
  | { readonly kind: "denied"; readonly text: string }
  /** This agent lacks the API. */
  | { readonly kind: "absent"; readonly text: string }
  /** The resource does not exist. */
  | { readonly kind: "missing" }
  | { readonly kind: "refused"; readonly status: number; readonly text: string };

/** Classifies a failed request. Returns `undefined` for other errors, which are bugs. */
export function problemOf(error: unknown): Problem | undefined {
  if (error instanceof TransportError) return { kind: "silent" };
  // Something other than an agent responded, such as a proxy's own page.
  if (error instanceof DecodeError) return { kind: "refused", status: 200, text: error.message };
  if (error instanceof UnsupportedError) return { kind: "absent", text: error.message };
  if (error instanceof ClientUseError) return { kind: "refused", status: 400, text: error.message };
  if (!(error instanceof StatusError)) return undefined;
  const { status, body: text } = error;
  if (hasCode(text, codes.noLeader)) return { kind: "leaderless" };
  if (status === 501 || hasCode(text, codes.aclDisabled, codes.featureOff)) return { kind: "absent", text };
  // A missing token is reported with 403, unlike other resources.
  if (hasCode(text, codes.aclObjectMissing)) return { kind: "missing" };
  if (status === 401 || status === 403) {
    // Some denials name no permission; append the request as a hint.
    const isBare = isBareCode(text, codes.permissionDenied) && error.request !== undefined;
    return { kind: "denied", text: isBare ? `${text} (${error.request})` : text };
  }
  // A missing resource has an empty body or a different message than an unknown path.
  if (status === 404) {
    return hasCode(text, codes.unknownPath) ? { kind: "absent", text } : { kind: "missing" };
  }
  return { kind: "refused", status, text };
}

/** Reports whether a problem is transient, so that a retry may succeed. */
export function isTransient(problem: Problem): boolean {
  if (problem.kind === "refused") return isTransientResponse(problem.status, problem.text);
  return problem.kind === "silent" || problem.kind === "leaderless";
}

/** Like `isTransient`, for the error of a request or one that wraps it. */
export function isTransientError(error: unknown): error is ProconsulError {
  if (!(error instanceof ProconsulError)) return false;
  const problem = problemOf(error);
  return problem === undefined ? isTransientError(error.cause) : isTransient(problem);
}
