import { expect, test } from "bun:test";
import { renderPem, splitPlainCertificates } from "./pem.ts";

test("plain certificates exclude keys and blocks with trust settings", () => {
  const labels = ["PRIVATE KEY", "TRUSTED CERTIFICATE", "CERTIFICATE"];
  const blocks = labels.map((label) => renderPem(label, Uint8Array.of(1)));
  expect(splitPlainCertificates(blocks.join(""))).toEqual(blocks.slice(2));
});
