/** Helpers shared by the agent routes. */
import { ProconsulError } from "../../lib/errors.ts";
import { parseGoBool } from "../../lib/go/bool.ts";
import { plainResponse } from "../respond.ts";
import { HttpError, type HttpResponse, type RoutedRequest } from "../types.ts";

/** 200 without a body. */
export function done(): HttpResponse {
  return plainResponse(200, "");
}

/** Parses the required `?enable` parameter. Throws `HttpError` 400. */
export function enableParam(request: RoutedRequest): boolean {
  if (!request.query.has("enable")) throw new HttpError(400, "Missing value for enable");
  const text = request.query.get("enable");
  const isEnabled = parseGoBool(text);
  if (isEnabled !== undefined) return isEnabled;
  throw new HttpError(400, `Invalid value for enable: ${JSON.stringify(text)}`);
}

/** Reports whether the client asked for plain text instead of JSON. */
export function wantsText(request: RoutedRequest): boolean {
  if ((request.header("accept") ?? "").startsWith("text/plain")) return true;
  return request.query.get("format") === "text";
}

/** Rethrows a registrar error as `HttpError`: 400 for an invalid definition, 404 for an unknown service or check. */
export function throwRegistrarError(error: unknown): never {
  if (!(error instanceof ProconsulError)) throw error;
  if (error.code === "invalid-definition") throw new HttpError(400, error.message);
  if (error.code === "not-registered") throw new HttpError(404, error.message);
  throw error;
}

/** Responds with 200 once the registrar has acknowledged the change. */
export function doneAfter(change: Promise<void>): Promise<HttpResponse> {
  return change.then(done, throwRegistrarError);
}
