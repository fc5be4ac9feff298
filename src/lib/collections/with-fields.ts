/**
 * Equals `{ ...object, ...fields }`. For hot paths of the client library: on Node 20, a literal that begins with a
 * spread and then adds a field gets a new hidden class each time, which also slows every function that reads it.
 */
export function withFields<Base extends object, Fields extends object>(
  object: Base,
  fields: Fields,
): Base & Fields {
  return Object.assign({}, object, fields);
}
