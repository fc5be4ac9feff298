import { expect, test } from "bun:test";
import type { Config } from "../../config/config.ts";
import type { Net } from "../../lib/net.ts";
import { startTestRpcServer, testMethod } from "../../rpc/testing/kit.ts";
import { RaftStats, statusRaftStats } from "../../wire/rpc/status-methods.ts";
import { requireNoOtherLog } from "./restore-guard.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { TlsHandshakeError } from "../../lib/errors/tls-refusal.ts";

interface Scenario {
  /** The server never responds without it. */
  readonly lastIndex?: number;
  readonly address?: string;
  readonly ownHost?: string;
  readonly tlsError?: Error;
}

const inconclusive = "does not say whether";

test.each<[string, Scenario, string]>([
  ["has a log", { lastIndex: 1 }, "10.0.0.1:8300 has a log"],
  ["has no log", { lastIndex: 0 }, "allowed"],
  ["is this one", { lastIndex: 1, ownHost: "10.0.0.1" }, "allowed"],
  ["is down", { address: "10.0.0.1:1" }, "allowed"],
  ["has no address", { address: "id" }, "allowed"],
  ["is frozen", {}, inconclusive],
  ["drops connections", { address: "10.0.0.3:8300" }, inconclusive],
  ["has another CA", { tlsError: new TlsHandshakeError("x509", {}) }, inconclusive],
  [
    "is of another datacenter",
    { tlsError: new TlsHandshakeError("x509", { certificate: "dc2" }) },
    "allowed",
  ],
  [
    "cannot be dialed for lack of sockets",
    { tlsError: new NetworkError("", { errno: "EMFILE", address: "", cause: 0 }) },
    "cannot dial",
  ],
  ["reveals a bug", { tlsError: new TypeError("bug") }, "TypeError"],
])("an awaited restore whose server %s", async (_, scenario, expected) => {
  const { lastIndex: LastIndex, address = "10.0.0.1:8300", ownHost = "10.0.0.2", tlsError } = scenario;
  const stats = Promise.withResolvers<RaftStats>();
  if (LastIndex !== undefined) stats.resolve(RaftStats.make({ LastIndex }));
  const { net, network, clock } = await startTestRpcServer({
    methods: [testMethod(statusRaftStats, () => stats.promise)],
  });
  await network.host("10.0.0.3").listen({ host: "10.0.0.3", port: 8300 }, (one) => one.destroy());
  const addresses = { rpcAdvertise: { host: ownHost, port: 8300 }, rpcBind: { host: "0.0.0.0" } };
  const tls = tlsError && { secured: (): Net => ({ ...net, connect: () => Promise.reject(tlsError) }) };
  const deps = { config: { addresses } as unknown as Config, net, clock, tls };
  const outcome = requireNoOtherLog(deps, [address]).then(() => "allowed", String);
  await clock.pass(5_000);
  expect(await outcome).toContain(expected);
});
