import { expect, test } from "bun:test";
import { unexpectedErrorMessage } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { LineBatcher } from "./line-batcher.ts";
import { LogHub, renderJsonLine, renderText } from "./text-log.ts";

/** Follows `needsQuoting` of Consul's logger, which prints the last case on several lines. */
test.each([
  { value: "/v1/kv/a?index=x", shown: "/v1/kv/a?index=x" },
  { value: "", shown: "" },
  { value: "No cluster leader", shown: '"No cluster leader"' },
  { value: 'say "hi"\t\\', shown: '"say \\"hi\\"\\t\\"' },
  { value: "a,b", shown: '"a,b"' },
  { value: "zwölf", shown: '"zwölf"' },
  { value: "one\ntwo", shown: '"one\\ntwo"' },
])("$value is logged as $shown", ({ value, shown }) => {
  const record = {
    wallMs: 0,
    level: "info",
    component: "agent",
    message: "m",
    fields: { url: value },
  } as const;
  expect(renderText(record)).toBe(`1970-01-01T00:00:00.000Z [INFO]  agent: m: url=${shown}`);
});

test.each([
  [0, "1970-01-01T00:00:00.007Z", "1970-01-01T00:00:00.007000Z"],
  [480, "1970-01-01T08:00:00.007+0800", "1970-01-01T08:00:00.007000+08:00"],
  [-210, "1969-12-31T20:30:00.007-0330", "1969-12-31T20:30:00.007000-03:30"],
])("%i minutes east of UTC, the time is %s", (utcOffsetMinutes, text, json) => {
  const record = {
    wallMs: 7,
    utcOffsetMinutes,
    level: "info",
    component: "agent",
    message: "m",
    fields: {},
  } as const;
  expect(renderText(record)).toBe(`${text} [INFO]  agent: m`);
  expect(JSON.parse(renderJsonLine(record))).toHaveProperty(["@timestamp"], json);
});

test("a JSON line has no half character and no line separator", () => {
  const record = {
    wallMs: 0,
    utcOffsetMinutes: 0,
    level: "warn",
    component: "agent",
    message: "a\u2028",
  } as const;
  const line = renderJsonLine({ ...record, fields: { name: "\ud83d" } });
  expect(line).toContain('"@message":"a\\u2028"');
  expect(line).toContain('"name":"\ufffd"');
});

test("both formats hide the password of a URL", () => {
  const fields = { error: "cannot reach https://user:hunter2@a.test/" };
  const record = {
    wallMs: 0,
    utcOffsetMinutes: 0,
    level: "warn",
    component: "agent",
    message: "m",
    fields,
  } as const;
  for (const line of [renderText(record), renderJsonLine(record)]) {
    expect(line).toContain("user:hidden@a.test");
  }
});

test.each(["at once", "in a batch"])("a sink that throws %s fails alone, and is reported once", (when) => {
  const hub = new LogHub(new ManualClock());
  const bug = new Error("boom");
  const fail = (): never => {
    throw bug;
  };
  using batcher = new LineBatcher(renderText, fail, hub.sinkFailed);
  const records: unknown[] = [];
  hub.subscribe("info", when === "at once" ? fail : (record) => batcher.add(record));
  hub.subscribe("info", ({ message, fields }) => records.push([message, fields["stack"]]));

  for (const message of ["a", "b"]) {
    hub.logger("agent").info(message);
    batcher.flush();
  }

  expect(records).toHaveLength(3);
  expect(records).toEqual(
    expect.arrayContaining([
      ["a", undefined],
      ["b", undefined],
      [unexpectedErrorMessage, bug.stack],
    ]),
  );
});
