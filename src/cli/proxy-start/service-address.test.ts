import { expect, test } from "bun:test";
import { noNetwork } from "../../config/testing/no-network.ts";
import { serviceAddress } from "./service-address.ts";

test.each([
  ["10.0.0.5:", "10.0.0.5", 8443],
  ["edge.example:", "edge.example", 8443],
  ["[fd00::1]:", "fd00::1", 8443],
  ["fd00::", "fd00::", 8443],
  [":", "", 8443],
  [":443", "", 443],
])("the gateway address %s has host %p and port %d", (text, Address, Port) => {
  expect(serviceAddress(text, noNetwork)).toEqual({ Address, Port });
});
