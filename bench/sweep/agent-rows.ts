/** Rows of the client agent's own state, its events and its listeners. */
import { readFileSync } from "node:fs";
import { Agent } from "node:https";
import { HttpClient } from "../support/http-client.ts";
import { ports } from "../support/cluster.ts";
import { appToken, type Datacenter } from "./datacenter.ts";
import { each, populate, requireText, type Operation, type Row } from "./row.ts";

async function requestOnNewConnection(url: string, agent?: Agent): Promise<void> {
  using http = new HttpClient(url, { "X-Consul-Token": appToken }, agent);
  await http.get("/v1/status/leader");
}

function prepareTlsConnection({ client, caFile }: Datacenter): Operation {
  const url = `https://${client.address}:${ports.https}`;
  // Consul 1.16 has no post-quantum key exchange, so neither program is offered one.
  const options = { ca: readFileSync(caFile), servername: "localhost", ecdhCurve: "X25519:P-256" };
  // A new agent has no TLS session to resume.
  return () => requestOnNewConnection(url, new Agent({ ...options, keepAlive: true }));
}

async function prepareLocalServices({ app, server }: Datacenter): Promise<Operation> {
  const count = 200;
  await populate(count, (at) =>
    app.put("/v1/agent/service/register", { Name: `local-${at}`, Port: 1_000 + at, Tags: ["blue"] }),
  );
  await server.untilLists("/v1/catalog/services", '"local-', count);
  return () => requireText(app.get("/v1/agent/services"), "local-0");
}

export const agentRows: readonly Row[] = [
  { name: "event fire", count: 100, prepare: each(({ app }, at) => app.put("/v1/event/fire/deploy", at)) },
  { name: "agent self", count: 100, prepare: each(({ app }) => app.get("/v1/agent/self")) },
  { name: "agent metrics", count: 100, prepare: each(({ app }) => app.get("/v1/agent/metrics")) },
  { name: "agent members", count: 300, prepare: each(({ app }) => app.get("/v1/agent/members")) },
  { name: "new connection", count: 300, prepare: each(({ client }) => requestOnNewConnection(client.url)) },
  { name: "new TLS connection", count: 100, prepare: prepareTlsConnection },
];

export const largeAgentRows: readonly Row[] = [
  { name: "agent services, 200", count: 100, prepare: prepareLocalServices },
];
