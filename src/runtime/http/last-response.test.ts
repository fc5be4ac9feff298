import { expect, test } from "bun:test";
import { LastResponse } from "./last-response.ts";

test("only an equal response in the same encoding gets the recorded bytes, with the current date", () => {
  const last = new LastResponse();
  const response = { status: 200, headers: { Index: "1" }, body: "true" };
  for (const _ of [1, 2]) last.record(response, undefined, ["OK\r\nDate: old\r\n\r\n", "true"]);
  expect(
    last
      .find({ ...response, headers: { Index: "1" } }, undefined)
      ?.bytes("new")
      .toString(),
  ).toBe("OK\r\nDate: new\r\n\r\ntrue");
  expect(last.find(response, "gzip")).toBeUndefined();
  const otherHeaders = [{}, { Index: "2" }, { Index: "1", Filtered: "true" }].map((headers) => ({ headers }));
  for (const other of [{ status: 404 }, { body: "false" }, ...otherHeaders]) {
    expect(last.find({ ...response, ...other }, undefined)).toBeUndefined();
  }
});
