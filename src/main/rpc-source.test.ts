import { expect, test } from "bun:test";
import { testLoad } from "../config/testing/kit.ts";
import type { Net } from "../lib/net.ts";
import { systemNet } from "../runtime/net/system-net.ts";
import { fromBindAddress } from "./rpc-source.ts";

test.each([
  ["10.0.0.2", "10.0.0.1", "10.0.0.2"],
  ["fd00::2", "fd00::1", "fd00::2"],
  ["0.0.0.0", "10.0.0.1", "any"],
  ["::", "fd00::1", "any"],
  ["10.0.0.2", "fd00::1", "any"],
  ["fd00::2", "10.0.0.1", "any"],
])("an agent bound to %s connects to %s from %s", async (bind, host, source) => {
  const file = { bind_addr: bind, advertise_addr: "10.0.0.2" };
  const { config } = testLoad("-config-file f.json", { "f.json": file });
  const net: Net = {
    ...systemNet,
    connect: (_to, { localHost = "any" }) => Promise.reject(new Error(`from ${localHost}`)),
  };
  const connecting = fromBindAddress(net, config).connect({ host, port: 8300 }, { timeoutMs: 1_000 });
  expect(await connecting.catch((error: unknown) => error)).toEqual(new Error(`from ${source}`));
});
