import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { openSystemRoots } from "./system-roots.ts";

test("the host's bundle replaces the runtime's roots, unless it has no certificate", () => {
  using cleanup = new DisposableStack();
  const folder = cleanup.adopt(mkdtempSync(join(tmpdir(), "roots-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  const { env } = process;
  cleanup.defer(() => void (process.env = env));
  const file = join(folder, "bundle.pem");
  process.env = { ...env, SSL_CERT_FILE: file, SSL_CERT_DIR: "" };
  const [root = ""] = rootCertificates;
  writeFileSync(file, `# A comment\n${root}\n`);
  expect(openSystemRoots()()).toEqualIgnoringWhitespace(root);
  writeFileSync(file, "# A comment\n");
  expect(openSystemRoots()()).toBe(rootCertificates.join("\n"));
});
