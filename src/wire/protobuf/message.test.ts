import { expect, test } from "bun:test";
import { DecodeError } from "../../lib/errors.ts";
import { AutoConfigResponse } from "../structs/auto-config.ts";
import { protoBool, protoInt32, protoString, protoTime, protoUint64 } from "./fields.ts";
import { protoList, protoMessage } from "./message.ts";

const Inner = protoMessage({ name: [1, protoString] });
const Outer = protoMessage({
  text: [1, protoString],
  flag: [2, protoBool],
  small: [3, protoInt32],
  big: [4, protoUint64],
  at: [5, protoTime],
  texts: [6, protoList(protoString)],
  inner: [7, Inner],
  list: [8, protoList(Inner)],
});

const full = Outer.make({
  text: "é",
  flag: true,
  small: -5,
  big: 2n ** 64n - 1n,
  at: Date.parse("1969-12-31T23:59:59.5Z"),
  texts: ["a", ""],
  inner: { name: "x" },
  list: [{ name: "" }, { name: "y" }],
});

test("a message round-trips through binary and JSON", () => {
  expect(Outer.decode(Outer.encode(full))).toEqual(full);
  const json = Outer.json.render(full);
  expect(json).toMatchObject({
    big: "18446744073709551615",
    at: "1969-12-31T23:59:59.5Z",
    list: [{ name: "" }, { name: "y" }],
  });
  expect(Outer.json.parse(json, "")).toEqual(full);
});

test("absent fields are zero, and unknown fields are ignored", () => {
  const nothing = Outer.make({});
  expect(Outer.encode(nothing)).toEqual(new Uint8Array(0));
  expect(Outer.decode(protoMessage({ other: [99, protoString] }).encode({ other: "x" }))).toEqual(nothing);
  expect(Outer.json.parse({ other: 1 }, "")).toEqual(nothing);
  expect(nothing).toMatchObject({ text: "", big: 0n, at: null, texts: [], inner: null });
});

test("a type mismatch is rejected with its path", () => {
  expect(() => Outer.json.parse({ inner: { name: 1 } }, "")).toThrow("inner.name");
  expect(() => Outer.json.parse({ big: 1 }, "")).toThrow(DecodeError);
  expect(() => Outer.decode(protoMessage({ text: [7, protoBool] }).encode({ text: true }))).toThrow(
    DecodeError,
  );
});

test("decodes a file written by Consul 1.16", () => {
  const original = {
    Config: {
      Datacenter: "dc1",
      AutoEncrypt: null,
      TLS: { MinVersion: "tls12", DeprecatedPreferServerCipherSuites: false },
    },
    CARoots: {
      Roots: [{ SerialNumber: "11", RotatedOutAt: "1970-01-01T00:00:00Z" }],
      QueryMeta: { LastContact: "0s" },
    },
    Certificate: { EnterpriseMeta: { Namespace: "" }, ValidBefore: "2026-12-25T01:32:00Z" },
    ExtraCACertificates: ["pem"],
  };
  expect(AutoConfigResponse.json.parse(original, "")).toMatchObject({
    Config: { Datacenter: "dc1", ACL: null, TLS: { MinVersion: "tls12", VerifyOutgoing: false } },
    CARoots: { Roots: [{ SerialNumber: 11n }] },
    Certificate: { ValidBefore: Date.parse("2026-12-25T01:32:00Z") },
    ExtraCACertificates: ["pem"],
  });
});
