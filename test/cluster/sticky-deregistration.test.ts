/** Sticky deregistrations that are requested while their agent is down. */
import { expect, test } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { ApiCaller } from "../support/api-caller.ts";

const apiOf = ({ url }: ClusterAgent): ApiCaller => new ApiCaller({ httpUrl: url });

test("a restarted agent drops what was deregistered meanwhile, and keeps later registrations", async () => {
  await using cluster = new Cluster(loopbackNetwork(2));
  const serverArgs = ["-server", "-bootstrap-expect=1", "-grpc-port=-1"];
  const server = apiOf(cluster.start({ name: "s1", host: 1, args: serverArgs }));
  const startClient = async (): Promise<ClusterAgent> => {
    const agent = cluster.start({ name: "c1", host: 2, args: [] });
    await apiOf(agent).until("GET agent/self", /^200/u);
    return agent;
  };
  const register = async (api: ApiCaller, Name: string): Promise<void> => {
    await api.json("PUT agent/service/register", { Name });
    await api.json("PUT agent/check/register", { Name: `${Name}-disk`, TTL: "1h" });
  };
  const join = `PUT agent/join/${cluster.network.address(1)}`;

  await server.until("GET status/leader", /8300/u);
  const first = await startClient();
  await apiOf(first).json(join);
  for (const name of ["gone", "renewed", "restored"]) await register(apiOf(first), name);
  await server.until("GET health/node/c1", /restored-disk/u);
  // A graceful leave keeps the server from reconnecting, and the agent from rejoining by itself.
  await apiOf(first).json("PUT agent/leave");
  await until("the agent has ended", () => !first.isRunning());

  for (const name of ["gone", "renewed", "restored"]) {
    await server.json("PUT catalog/deregister?sticky", { Node: "c1", ServiceID: name });
    await server.json("PUT catalog/deregister?sticky", { Node: "c1", CheckID: `${name}-disk` });
  }

  const second = await startClient();
  await register(apiOf(second), "restored");
  await second.end("SIGKILL");
  const third = apiOf(await startClient());
  await register(third, "renewed");
  await third.json(join);

  const namesOf = async (kind: string): Promise<string[]> =>
    Object.keys(await third.json(`GET agent/${kind}`)).toSorted();
  await until("the events have arrived", async () => !(await namesOf("checks")).includes("gone-disk"));
  // Queues behind the removals.
  await register(third, "z");
  expect(await namesOf("services")).toEqual(["renewed", "restored", "z"]);
  expect(await namesOf("checks")).toEqual(["renewed-disk", "restored-disk", "z-disk"]);
}, 180_000);
