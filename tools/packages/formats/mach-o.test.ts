import { expect, test } from "bun:test";
import { digest } from "./entry.ts";
import { withoutInvalidSignature } from "./mach-o.ts";

const [x64, arm64] = [0x1_00_00_07, 0x1_00_00_0c];
const [pageBytes, codeBytes, signatureBytes] = [4096, 5000, 124];

const littleEndian = (...words: readonly number[]): Buffer => Buffer.from(Uint32Array.from(words).buffer);
const bigEndian = (...words: readonly number[]): Buffer => littleEndian(...words).swap32();

/** Returns a file of two pages, whose second is `__LINKEDIT`. */
function executable(cpu: number, { isSigned }: { readonly isSigned: boolean }): Buffer {
  const linkEditBytes = codeBytes - pageBytes + (isSigned ? signatureBytes : 0);
  const code = Buffer.alloc(codeBytes).fill("code", 200);
  Buffer.concat([
    littleEndian(0xfe_ed_fa_cf, cpu, 0, 2, isSigned ? 2 : 1, isSigned ? 88 : 72, 0, 0),
    littleEndian(0x19, 72),
    Buffer.from("__LINKEDIT".padEnd(16, "\0")),
    littleEndian(0, 0, pageBytes, 0, pageBytes, 0, linkEditBytes, 0, 1, 1, 0, 0),
    isSigned ? littleEndian(0x1d, 16, codeBytes, signatureBytes) : Buffer.alloc(0),
  ]).copy(code);
  if (!isSigned) return code;
  const pages = [code.subarray(0, pageBytes), code.subarray(pageBytes)];
  return Buffer.concat([
    code,
    bigEndian(0xfa_de_0c_c0, signatureBytes, 1, 0, 20),
    bigEndian(0xfa_de_0c_02, 104, 0x2_00_01, 2, 40, 0, 0, pages.length, codeBytes),
    Buffer.from([32, 2, 0, 12]),
    ...pages.map((page) => Buffer.from(digest("sha256", page), "hex")),
  ]);
}

test.each([x64, arm64])("a valid signature stays, for CPU %d", (cpu) => {
  const signed = (): Buffer => executable(cpu, { isSigned: true });
  expect(withoutInvalidSignature(signed())).toEqual(signed());
});

test("an x86-64 executable loses a signature that does not match", () => {
  const changed = (isSigned: boolean): Buffer => executable(x64, { isSigned }).fill(1, 4999, 5000);
  for (const isSigned of [true, false])
    expect(withoutInvalidSignature(changed(isSigned))).toEqual(changed(false));
});

test("an arm64 executable is refused if it is changed, truncated or unsigned", () => {
  const signed = (): Buffer => executable(arm64, { isSigned: true });
  for (const file of [
    signed().fill(1, 300, 301),
    signed().subarray(0, -1),
    executable(arm64, { isSigned: false }),
  ])
    expect(() => withoutInvalidSignature(file)).toThrow("no valid signature");
});
