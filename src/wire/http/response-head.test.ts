import { expect, test } from "bun:test";
import { FieldRenderer, statusLine } from "./response-head.ts";

test("renders the version and the reason of a status", () => {
  expect([statusLine(1, 200), statusLine(0, 200), statusLine(1, 299)]).toEqual([
    "HTTP/1.1 200 OK\r\n",
    "HTTP/1.0 200 OK\r\n",
    "HTTP/1.1 299 status code 299\r\n",
  ]);
});

test("carries no field over from an earlier response", () => {
  const fields = new FieldRenderer();
  expect(fields.render({ A: "1", B: "2" })).toBe("A: 1\r\nB: 2\r\n");
  expect(fields.render({ A: "1", B: "3" })).toBe("A: 1\r\nB: 3\r\n");
  expect(fields.render({ C: "1" })).toBe("C: 1\r\n");
  expect(fields.render({})).toBe("");
});

test("replaces line breaks in a value, also when it repeats", () => {
  const fields = new FieldRenderer();
  const headers = { A: "1\r\nB: 2\0" };
  expect([fields.render(headers), fields.render(headers)]).toEqual(["A: 1  B: 2 \r\n", "A: 1  B: 2 \r\n"]);
});
