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

test("a request from a clock that is ahead does not remove a later registration at the next join", async () => {
  await using cluster = new Cluster(loopbackNetwork(2));
  const serverArgs = ["-server", "-bootstrap-expect=1", "-grpc-port=-1"];
  const server = apiOf(cluster.start({ name: "s1", host: 1, args: serverArgs }));
  const startClient = async (): Promise<ClusterAgent> => {
    const agent = cluster.start({ name: "c1", host: 2, args: [] });
    await apiOf(agent).until("GET agent/self", /^200/u);
    await apiOf(agent).json(`PUT agent/join/${cluster.network.address(1)}`);
    return agent;
  };
  const requestRemoval = (ServiceID: string, RequestedAt: number): Promise<unknown> =>
    server.json("PUT event/fire/_proconsul_deregister?node=c1", { ServiceID, RequestedAt });

  await server.until("GET status/leader", /8300/u);
  const first = await startClient();
  for (const Name of ["web", "marker"]) await apiOf(first).json("PUT agent/service/register", { Name });
  const aheadMs = Date.now() + 3_600_000;
  await requestRemoval("web", aheadMs);
  await apiOf(first).until("GET agent/service/web", /^404/u);
  await apiOf(first).json("PUT agent/service/register", { Name: "web" });
  await apiOf(first).json("PUT agent/leave");
  await until("the agent has ended", () => !first.isRunning());

  await requestRemoval("marker", aheadMs);
  const second = apiOf(await startClient());
  await second.until("GET agent/service/marker", /^404/u);
  // Queues behind the removals.
  await second.json("PUT agent/service/register", { Name: "z" });
  expect(Object.keys(await second.json("GET agent/services")).toSorted()).toEqual(["web", "z"]);
}, 180_000);
