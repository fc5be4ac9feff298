import { expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openFileSinks } from "./file-sink.ts";

test("two sinks on one file preserve order, and flush waits for all writes", async () => {
  const folder = mkdtempSync(join(tmpdir(), "file-sink-"));
  const path = join(folder, "log");
  const [one, two] = [openSync(path, "a"), openSync(path, "a")];
  try {
    const { stdout, stderr } = openFileSinks(one, two);
    const lines = Array.from({ length: 2_000 }, (_, at) => `${at} ${"x".repeat(10_000)}\n`);
    for (const [at, line] of lines.entries()) (at % 2 === 0 ? stdout : stderr)?.write(line);
    await stdout?.flush();
    expect(readFileSync(path, "utf8") === lines.join("")).toBe(true);
  } finally {
    closeSync(one);
    closeSync(two);
    rmSync(folder, { recursive: true });
  }
});

test.each(["process.exit(1)", "throw new Error()"])("%s loses no write of an exit listener", (ending) => {
  const folder = mkdtempSync(join(tmpdir(), "file-sink-"));
  const path = join(folder, "log");
  const file = openSync(path, "a");
  const script = `
    const { stdout } = require(${JSON.stringify(join(import.meta.dirname, "file-sink.ts"))}).openFileSinks(1, 2);
    process.on("exit", () => { for (const line of ["a", "b"]) stdout.write(line); });
    setTimeout(() => { ${ending}; });`;
  try {
    spawnSync(process.execPath, ["-e", script], { stdio: ["ignore", file, "ignore"] });
    expect(readFileSync(path, "utf8")).toBe("ab");
  } finally {
    closeSync(file);
    rmSync(folder, { recursive: true });
  }
});

test("reports a failed write", async () => {
  const readOnly = openSync(import.meta.filename, "r");
  try {
    const { stdout } = openFileSinks(readOnly, readOnly);
    stdout?.write("a");
    await stdout?.flush();
    expect(stdout?.problem).toMatchObject({ code: "EBADF" });
  } finally {
    closeSync(readOnly);
  }
});
