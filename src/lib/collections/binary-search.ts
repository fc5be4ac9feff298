/** Returns the first position below `length` at which `holds`, or `length`. It must hold at all later ones too. */
export function firstIndexWhere(length: number, holds: (at: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
