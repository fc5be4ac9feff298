import { expect, test } from "bun:test";
import { LastResponse } from "./last-response.ts";

const response = { status: 200, headers: { Index: "1" }, body: "true" };

function afterSending(count: number): LastResponse {
  const last = new LastResponse();
  for (let sent = 0; sent < count; sent += 1) {
    expect(last.find(response, undefined)).toBeUndefined();
    last.record("OK\r\nDate: old\r\n\r\n", "true");
  }
  return last;
}

test("the third equal response gets the recorded bytes, with the current date", () => {
  const found = afterSending(2).find({ ...response, headers: { Index: "1" } }, undefined);
  expect(found?.bytes("new").toString()).toBe("OK\r\nDate: new\r\n\r\ntrue");
});

test("another response or encoding does not get the recorded bytes", () => {
  expect(afterSending(2).find(response, "gzip")).toBeUndefined();
  const otherHeaders = [{}, { Index: "2" }, { Index: "1", Filtered: "true" }].map((headers) => ({ headers }));
  for (const other of [{ status: 404 }, { body: "false" }, ...otherHeaders]) {
    expect(afterSending(2).find({ ...response, ...other }, undefined)).toBeUndefined();
  }
});

test("a response that is never recorded does not get the bytes of the one before it", () => {
  const last = afterSending(2);
  const empty = { ...response, status: 204 };
  expect([1, 2, 3].map(() => last.find(empty, undefined))).toEqual([undefined, undefined, undefined]);
});
