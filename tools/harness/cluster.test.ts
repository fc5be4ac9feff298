import { describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { Cluster, type ClusterAgent } from "./cluster.ts";
import { haveLoopbackRange } from "./host-needs.ts";
import { loopbackNetwork } from "./test-network.ts";

/** Longer than a test may take, so only the expected event can end a request. */
const patient = { timeoutMs: 3_600_000 };

/** Starts a process that opens no port. */
function startSilent(cluster: Cluster): ClusterAgent {
  writeFileSync(join(cluster.folder, "agent"), "exec sleep 600");
  return cluster.start({ name: "a", host: 1, args: [], program: "sh" });
}

describe.if(haveLoopbackRange())("a request to a starting agent", () => {
  test("waits for its port, but only until the first response", async () => {
    await using cluster = new Cluster(loopbackNetwork(1));
    const agent = startSilent(cluster);
    const early = agent.send("/v1/kv/a", { ...patient, method: "PUT", body: "sent" });
    expect(await rejection(agent.send("/v1/kv/a", { timeoutMs: 100 }))).toThrow();

    const server = Bun.serve({
      hostname: agent.address,
      port: 8500,
      fetch: async (request) => new Response(await request.text(), { headers: { connection: "close" } }),
    });
    expect((await early).text).toBe("sent");
    await server.stop(true);

    expect(await rejection(agent.send("/v1/kv/a", patient))).toThrow("ECONNREFUSED");
  });

  test("fails when the agent exits", async () => {
    await using cluster = new Cluster(loopbackNetwork(1));
    const agent = startSilent(cluster);
    const early = rejection(agent.send("/v1/kv/a", patient));
    await agent.end("SIGKILL");
    expect(await early).toThrow("ECONNREFUSED");
  });
});
