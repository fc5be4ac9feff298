import { expect, test } from "bun:test";
import { shellJobWords } from "./job-words.ts";

const host = { env: {}, defaultShell: ["/bin/sh", "-c"] };

test.each(["./job", "node app.js --port=1", 'job "$A" >log 2>&1'])("%j replaces the shell", (line) => {
  expect(shellJobWords(host, [line])).toEqual(["exec", line]);
});

test.each(["exit 3", "exec job", "A=1 job", "a; b", "a && b", "a | b", "a &", "a b\nc", "! a", "$JOB", ""])(
  "%j needs the shell",
  (line) => {
    expect(shellJobWords(host, [line])).toEqual([line]);
  },
);

test.each(["/bin/bash", "/usr/bin/fish", "cmd.exe"])("%s gets the line as it is", (SHELL) => {
  expect(shellJobWords({ ...host, env: { SHELL } }, ["./job"])).toEqual(["./job"]);
});
