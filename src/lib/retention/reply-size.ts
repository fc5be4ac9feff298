/** Estimates the memory of a decoded reply. */

const valueBytes = 16;
/** A longer list or map is extrapolated from this many evenly spaced elements, which takes little time. */
const samplesMax = 16;
/** An object with more members is a map. */
const fieldsMax = 64;

export function estimateBytes(value: unknown): number {
  if (typeof value === "string" || value instanceof Uint8Array) return valueBytes + value.length;
  if (typeof value !== "object" || value === null) return valueBytes;
  if (!Array.isArray(value)) {
    const members = Object.values(value);
    if (members.length > fieldsMax) return estimateBytes(members);
    let sum = valueBytes;
    for (const member of members) sum += estimateBytes(member);
    return sum;
  }
  const count = Math.min(value.length, samplesMax);
  let bytes = valueBytes;
  for (let sample = 0; sample < count; sample += 1)
    bytes += Math.ceil(
      (estimateBytes(value[Math.floor((sample * value.length) / count)]) * value.length) / count,
    );
  return bytes;
}
