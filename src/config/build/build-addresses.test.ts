import { expect, test } from "bun:test";
import { testLoad } from "../testing/kit.ts";

test.each([
  [{}, "::1", "0.0.0.0 0.0.0.0"],
  [{ advertise_addr_ipv6: "fd00::1" }, "::1", ":: ::"],
  [{ advertise_addr_wan: "fd00::1" }, "127.0.0.1", "0.0.0.0 0.0.0.0"],
  [{ advertise_addr_wan: "fd00::1", bind_addr: "10.0.0.5", serf_wan: "0.0.0.0" }, "::1", "10.0.0.5 ::"],
])("with %j on a host with %s, RPC and WAN gossip bind %s", (file, address, want) => {
  const { rpcBind, serfWanBind, client } = testLoad(
    "-advertise=10.0.0.5 -client=0.0.0.0 -config-file=a.json",
    { "a.json": file },
    { hostAddresses: () => [{ address, internal: true }] },
  ).config.addresses;
  expect([`${rpcBind.host} ${serfWanBind?.host}`, client]).toEqual([want, ["0.0.0.0"]]);
});
