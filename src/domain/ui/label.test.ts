import { expect, test } from "bun:test";
import { labelProblem, labelStyle } from "./label.ts";

test("accepts a named or hexadecimal color, and no other CSS", () => {
  expect(labelProblem({ text: "生产", color: "#FFcc00" })).toBeUndefined();
  expect(labelProblem({ text: "prod", color: "url(x)" })).toStartWith("color must be red, orange");
  expect(labelProblem({ text: "p".repeat(33), color: "red" })).toBe("text must have at most 32 characters");
});

test("writes in black on a light color, and in white on a dark one", () => {
  expect(labelStyle("#ffcc00")).toEqual({ background: "#ffcc00", color: "#000" });
  expect(labelStyle("red")).toEqual({ background: "#c62828", color: "#fff" });
});
