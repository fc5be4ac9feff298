import { expect, test } from "bun:test";
import { detectedAddressNote, givenAddressNote, withCurrentAddress } from "./detected-address.ts";
import type { HostNetwork } from "./host-network.ts";

const network = (byName: Readonly<Record<string, readonly string[]>>): HostNetwork => ({
  interfaces: () =>
    Object.entries(byName).map(([name, addresses], index) => ({
      name,
      index,
      mtu: 0,
      hardwareAddress: "",
      flags: [],
      addresses,
    })),
  defaultInterface: () => undefined,
});
const file = (recorded: string, bind = recorded): string =>
  `${detectedAddressNote(network({ "eth0.7": [`${recorded}/8`] }), recorded)}\nbind_addr = "${bind}"\naddresses { https = "${bind}" }`;
const current = (text: string, host: HostNetwork): string =>
  withCurrentAddress({ name: "a.hcl", format: "hcl", text }, host).text;

test.each([
  [{ docker0: ["172.17.0.1/16"], "eth0.7": ["10.0.0.55/8"] }, "10.0.0.55"],
  [{ "eth0.7": ["10.0.0.4/8", "10.0.0.5/8"] }, "10.0.0.5"],
  [{ "eth0.7": ["10.0.0.4/8"], br0: ["10.0.0.5/8"] }, "10.0.0.5"],
  [{ "eth0.7": ["169.254.0.9/16", "fd00::1/64"], eth1: ["10.0.0.6/8"] }, "10.0.0.5"],
  [{ "eth0.7": ["10.0.0.100/32", "192.168.1.2/24", "10.0.0.6/24"] }, "10.0.0.6"],
  [{ "eth0.7": ["10.1.0.100/32", "10.1.0.6/24"] }, "10.1.0.6"],
  [{ "eth0.7": ["203.1.2.3/24", "10.0.0.6/32"] }, "10.0.0.6"],
  [{ "eth0.7": ["203.1.2.3/24"] }, "10.0.0.5"],
])("with %j, the detected address becomes %s", (interfaces, expected) => {
  expect(current(file("10.0.0.5"), network(interfaces))).toBe(file(expected));
});

test("a given or edited address stays", () => {
  for (const text of [file("10.0.0.5", "10.0.0.7"), `${givenAddressNote}\nbind_addr = "10.0.0.5"`]) {
    expect(current(text, network({ "eth0.7": ["10.0.0.6/8"] }))).toBe(text);
  }
});

test("a public address is replaced by a public one", () => {
  expect(current(file("203.1.2.3"), network({ "eth0.7": ["203.1.9.4/24"] }))).toBe(file("203.1.9.4"));
});
