import { expect, test } from "bun:test";
import { checkText } from "./tidy.ts";

test.each([
  'error.message.includes("a new text");',
  "messageOf(error).endsWith(suffix);",
  "/topic/u.test(error.message);",
  "text.startsWith(codes.noLeader.text);",
  'const isBare = text === "Permission denied";',
  "const pattern = /x|No cluster leader/u;",
])("only one file may have %s", (line) => {
  expect(checkText("src/http/a.ts", line).join()).toContain("use hasCode");
  expect(checkText("src/domain/errors/match.ts", line)).toEqual([]);
});
