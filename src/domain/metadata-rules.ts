/**
 * Limits of node and service metadata, shared by configuration files, agents and the state machine.
 * Source: Consul 1.16's ValidateServiceMetadata and ValidateNodeMetadata; clients match on the texts.
 */
const pairsMax = 64;
const keyBytesMax = 128;
export const metaValueBytesMax = 512;
const reservedPrefix = "consul-";
const keyFormat = /^[a-zA-Z0-9_-]+$/;
/** The only reserved key that a mesh gateway may set. */
const gatewayKey = "consul-wan-federation";
const utf8 = new TextEncoder();

type Metadata = Readonly<Record<string, string>> | null;

/** Returns the first problem of a service's metadata. */
export function serviceMetaProblem(service: {
  readonly Kind: string;
  readonly Meta: Metadata;
}): string | undefined {
  return metaProblem(service.Meta, (key) => service.Kind === "mesh-gateway" && key === gatewayKey);
}

/** Returns the first problem of metadata. `mayUse` allows keys with the reserved prefix; by default none is allowed. */
export function metaProblem(
  meta: Metadata,
  mayUse: (reservedKey: string) => boolean = () => false,
): string | undefined {
  if (meta === null) return undefined;
  const pairs = Object.entries(meta);
  if (pairs.length > pairsMax) return `Node metadata cannot contain more than ${pairsMax} key/value pairs`;
  for (const [key, value] of pairs) {
    const problem = pairProblem(key, value, mayUse);
    if (problem !== undefined) return `Couldn't load metadata pair ('${key}', '${value}'): ${problem}`;
  }
  return undefined;
}

function pairProblem(key: string, value: string, mayUse: (key: string) => boolean): string | undefined {
  if (key === "") return "Key cannot be blank";
  if (!keyFormat.test(key)) return "Key contains invalid characters";
  if (key.length > keyBytesMax) return `Key is too long (limit: ${keyBytesMax} characters)`;
  if (key.startsWith(reservedPrefix) && !mayUse(key)) {
    return `Key prefix '${reservedPrefix}' is reserved for internal use`;
  }
  if (utf8.encode(value).length > metaValueBytesMax) {
    return `Value is too long (limit: ${metaValueBytesMax} characters)`;
  }
  return undefined;
}
