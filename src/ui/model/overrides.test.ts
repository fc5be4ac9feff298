import { expect, test } from "bun:test";
import { invalidField, subjectKey } from "./overrides.ts";

test("a record binds to the exact service name, and to node and ID in any case", () => {
  const key = subjectKey({ Node: "n1", ServiceID: "web-1", ServiceName: "web" });
  expect(subjectKey({ Node: "N1", ServiceID: "Web-1", ServiceName: "web" })).toBe(key);
  expect(subjectKey({ Node: "n1", ServiceID: "web-1", ServiceName: "Web" })).not.toBe(key);
});

test("the form names its invalid field", () => {
  const valid = { weight: "65535", reason: "x".repeat(512), duration: " 1h30m " };
  expect(invalidField(valid, "Weight")).toBeUndefined();
  expect(invalidField({ weight: "", reason: "", duration: "" }, "Drain")).toBeUndefined();
  for (const weight of ["", "0", "65536", "1.5", "1e3"]) {
    expect(invalidField({ ...valid, weight }, "Weight")).toBe("weight");
  }
  for (const duration of ["30", "0s", "-1m", "1d"]) {
    expect(invalidField({ ...valid, duration }, "Drain")).toBe("duration");
  }
  expect(invalidField({ ...valid, reason: "盘".repeat(171) }, "Drain")).toBe("reason");
});
