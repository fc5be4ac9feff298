import { expect, test } from "bun:test";
import { decodeMsgpack, encodeMsgpack } from "./codec.ts";
import { exactOfMs, exactTime, msOfExact, time } from "./time.ts";

/** Go's time.Date(…).MarshalBinary() in hex, behind the MessagePack header of 15 bytes. */
type Case = readonly [name: string, ms: number | null, hex: string, json: string];
const cases: readonly Case[] = [
  ["the zero time", null, "af010000000000000000" + "00000000" + "ffff", '"0001-01-01T00:00:00Z"'],
  ["1970", 0, "af010000000e7791f700" + "00000000" + "ffff", '"1970-01-01T00:00:00Z"'],
  ["half a second", 500, "af010000000e7791f700" + "1dcd6500" + "ffff", '"1970-01-01T00:00:00.5Z"'],
  ["before 1970", -500, "af010000000e7791f6ff" + "1dcd6500" + "ffff", '"1969-12-31T23:59:59.5Z"'],
];

test.each(cases)("%s", (...[, ms, hex, json]: Case) => {
  const bytes = encodeMsgpack(time, ms);
  expect(Buffer.from(bytes).toString("hex")).toBe(hex);
  expect(decodeMsgpack(time, bytes)).toBe(ms);
  expect(time.json(ms)).toBe(json);
  expect(time.fromJson(JSON.parse(json) as string, "")).toBe(ms);
});

/** Go's MarshalBinary() output for times with sub-millisecond precision. */
const exactCases = [
  ["nanoseconds", 1n, "af010000000e7791f700" + "00000001" + "ffff", "1970-01-01T00:00:00.000000001Z"],
  [
    "a nanosecond before 1970",
    -1n,
    "af010000000e7791f6ff" + "3b9ac9ff" + "ffff",
    "1969-12-31T23:59:59.999999999Z",
  ],
  ["inner zeros", 10_200_000n, "af010000000e7791f700" + "009ba3c0" + "ffff", "1970-01-01T00:00:00.0102Z"],
  [
    "a second before 1970",
    -1_000_000_000n,
    "af010000000e7791f6ff" + "00000000" + "ffff",
    "1969-12-31T23:59:59Z",
  ],
  ["a second", 1_000_000_000n, "af010000000e7791f701" + "00000000" + "ffff", "1970-01-01T00:00:01Z"],
] as const;

test.each(exactCases)("exact: %s", (...[, value, hex, json]) => {
  const bytes = encodeMsgpack(exactTime, value);
  expect(Buffer.from(bytes).toString("hex")).toBe(hex);
  expect(decodeMsgpack(exactTime, bytes)).toBe(value);
  expect(exactTime.json(value)).toBe(`"${json}"`);
  expect(exactTime.fromJson(json, "")).toBe(value);
});

test("exact times are read in any zone, and rounded down to milliseconds", () => {
  const value = exactTime.fromJson("2026-12-22T04:53:27.822123456+01:00", "");
  expect(exactTime.json(value)).toBe('"2026-12-22T03:53:27.822123456Z"');
  expect(msOfExact(value ?? 0n)).toBe(Date.UTC(2026, 11, 22, 3, 53, 27, 822));
  expect(msOfExact(-1n)).toBe(-1);
  expect(exactOfMs(-5)).toBe(-5_000_000n);
  expect(exactTime.fromJson("0001-01-01T00:00:00Z", "")).toBe(null);
});

test("input times must have a four-digit year", () => {
  expect(time.fromJson("9999-12-31T23:59:59Z", "", "input")).toBe(253_402_300_799_000);
  expect(() => time.fromJson("+010000-01-01T00:00:00Z", "", "input")).toThrow("parsing time");
});

test.each([-62_167_219_200, -62_135_596_801, 2 ** 31, 2 ** 32 - 62_135_596_800, 253_402_300_799])(
  "second %d is written as a signed 64-bit count since the year 1",
  (seconds) => {
    const bytes = encodeMsgpack(time, seconds * 1000);
    expect(Buffer.from(bytes).readBigInt64BE(2)).toBe(BigInt(seconds + 62_135_596_800));
    expect(decodeMsgpack(time, bytes)).toBe(seconds * 1000);
  },
);

test("a fraction that rounds up to a whole second carries over", () => {
  expect(time.json(999.999_999_9)).toBe('"1970-01-01T00:00:01Z"');
  expect(encodeMsgpack(time, 999.999_999_9)).toEqual(encodeMsgpack(time, 1000));
});
