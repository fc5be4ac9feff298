import { expect, test } from "bun:test";
import { checkText } from "./tidy.ts";

test.each([
  ['import { statfsSync } from "node:fs"; function tick() { statfsSync("/"); }', "statfsSync blocks in tick"],
  ['import { statSync as stat } from "node:fs"; const tick = () => stat("/");', "stat blocks in tick"],
  ['import fs from "node:fs"; class A { #tick() { fs.existsSync("/"); } }', "existsSync blocks in #tick"],
  ["function open(measure = statfsSync) {}", "statfsSync blocks in open"],
  ["function tick() { readKnownVoters(path); }", "readKnownVoters blocks in tick"],
])("rejects %s", (text, problem) => {
  expect(checkText("src/runtime/new.ts", text).join()).toContain(problem);
  expect(checkText("src/runtime/new.test.ts", text)).toEqual([]);
});

test("accepts comments and other names that end in Sync", () => {
  expect(checkText("src/runtime/new.ts", "gunzipSync(bytes); // statSync")).toEqual([]);
});

test("an exception covers one function without its timers, and must be in use", () => {
  const check = (text: string): string => checkText("src/runtime/ui/folder.ts", text).join();
  expect(check("function folderFiles() { paths.some((path) => existsSync(path)); }")).toBe("");
  expect(check("function folderFiles() { return { find: () => existsSync(path) }; }")).toContain(
    "blocks in find",
  );
  expect(check("function folderFiles() { clock.after(1, () => existsSync(path)); }")).toContain(
    "blocks in a timer",
  );
  expect(check("function folderFiles() {}")).toContain("folderFiles does not block");
});
