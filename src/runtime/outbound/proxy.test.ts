import { expect, test } from "bun:test";
import { proxyAuthorization } from "./proxy.ts";

test.each([
  ["u:%E9", "u:\xe9"],
  ["%C3%A9:é", "\xc3\xa9:\xc3\xa9"],
  ["u:100%", "u:100%"],
])("a proxy gets the bytes of the credentials %s", (userinfo, bytes) => {
  expect(proxyAuthorization(new URL(`http://${userinfo}@proxy.test`))).toEqual({
    "Proxy-Authorization": `Basic ${btoa(bytes)}`,
  });
});
