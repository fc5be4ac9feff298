/** The benchmarks' launchers must refuse an agent without its runtime settings. The test responds in its place. */
import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { haveLinux } from "../../tools/harness/host-needs.ts";
import { LoopbackHost } from "../../tools/harness/launch.ts";
import { enterShellProgram } from "../../tools/harness/shell-program.ts";
import { Agent } from "../snapshot-memory/agent.ts";
import { Cluster, ports } from "./cluster.ts";

const hasLinux = haveLinux();
const refusal = "without its runtime settings";

function onceStarted(body: unknown): Response {
  return existsSync("started") ? Response.json(body) : new Response("");
}

test.if(hasLinux)("a cluster refuses its server", async () => {
  using program = enterShellProgram("Proconsul");
  await using cluster = new Cluster();
  const hostname = cluster.addressOf(0);
  using _server = Bun.serve({ hostname, port: ports.http, fetch: () => onceStarted([hostname]) });

  expect(await rejection(cluster.start({ program: program.path, serverCount: 1 }))).toThrow(refusal);
});

test.if(hasLinux)("the benchmark of snapshots refuses its agent", async () => {
  using program = enterShellProgram("Proconsul");
  await using agent = new Agent(await LoopbackHost.reserve(), program.path, "leader");
  const port = agent.host.port("http");
  using _server = Bun.serve({ hostname: "127.0.0.1", port, fetch: () => onceStarted([]) });

  expect(await rejection(agent.untilServes("/"))).toThrow(refusal);
});
