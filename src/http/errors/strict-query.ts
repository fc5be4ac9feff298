/** Validates the query of a write that would change more than intended if it ignored a parameter. */
import { parseDuration } from "../../lib/duration.ts";
import { commonNames, type Parameters } from "../../wire/api/operation.ts";
import { HttpError, type QueryParams } from "../types.ts";

/** Throws `HttpError` 400 for an unknown parameter, and for a narrowing one that would have no effect. */
export function checkStrictQuery(query: QueryParams, declared: Parameters): void {
  for (const name of query.names()) {
    if (commonNames.has(name)) continue;
    const parameter = Object.hasOwn(declared, name) ? declared[name] : undefined;
    if (parameter === undefined) {
      throw new HttpError(
        400,
        `Unknown query parameter: this route takes ${Object.keys(declared).join(", ")}`,
      );
    }
    if (parameter.isNarrowing !== true) continue;
    if (query.all(name).length > 1) throw new HttpError(400, `?${name} must not be repeated`);
    if (query.get(name) === "") throw new HttpError(400, `?${name} must not be empty`);
    if (parameter.kind === "duration" && parseDuration(query.get(name)) === 0) {
      throw new HttpError(400, `?${name} must be positive`);
    }
  }
}
