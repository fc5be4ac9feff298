/** Compares what applications receive through patches with what the leader renders without derived values. */
import { registerCommand } from "../../../src/fsm/catalog/catalog-commands.ts";
import { peeringWrite } from "../../../src/fsm/peering/peering-commands.ts";
import { encodeCommand } from "../../../src/fsm/propose.ts";
import { must } from "../../../src/lib/assert.ts";
import { Retention } from "../../../src/lib/retention/retention.ts";
import { NodeService } from "../../../src/wire/definitions/service.ts";
import { Peering, PeeringWriteRequest } from "../../../src/wire/peering/structs.ts";
import { RegisterRequest } from "../../../src/wire/structs/catalog.ts";
import { leaderOf } from "../../cluster/convergence.ts";
import type { SimHost } from "../../cluster/host.ts";
import { Violation } from "../../raft/violation.ts";
import type { Context } from "../applications/context.ts";
import { dig } from "../dns.ts";
import { patched } from "../scenario.ts";
import { headers, secrets, type Data } from "./data.ts";
import { routes } from "./readers.ts";

type Step = (context: Context) => Promise<unknown>;

interface FieldChange {
  /** HTTP paths and DNS questions that depend on the field. */
  readonly reads: readonly string[];
  readonly prepare?: Step;
  readonly steps: readonly Step[];
}

/** Time until a write has reached the followers and the agent cache. */
const settleMs = 1_500;
const question = "A green.web.service.dc1.consul";
const leader = ({ cluster }: Context): SimHost => must(leaderOf(cluster.servers.slice(0, -1)), "dc1 is calm");
const write =
  (line: string, body?: object): Step =>
  (context) =>
    context.require(leader(context), line, { headers, body });
const register = (Node: string, more: object): Step =>
  write("PUT /v1/catalog/register", { Node, Address: "192.0.2.200", ...more });
const link = (...names: readonly string[]): Step =>
  write("PUT /v1/config", {
    Kind: "terminating-gateway",
    Name: "exit",
    Services: names.map((Name) => ({ Name })),
  });
/** Writes what only a peering stream may write. */
const commit =
  (command: Uint8Array): Step =>
  (context) =>
    must(leader(context).core?.consensus, "a leader runs").propose(command);

function importInstance(name: string): Step {
  const Service = NodeService.make({ ID: name, Service: name, PeerName: "east" });
  const node = { Node: name, Address: "192.0.2.201", PeerName: "east" };
  return commit(encodeCommand(registerCommand, RegisterRequest.make({ ...node, Service })));
}

const peering = Peering.make({ ID: "33333333-0000-4000-8000-000000000000", Name: "east" });

/** Changes of each field beside a reply's list. All but `OwnerWeights` leave that list as it is. */
export const fieldChanges: Readonly<Record<string, FieldChange>> = {
  HealthFloor: {
    reads: [question, ...["", "&cached", "&limit=200"].map((more) => `health/service/web?passing${more}`)],
    steps: [
      ...[97, 100].map((MinHealthyPercent) => write("PUT /v1/health/floor/web", { MinHealthyPercent })),
      write("DELETE /v1/health/floor/web"),
    ],
  },
  Gateways: {
    reads: ["internal/ui/services?"],
    prepare: register("edge", { Service: { Service: "exit", Kind: "terminating-gateway", Port: 1 } }),
    steps: [link("web"), link("row-0"), link()],
  },
  ImportedDump: {
    reads: ["internal/ui/nodes?summary"],
    prepare: commit(encodeCommand(peeringWrite, PeeringWriteRequest.make({ Peering: peering }))),
    steps: ["a", "b"].map(importInstance),
  },
  ImportedNodes: { reads: ["internal/ui/services?"], steps: ["c", "d"].map(importInstance) },
  NodeServices: {
    reads: ["catalog/node/hub?", "catalog/node-services/hub?"],
    steps: [register("hub", { NodeMeta: { rack: "a" } })],
  },
  OwnerWeights: {
    reads: ["catalog/node-services/hub?"],
    steps: [write("PUT /v1/override/node-weight/hub?weight=7")],
  },
  ResultsFilteredByACLs: {
    reads: ["kv/row?recurse"],
    steps: [write("PUT /v1/kv/row-none", {}), write("DELETE /v1/kv/row-none")],
  },
};

export async function checkResponses(context: Context, data: Data): Promise<void> {
  const rows: FieldChange = {
    reads: [question, ...Object.values(routes).map(([path]) => path)].filter(
      (path) => !path.startsWith("coordinate"),
    ),
    steps: [() => data.changeVisible(leader(context))],
  };
  for (const [field, { reads, prepare, steps }] of Object.entries({ rows, ...fieldChanges })) {
    await prepare?.(context);
    let last = await compare(context, reads);
    for (const step of steps) {
      await step(context);
      const next = await compare(context, reads);
      if (next !== last) context.count(`changed ${field}`);
      last = next;
    }
  }
}

/** Returns all expected responses, without their indexes. */
async function compare(context: Context, reads: readonly string[]): Promise<string> {
  const { cluster } = context;
  await cluster.sleep(settleMs);
  const follower = must(
    cluster.servers.find((one) => one !== leader(context)),
    "dc1 has followers",
  );
  let all = "";
  for (const read of reads) {
    const expected = await render(context, read);
    for (const host of [cluster.client, follower, must(cluster.servers.at(-1), "dc2 has a server")]) {
      if (read.includes("cached") && host !== cluster.client) continue;
      if ((await receive(context, host, read)) !== expected)
        throw new Violation(`an application at ${host.name} receives another response for ${read}`);
    }
    all += expected.replace(/^\d+/u, "");
  }
  return all;
}

async function render(context: Context, read: string): Promise<string> {
  using _fresh = patched(Retention.prototype, "deriveWork", () => (_source, _variant, compute) => compute());
  return await receive(context, leader(context), read.replace("&cached", ""));
}

async function receive(context: Context, host: SimHost, read: string): Promise<string> {
  if (read === question) {
    const { answers } = must(await dig(context.cluster, host, read), "a calm cluster resolves names");
    return JSON.stringify(answers.map((one) => JSON.stringify(one)).toSorted());
  }
  // Only a token without hidden rows sees imported ones.
  const sending = { headers: read.startsWith("internal") ? headers : { "x-consul-token": secrets[0] ?? "" } };
  const reply = await context.require(host, `GET /v1/${read}&dc=dc1`, sending);
  const compared = Object.entries(reply.headers ?? {}).filter(([name]) =>
    /leader|filtered|floor/iu.test(name),
  );
  return `${reply.index} ${JSON.stringify(compared)} ${reply.text}`;
}
