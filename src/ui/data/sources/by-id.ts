import { StatusError } from "../../../client/http/errors.ts";
import type { Source } from "../live.ts";

const uuidForm = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/iu;

/** Reports the object as missing if `id` is no UUID. Servers answer such a lookup with status 500, as Consul's do. */
export function byId<T>(id: string, source: Source<T>): Source<T> {
  return uuidForm.test(id) ? source : { ...source, read: () => Promise.reject(new StatusError(404, "")) };
}
