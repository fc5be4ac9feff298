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
  readonly resolve?: Net["resolve"];
}

/** Returns the refusal, or "allowed" and the warning. */
async function check(scenario: Scenario, origin: "named" | "remembered"): Promise<string> {
  const { lastIndex: LastIndex, address = "10.0.0.1:8300", ownHost = "10.0.0.2", tlsError } = scenario;
  const stats = Promise.withResolvers<RaftStats>();
  if (LastIndex !== undefined) stats.resolve(RaftStats.make({ LastIndex }));
  const { net, network, clock } = await startTestRpcServer({
    methods: [testMethod(statusRaftStats, () => stats.promise)],
  });
  await network.host("10.0.0.3").listen({ host: "10.0.0.3", port: 8300 }, (one) => one.destroy());

  const addresses = {
    rpcAdvertise: { host: ownHost, port: 8300 },
    serfLanAdvertise: { host: ownHost, port: 8301 },
    rpcBind: { host: "0.0.0.0" },
  };
  const tls = tlsError && { secured: (): Net => ({ ...net, connect: () => Promise.reject(tlsError) }) };
  const { resolve = async (host) => [host] } = scenario;
  const config = { addresses, nodeName: "s1" } as unknown as Config;
  const servers = { named: [], remembered: [], markerPath: "MARKER", [origin]: address.split("\n") };
  const outcome = requireNoOtherLog({ config, net: { ...net, resolve }, clock, tls }, servers).then(
    (warning) => `allowed: ${warning || "no warning"}`,
    String,
  );
  await clock.pass(3_500);
  return outcome;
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
  expect(await check(scenario, "named")).toContain(expected);
});

const silent = (address: string): string =>
  `allowed: These former servers did not say whether they have a log: ${address}.`;
const unresolved = new NetworkError("", { errno: "ENOTFOUND", address: "", cause: 0 });
const many = Array.from({ length: 21 }, (_, at) => `10.0.0.1:${at + 1}`);

test.each<[string, Scenario, string]>([
  ["has a log", { lastIndex: 1 }, "10.0.0.1:8300 has a log"],
  ["is known by its gossip port", { lastIndex: 1, address: "10.0.0.1:8301" }, "10.0.0.1:8300 has a log"],
  [
    "is known by a name",
    {
      lastIndex: 1,
      address: "10.0.0.3:8300\nservers",
      resolve: async (name) => ["10.0.0.3", name.replace("servers", "10.0.0.1")],
    },
    "delete these lines from MARKER, and repeat the restore: servers",
  ],
  ["has no log", { lastIndex: 0 }, "no warning"],
  ["is this one", { lastIndex: 1, ownHost: "10.0.0.1", address: "10.0.0.1" }, "no warning"],
  ["is a cloud query, which may hold secrets", { address: "provider=aws secret_access_key=a" }, "no warning"],
  ["is a cloud query of two lines", { address: "provider=aws\nsecret_access_key=a" }, "no warning"],
  ["has been deleted from the marker", { address: "" }, "no warning"],
  ["is down", { address: "10.0.0.1:1" }, silent("10.0.0.1:1")],
  ["is down with many others", { address: many.join("\n") }, "10.0.0.1:20, and more."],
  ["is frozen", {}, silent("10.0.0.1:8300")],
  ["drops connections", { address: "10.0.0.3:8300\n10.0.0.3:8301" }, silent("10.0.0.3:8300")],
  ["has another CA", { lastIndex: 1, tlsError: new TlsHandshakeError("x509", {}) }, silent("10.0.0.1:8300")],
  ["has lost its name", { address: "old", resolve: () => Promise.reject(unresolved) }, silent("old")],
  [
    "has a silent resolver",
    { address: "old", resolve: () => Promise.withResolvers<[]>().promise },
    silent("old"),
  ],
  ["reveals a bug", { resolve: () => Promise.reject(new TypeError("bug")) }, "TypeError"],
])("an awaited restore whose remembered server %s", async (_, scenario, expected) => {
  expect(await check(scenario, "remembered")).toContain(expected);
});
