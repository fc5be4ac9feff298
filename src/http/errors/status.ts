/** Turns errors into HTTP statuses. */
import type { StatusCode } from "../../domain/errors/code.ts";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode, originalText, leadingCode } from "../../domain/errors/match.ts";
import { BodyTooLargeError, DecodeError, messageOf, ProconsulError } from "../../lib/errors.ts";
import type { RpcBinding } from "../../wire/api/rpc-binding.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import { HttpError } from "../types.ts";

type ResponseParts = readonly [status: number, text: string, headers?: Readonly<Record<string, string>>];

const unsupportedText =
  "This route requires servers that run a current Proconsul: the one that was queried does not";

/** These have their status on every route. The rate comes before the quota, whose text it extends. */
const namespaceCodes = [
  codes.namespaceRateExceeded,
  codes.quotaExceeded,
  codes.invalidNamespace,
  codes.wildcardRefused,
  codes.namespaceRefused,
];
const generalCodes = [
  codes.rateExceeded,
  codes.tryOtherServer,
  codes.unstorable,
  codes.sizeExceeded,
  codes.invalidTemplatedPolicy,
  codes.tryLater,
  codes.mirroredKey,
];

/** Gives the error of an RPC the status of its code, if the operation declares that code. */
export function httpErrorOf(
  {
    errors = [],
    notFound,
    unsupported = unsupportedText,
  }: Pick<RpcBinding, "errors" | "notFound" | "unsupported">,
  error: unknown,
): unknown {
  if (notFound !== undefined && hasCode(error, notFound.code)) {
    return new HttpError(
      404,
      notFound.message ?? messageOf(error),
      error instanceof HttpError ? error.headers : {},
    );
  }
  const declared = leadingCode(error, errors);
  if (declared !== undefined) return new HttpError(declared.status, originalText(error));
  const unknown = leadingCode(error, [codes.unknownMethod, codes.unknownRpcService]);
  return unknown === undefined ? error : new HttpError(unknown.status, unsupported);
}

/** Gives an error the status of the first of `expected` that it has. Keeps the prefixes of its hops, as Consul does. */
export function withStatus(error: unknown, expected: readonly StatusCode[]): unknown {
  const code = expected.find((one) => hasCode(error, one));
  return code === undefined ? error : new HttpError(code.status, messageOf(error));
}

/** Returns the response to an error that a handler has thrown. */
export function errorResponseParts(error: unknown): ResponseParts {
  const text = messageOf(error);
  const isRelayed = error instanceof HttpError ? error.status === 500 : error instanceof RpcError;
  const refusal = isRelayed ? namespaceRefusal(error) : undefined;
  if (refusal !== undefined) return refusal;
  if (error instanceof HttpError) {
    return [isRelayed ? generalStatus(error) : error.status, text, error.headers];
  }
  if (error instanceof BodyTooLargeError) return [413, text];
  if (error instanceof PermissionDeniedError) return [codes.permissionDenied.status, text];
  if (error instanceof DecodeError) return [400, `Request decode failed: ${text}`];
  return [error instanceof ProconsulError ? generalStatus(error) : 500, text];
}

function generalStatus(error: unknown): number {
  return generalCodes.find((code) => hasCode(error, code))?.status ?? 500;
}

function namespaceRefusal(error: unknown): ResponseParts | undefined {
  const unknown = leadingCode(error, [codes.unknownNamespacedMethod]);
  if (unknown !== undefined) return [unknown.status, `A namespace ${codes.olderServer.text}`];
  const code =
    leadingCode(error, namespaceCodes) ??
    [codes.missingNamespace, codes.deletedNamespace].find((one) => hasCode(error, one));
  return code && [code.status, originalText(error)];
}
