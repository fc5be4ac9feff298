/** Moves a cluster from `cluster init` through three years, in which nobody edits a file or renews a certificate. */
import { expect, test } from "bun:test";
import { must } from "../../src/lib/assert.ts";
import { have } from "../../tools/harness/needs.ts";
import { clockLibrary } from "../../tools/torture/clocks.ts";
import { JoinedCluster } from "./year-joined-cluster.ts";
import type { LocalMachine } from "../../tools/harness/local-machine.ts";

const library = clockLibrary();
const isReady = have("clocks that jump", library === undefined ? "libfaketime is not installed" : undefined);

const newest = (servers: readonly LocalMachine[]): LocalMachine =>
  must(servers.at(-1), "the cluster has servers");
const issuedCount = ({ output }: LocalMachine): number =>
  output.match(/issued a new certificate/gu)?.length ?? 0;

function untilVoters(cluster: JoinedCluster, servers: readonly LocalMachine[]): Promise<void> {
  const wanted = servers.map(({ name }) => name).join();
  return cluster.until(`the voters ${wanted}`, async () => {
    const { Servers } = await cluster.call<{ Servers: { Node: string; Voter: boolean }[] }>(
      newest(servers),
      "GET /v1/operator/raft/configuration",
    );
    return (
      Servers.map(({ Node, Voter }) => (Voter ? Node : ""))
        .toSorted()
        .join() === wanted
    );
  });
}

/** Steps the clock under the running servers, and waits until each has renewed. */
async function renewAt(cluster: JoinedCluster, servers: readonly LocalMachine[], day: number): Promise<void> {
  const before = servers.map(issuedCount);
  cluster.setDay(day);
  await cluster.until(`renewals on day ${day}`, () =>
    servers.every((one, at) => issuedCount(one) !== before[at]),
  );
}

/** Writes a key through the client, and waits until a new service of it is healthy in the catalog. */
async function verify(cluster: JoinedCluster, client: LocalMachine, name: string): Promise<void> {
  await cluster.until(`a write: ${name}`, () => cluster.call(client, `PUT /v1/kv/${name}`, 1));
  await cluster.call(client, "PUT /v1/agent/service/register", { Name: name });
  await cluster.until(
    `a service: ${name}`,
    async () =>
      (await cluster.call<unknown[]>(client, `GET /v1/health/service/${name}?passing`)).length === 1,
  );
}

test.skipIf(!isReady)(
  "a joined cluster outlives its certificates, its servers and a year without power",
  async () => {
    await using cluster = new JoinedCluster(library ?? "");
    const servers = [await cluster.init("server-1")];
    const addServer = async (number: number): Promise<void> => {
      servers.push(await cluster.join(`server-${number}`, newest(servers), ["-server"]));
      await untilVoters(cluster, servers);
    };
    await untilVoters(cluster, servers);
    for (const number of [2, 3]) await addServer(number);
    const client = await cluster.join("client-1", newest(servers));
    await verify(cluster, client, "created");

    // Each new server meets the others' renewed certificates, after the previous ones have expired.
    for (const [number, day] of [
      [4, 370],
      [5, 740],
      [6, undefined],
    ] as const) {
      if (day !== undefined) await renewAt(cluster, servers, day);
      await addServer(number);
      await cluster.leave(must(servers.shift(), "the cluster has servers"));
      await untilVoters(cluster, servers);
    }
    await verify(cluster, client, "replaced");

    await client.stop();
    client.launchAgent();
    await verify(cluster, client, "rebooted");
    // Readiness for systemd follows this line.
    await cluster.until("the join", () => client.output.includes("Join cluster completed"));

    // The client leaves, so no server looks for it, and it returns before any of them.
    await client.stop();
    for (const server of servers) await server.kill();
    cluster.setDay(1_110);
    client.launchAgent();
    await cluster.until("a failed join", () => client.output.includes("Join cluster failed"));
    for (const server of servers) server.launchAgent();
    await verify(cluster, client, "returned");
    for (const server of servers) {
      await cluster.until(`a write at ${server.name}`, () => cluster.call(server, "PUT /v1/kv/returned", 2));
      expect(issuedCount(server)).toBe(1);
    }
    expect(await cluster.call<string[]>(client, "GET /v1/kv/?keys")).toEqual([
      "created",
      "rebooted",
      "replaced",
      "returned",
    ]);
  },
  540_000,
);
