import { expect, test } from "bun:test";
import { interfacesIn } from "./network.ts";

const [loopback, ethernet] = [0x49, 0x1043];

test.each([
  ["lo:vip", loopback, "lo"],
  ["local1", loopback, "lo"],
  ["local1", ethernet, "local1"],
])("the label %s with the flags %d belongs to %s", (label, flags, name) => {
  const links = [{ name: "lo", index: 1, flags: loopback }];
  const addresses = [{ label, flags, address: "10.0.0.5", prefixBits: 24 }];
  expect(interfacesIn({ links, addresses })).toMatchObject([{ name }]);
});
