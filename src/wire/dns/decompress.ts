/** Expands the compressed names of a message, and keeps all its other bytes. Source: RFC 3597 section 4. */
import { DecodeError, unlessThrown } from "../../lib/errors.ts";
import { decodeHeader, headerBytes } from "./decode.ts";
import { decodeName, labelBytes, splitName } from "./name.ts";

/** Position of the names in the data of the record types that may compress them. */
const layouts = [
  // NS, MD, MF, CNAME, MB, MG, MR, PTR, DNAME
  { types: [2, 3, 4, 5, 7, 8, 9, 12, 39], offset: 0, nameCount: 1 },
  // SOA, MINFO, RP
  { types: [6, 14, 17], offset: 0, nameCount: 2 },
  // MX, AFSDB, RT
  { types: [15, 18, 21], offset: 2, nameCount: 1 },
  // SRV
  { types: [33], offset: 6, nameCount: 1 },
];

/** Returns `undefined` if the result exceeds `bytesMax` or a name is malformed. `decodeMessage` must accept `bytes`. */
export function decompress(bytes: Uint8Array, bytesMax: number): Uint8Array | undefined {
  return unlessThrown(DecodeError, () => expand(bytes, bytesMax));
}

function expand(bytes: Uint8Array, bytesMax: number): Uint8Array | undefined {
  const counts = decodeHeader(bytes)?.counts;
  if (counts === undefined) return undefined;

  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const output: number[] = [];
  let at = 0;
  const copy = (count: number): void => {
    for (const byte of bytes.subarray(at, (at += count))) output.push(byte);
  };
  const copyName = (): void => {
    const { name, end } = decodeName(bytes, at);
    for (const label of splitName(name).map(labelBytes)) output.push(label.length, ...label);
    output.push(0);
    at = end;
  };

  copy(headerBytes);
  for (let left = counts.questions; left > 0; left -= 1) {
    copyName();
    copy(4);
  }

  for (
    let left = counts.answers + counts.authority + counts.additional;
    left > 0 && at < bytes.length;
    left -= 1
  ) {
    copyName();
    const type = view.getUint16(at);
    const end = at + 10 + view.getUint16(at + 8);
    copy(10);

    const start = output.length;
    const { offset = 0, nameCount = 0 } = layouts.find(({ types }) => types.includes(type)) ?? {};
    copy(offset);
    for (let count = 0; count < nameCount; count += 1) copyName();
    if (at > end) return undefined;
    copy(end - at);
    if (output.length > bytesMax) return undefined;

    const size = output.length - start;
    output.splice(start - 2, 2, size >> 8, size & 0xff);
  }

  return Uint8Array.from(output);
}
