/** Estimates the memory of a decoded reply. */

const valueBytes = 16;
/** A longer list is extrapolated from this many evenly spaced elements, so that a large reply costs little time. */
const samplesMax = 16;

export function estimateBytes(value: unknown): number {
  if (typeof value === "string" || value instanceof Uint8Array) return valueBytes + value.length;
  if (typeof value !== "object" || value === null) return valueBytes;
  if (!Array.isArray(value))
    return Object.values(value).reduce((sum: number, member) => sum + estimateBytes(member), valueBytes);
  const count = Math.min(value.length, samplesMax);
  let bytes = valueBytes;
  for (let sample = 0; sample < count; sample += 1)
    bytes += Math.ceil(
      (estimateBytes(value[Math.floor((sample * value.length) / count)]) * value.length) / count,
    );
  return bytes;
}
