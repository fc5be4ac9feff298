import { describe, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FileError } from "../../lib/errors/file-error.ts";
import { openKeyringFile, openSnapshotFile, readTextIfExists } from "./gossip-files.ts";

function folder(): Disposable & { readonly path: string } {
  const path = mkdtempSync(join(tmpdir(), "gossip-files-"));
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}

const unexpected = (failure: FileError): void => {
  throw failure;
};

describe("a snapshot", () => {
  test("applies appends and replacements in call order, also after reopening", async () => {
    using tempDir = folder();
    const path = join(tempDir.path, "serf/local.snapshot");
    const file = openSnapshotFile(path, unexpected);
    expect(await file.read()).toBe("");
    file.append("a\n");
    file.append("b\n");
    file.replace("c\n");
    file.append("d\n");
    await file.close();
    const again = openSnapshotFile(path, unexpected);
    expect(await again.read()).toBe("c\nd\n");
    again.append("e\n");
    await again.close();
    expect(readFileSync(path, "utf8")).toBe("c\nd\ne\n");
  });

  test("is read despite zero bytes and half a character", async () => {
    using tempDir = folder();
    const path = join(tempDir.path, "local.snapshot");
    writeFileSync(path, Buffer.from("a\nb\xc3\0", "latin1"));
    expect(await openSnapshotFile(path, unexpected).read()).toBe("a\nb\ufffd\0");
  });

  test("reports a failed write and continues", async () => {
    using tempDir = folder();
    writeFileSync(join(tempDir.path, "serf"), "");
    const failures: FileError[] = [];
    const file = openSnapshotFile(join(tempDir.path, "serf/local.snapshot"), (failure) =>
      failures.push(failure),
    );
    file.append("a\n");
    file.append("b\n");
    // Shares the second write.
    file.append("c\n");
    await file.close();
    expect(failures.length).toBe(2);
    expect(failures[0]?.message).toContain("ENOTDIR");
  });

  test.each([
    ["append", "append", "torn\na\nb\nc\n"],
    ["replace", "append", "a\nb\nc\n"],
    ["append", "replace", "b\nc\n"],
  ] as const)("loses no record if %s fails and %s follows", async (failing, next, expected) => {
    using tempDir = folder();
    const path = join(tempDir.path, "local.snapshot");
    mkdirSync(path);
    const failed = Promise.withResolvers<FileError>();
    const file = openSnapshotFile(path, failed.resolve);
    file[failing]("a\n");
    await failed.promise;

    rmSync(path, { recursive: true });
    writeFileSync(path, "torn");
    file[next]("b\n");
    file.append("c\n");
    await file.close();
    expect(readFileSync(path, "utf8")).toBe(expected);
  });

  test("writes the lines that arrive during and after a shared write", async () => {
    using tempDir = folder();
    const file = openSnapshotFile(join(tempDir.path, "serf/local.snapshot"), unexpected);
    const lines = Array.from({ length: 30 }, (_, at) => `${at}\n`);
    for (const [at, line] of lines.entries()) {
      file.append(line);
      if (at % 3 === 2) await file.read();
    }
    await file.close();
    expect(await file.read()).toBe(lines.join(""));
  });
});

test("a keyring is replaced atomically and readable only by its owner", async () => {
  using tempDir = folder();
  const path = join(tempDir.path, "serf/local.keyring");
  const file = openKeyringFile(path);
  await file.write("[1]");
  await file.write("[2]");
  expect(await readTextIfExists(path)).toBe("[2]");
  expect(statSync(path).mode & 0o777).toBe(0o600);
  expect(await readTextIfExists(join(tempDir.path, "none"))).toBeUndefined();
});
