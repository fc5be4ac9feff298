import { expect, test } from "bun:test";
import { StatusError, TransportError } from "../../client/http/errors.ts";
import { DecodeError } from "../../lib/errors.ts";
import { leavesOutcomeOpen, RefusedWrite } from "./writer.ts";

test.each([
  [new TransportError("Failed to fetch"), true],
  [new DecodeError("the reply is a web page"), true],
  [new StatusError(500, "leadership lost while committing log"), true],
  [new StatusError(500, "No cluster leader"), true],
  [new StatusError(504, "Gateway Timeout"), true],
  [new StatusError(413, "Namespace quota exceeded"), false],
  [new StatusError(429, "rate limit exceeded"), false],
  [new StatusError(403, "Permission denied"), false],
  [new StatusError(500, "Invalid Policy: no Name is set"), false],
  [new RefusedWrite("cancelled"), false],
])("after %s, a write may have been applied: %p", (error, expected) => {
  expect(leavesOutcomeOpen(error)).toBe(expected);
});
