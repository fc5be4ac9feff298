import { expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import { shellJobWords } from "./job-words.ts";

const host = { env: {}, defaultShell: ["/bin/sh", "-c"] };

test.each([
  "./job",
  "node app.js --port=1",
  'job "$A" >log 2>&1',
  '"/opt/my app/job"',
  "$HOME/job $A",
  "~/job",
  `job 'a; b' "c & (d)" e\\|f`,
])("%j replaces the shell", (line) => {
  expect(shellJobWords(host, [line])).toEqual([`exec ${line}`]);
});

test("the program receives the variables that precede it", () => {
  const [line = ""] = shellJobWords(host, ["A=/a", "B='b c'", "printenv", "A", "B"]);
  expect(line).toBe("A=/a B='b c' exec printenv A B");
  expect(execFileSync("/bin/sh", ["-c", line], { encoding: "utf8" })).toBe("/a\nb c\n");
});

test.each([
  "exit 3",
  "exec job",
  "A=1",
  "A=1 cd /",
  "! a",
  "$JOB",
  "",
  ">/log cd",
  "#/a",
  "'exit' 3",
  "a; b",
  "a && b",
  "a | b",
  "a &",
  "a b\nc",
  "a 'b'; c 'd'",
  'a \\"; b \\"',
  "a \\>& b",
  "a 'b",
  "A=/a> /log job",
  "A+=/a job",
  "a $(b)",
  'a "$(b)"',
  'a "`b`"',
  "a $'\\''; b '",
  "a # '\nb '",
])("%j needs the shell", (line) => {
  expect(shellJobWords(host, [line])).toEqual([line]);
});

test.each(["/bin/bash", "/usr/bin/fish", "cmd.exe"])("%s gets the line as it is", (SHELL) => {
  expect(shellJobWords({ ...host, env: { SHELL } }, ["./job"])).toEqual(["./job"]);
});

test.each(["BASH_FUNC_job%%", "BASH_FUNC_job()"])("the function that %s exports needs the shell", (name) => {
  expect(shellJobWords({ ...host, env: { [name]: "() { :; }" } }, ["job", "a"])).toEqual(["job", "a"]);
});
