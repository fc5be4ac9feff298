import { expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import type { LogLevel } from "../../lib/log.ts";
import { LineBatcher } from "./line-batcher.ts";
import type { LogRecord } from "./text-log.ts";

function record(level: LogLevel, message: string): LogRecord {
  return { wallMs: 0, level, component: "", message, fields: {} };
}

function batcherInto(writes: string[]): LineBatcher {
  return new LineBatcher(
    ({ message }) => message,
    (text) => writes.push(text),
  );
}

test("the info records of one iteration share a write", async () => {
  const writes: string[] = [];
  using lines = batcherInto(writes);
  for (const message of ["a", "b"]) lines.add(record("info", message));
  expect(writes).toEqual([]);
  await new Promise((resolve) => setImmediate(resolve));
  expect(writes).toEqual(["a\nb\n"]);
});

test.each<LogLevel>(["trace", "debug", "warn", "error"])(
  "a record of level %s is written at once, in order",
  (level) => {
    const writes: string[] = [];
    using lines = batcherInto(writes);
    lines.add(record("info", "a"));
    lines.add(record(level, "b"));
    expect(writes).toEqual(["a\nb\n"]);
  },
);

test("disposal writes the waiting records", () => {
  const writes: string[] = [];
  const lines = batcherInto(writes);
  lines.add(record("info", "a"));
  lines[Symbol.dispose]();
  expect(writes).toEqual(["a\n"]);
});

test.each(["process.exit(1)", "throw new Error()"])("%s loses no record", (ending) => {
  const script = `
    const { LineBatcher } = require(${JSON.stringify(join(import.meta.dirname, "line-batcher.ts"))});
    const lines = new LineBatcher(({ message }) => message, (text) => process.stdout.write(text));
    setTimeout(() => { lines.add({ level: "info", message: "last" }); ${ending}; });`;
  expect(spawnSync(process.execPath, ["-e", script], { encoding: "utf8" })).toMatchObject({
    status: 1,
    stdout: "last\n",
  });
});
