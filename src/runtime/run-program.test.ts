import { expect, test } from "bun:test";
import { programRunner } from "./run-program.ts";

const runProgram = programRunner();
const utf8 = new TextEncoder();

async function run(
  program: Parameters<typeof runProgram>[0],
): Promise<readonly [code: number, output: string]> {
  let output = "";
  const code = await runProgram(
    program,
    async (bytes) => {
      output += new TextDecoder().decode(bytes);
    },
    new AbortController().signal,
  );
  return [code, output];
}

test("runs a command line in a shell, interleaving stderr with stdout", async () => {
  expect(await run({ kind: "shell", line: "echo a; echo b >&2; echo c; exit 3" })).toEqual([3, "a\nb\nc\n"]);
});

test("passes arguments verbatim", async () => {
  expect(await run({ kind: "program", argv: ["printf", "%s.", "a b", "$HOME"] })).toEqual([0, "a b.$HOME."]);
});

test("runs a script from a temporary file and removes it", async () => {
  const [code, path] = await run({ kind: "script", bytes: utf8.encode('#!/bin/sh\nprintf %s "$0"\n') });
  expect([code, path.endsWith("/script")]).toEqual([0, true]);
  expect(await Bun.file(path).exists()).toBe(false);
});

test("returns -1 for a signal, and reports a missing executable", async () => {
  expect(await run({ kind: "shell", line: "kill -9 $$" })).toEqual([-1, ""]);
  const [code, output] = await run({ kind: "program", argv: ["/no/such/program"] });
  expect([code, output]).toEqual([127, "fork/exec /no/such/program: no such file or directory\n"]);
});

test("a cancelled job never reports success", async () => {
  const cancel = new AbortController();
  const line = "sleep 600 & trap 'exit 0' TERM; echo runs; wait";
  expect(await runProgram({ kind: "shell", line }, async () => cancel.abort(), cancel.signal)).toBe(-1);
});
