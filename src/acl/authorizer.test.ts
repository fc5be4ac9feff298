import { expect, test } from "bun:test";
import { utf8ByteString } from "../lib/bytes/byte-string.ts";
import { permissionDenied, isStranger, peerAuthorizer, allowAll } from "./authorizer.ts";
import { mayOnly } from "./testing/kit.ts";
import { anonymousId } from "../domain/well-known-names.ts";

test("a denial names the token and the missing permission", () => {
  expect(permissionDenied({ accessor: "a1" }, "key:write", utf8ByteString("ключ")).message).toBe(
    "Permission denied: token with AccessorID 'a1' lacks permission 'key:write' on \"ключ\"",
  );
  expect(permissionDenied({ accessor: anonymousId }, "operator:read").message).toBe(
    "Permission denied: anonymous token lacks permission 'operator:read'. The anonymous token is used implicitly when a request does not specify a token.",
  );
});

test("a token without permissions is a stranger everywhere but in its own namespace", () => {
  const caller = { ...mayOnly(() => false), tokenNamespace: "a" };
  expect([isStranger(caller, "a"), isStranger(caller, "b")]).toEqual([false, true]);
});

test("the denial of a cluster-wide permission names no namespace", () => {
  expect(permissionDenied({ accessor: "t", namespace: "a" }, "operator:read").message).toEndWith(
    "'operator:read'",
  );
});

test("an unlimited caller needs no filter for imported rows", () => {
  expect(peerAuthorizer(allowAll, "east").isUnlimited).toBe(true);
});
