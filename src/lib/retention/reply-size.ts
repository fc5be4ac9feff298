/** Estimates the memory of a decoded reply. */

const valueBytes = 16;
/** A longer list or map is extrapolated from this many evenly spaced elements, which takes little time. */
const samplesMax = 16;
/** An object with more members is a map. */
const fieldsMax = 64;

export function estimateBytes(value: unknown): number {
  return estimate(value, false);
}

/** Omits frozen objects: the zero structs that all decoded rows share. */
export function estimateOwnBytes(value: unknown): number {
  return estimate(value, true);
}

function estimate(value: unknown, omitsShared: boolean): number {
  if (typeof value === "string" || value instanceof Uint8Array) return valueBytes + value.length;
  if (typeof value !== "object" || value === null) return valueBytes;
  if (!Array.isArray(value)) {
    if (omitsShared && Object.isFrozen(value)) return valueBytes;
    const members = Object.values(value);
    if (members.length > fieldsMax) return estimate(members, omitsShared);
    let sum = valueBytes;
    for (const member of members) sum += estimate(member, omitsShared);
    return sum;
  }
  const count = Math.min(value.length, samplesMax);
  let bytes = valueBytes;
  for (let sample = 0; sample < count; sample += 1) {
    bytes += Math.ceil(
      (estimate(value[Math.floor((sample * value.length) / count)], omitsShared) * value.length) / count,
    );
  }
  return bytes;
}
