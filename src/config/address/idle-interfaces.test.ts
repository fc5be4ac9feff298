import { expect, test } from "bun:test";
import { testLoad } from "../testing/kit.ts";
import { expandAddressTemplate } from "./address-template.ts";
import type { HostNetwork } from "./host-network.ts";

const link = { mtu: 1_500, hardwareAddress: "" };
const network: HostNetwork = {
  defaultInterface: () => undefined,
  interfaces: () => [
    { ...link, name: "docker0", index: 1, flags: ["up"], addresses: ["172.17.0.1/16"] },
    {
      ...link,
      name: "eth0",
      index: 2,
      flags: ["up", "running"],
      addresses: ["10.0.0.5/24", "10.0.0.6/32"],
      labels: { "10.0.0.6/32": "eth0:vip" },
    },
  ],
};

test.each([
  ["{{ GetPrivateIPs }}", "10.0.0.5 10.0.0.6"],
  ['{{ GetInterfaceIP "docker0" }} {{ GetPrivateIP }}', "172.17.0.1 10.0.0.5"],
  ['{{ GetInterfaceIP "0$" }}', "10.0.0.5"],
  ['{{ GetInterfaceIPs "docker|vip" }}', "172.17.0.1 10.0.0.6"],
  ['{{ . | exclude "size" "32" | include "name" "eth|docker" | join "address" " " }}', "10.0.0.5 172.17.0.1"],
  ['{{ GetAllInterfaces | exclude "name" "vip" | join "address" " " }}', "10.0.0.5"],
  ['::1 {{ GetAllInterfaces | include "network" "172.16.0.0/12" | attr "address" }}', "::1 172.17.0.1"],
  ['{{ GetInterfaceIPs "^eth0$" }}', "10.0.0.5 10.0.0.6"],
])("beside an idle bridge, %s is %s", (template, want) => {
  expect(expandAddressTemplate(template, network)).toBe(want);
});

test.each([
  ["", "10.0.0.5", "10.0.0.5"],
  ["", "203.0.113.5", "172.17.0.1"],
  ['-bind={{"0$"|GetInterfaceIPs}}', "10.0.0.5", "10.0.0.5"],
  ["-advertise={{GetPublicIP}}", "10.0.0.5", "10.0.0.5"],
])("with the flags '%s' and the running address %s, an agent advertises %s", (flags, address, want) => {
  const { config } = testLoad(flags, {}, { network, hostAddresses: () => [{ address, internal: false }] });
  expect(config.addresses.advertiseLan).toBe(want);
});

test.each(["bind_addr", "advertise_addr"])("%s prefers a running interface in any sort order", (key) => {
  const chosen = (name: string): string => {
    const template = `{{ GetAllInterfaces | include "name" "${name}" | sort "name,address" | attr "address" }}`;
    const files = { "a.json": { [key]: template } };
    return testLoad("-config-file a.json", files, { network }).config.addresses.advertiseLan;
  };
  expect([chosen("docker|eth"), chosen("docker")]).toEqual(["10.0.0.5", "172.17.0.1"]);
});
