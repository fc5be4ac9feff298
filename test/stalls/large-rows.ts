/** Replies with few large rows. Their bytes count as steps, and each must hold room while it is sent. */
import { assert } from "../../src/lib/assert.ts";
import { smallReplyBytesMax } from "../../src/lib/scheduling/job.ts";
import { largeRowReplies } from "./reply-scenarios.ts";
import type { Group, Scenario } from "./scenario.ts";
import type { World } from "./world.ts";

const large = "x".repeat(60_000);

type Prepare = (world: World) => Promise<unknown>;

function request(name: string, body?: unknown): Scenario {
  const run = async (world: World): Promise<void> => {
    const { length } = await world.send(name.replace(/, .*/u, ""), body);
    assert(length > smallReplyBytesMax, `${name} has a large reply`);
    assert(world.replyRoomBytes > smallReplyBytesMax, `${name} holds room`);
  };
  return { name, run };
}

function reads(prepare: Prepare, ...paths: string[]): Scenario[] {
  return paths.map((path, at) => ({ ...request(`GET ${path}`), ...(at === 0 && { prepare }) }));
}

/** Sends one request for each row. A `*` in the line stands for the row's name. */
function each(line: string, bodyOf: (name: string) => unknown): Prepare {
  return async (world) => {
    for (let at = 0; at < world.size; at += 1)
      await world.send(line.replace("*", `r${at}`), bodyOf(`r${at}`));
  };
}

function stream(name: string, queryOf: () => string, prepare?: Prepare): Scenario {
  const run = async (world: World): Promise<void> => {
    const ending = new AbortController();
    const { body } = await world.open(`GET stream?${queryOf()}`, "", ending.signal);
    let bytes = 0;
    for await (const { length } of body as AsyncIterable<Uint8Array | string>)
      if ((bytes += length) > world.size * large.length) break;
    ending.abort();
  };
  return { name, run, ...(prepare && { prepare }) };
}

function keys(): Scenario[] {
  const getTree = { KV: { Verb: "get-tree", Key: "a/" } };
  const made = { index: "" };
  const writeVersions: Prepare = async (world) => {
    await world.send("PUT kv-history/limits", {
      MaxTotalBytes: 64 << 20,
      Rules: [{ Prefix: "", MaxVersions: 50, MaxAge: "1h" }],
    });
    await each("PUT kv/one", (name) => name + large)(world);
  };
  const writeBatch: Prepare = async (world) => {
    made.index = (await world.open("GET kv/one?keys")).headers["X-Consul-Index"] ?? "";
    const lines = Array.from(
      { length: world.size },
      (_, at) => `{"Verb":"set","Key":"b/${at}","Value":"${large}"}`,
    );
    await world.send("PUT kv-batch", lines.join("\n"));
  };
  return [
    ...reads(
      each("PUT kv/a/*", () => large),
      ...["", "&pretty", "&items", "&limit=99", "&match=r"].map((more) => `kv/a/?recurse${more}`),
    ),
    request("PUT txn, which reads", [getTree]),
    request("PUT txn, which also writes", [{ KV: { Verb: "set", Key: "k" } }, getTree]),
    ...reads(writeVersions, "kv/one?versions&values"),
    stream("GET stream, a snapshot", () => "topic=kv:a/"),
    stream("GET stream, one change", () => `topic=kv:b/&index=${made.index}`, writeBatch),
  ];
}

const register = (Node: string, ID: string, Service: string): object => ({
  Node,
  Address: "10.0.0.1",
  TaggedAddresses: Node === ID ? { note: large } : {},
  Service: { ID, Service, Port: 80, Tags: Node === ID ? [] : [large], Connect: { Native: true } },
  Check: { CheckID: ID, Name: "c", ServiceID: ID, Status: "passing", Output: large },
});

const catalog = [
  ...reads(
    each("PUT catalog/register", (name) => register("big", name, name)),
    "catalog/services",
    "catalog/node/big",
    "catalog/node-services/big",
    "health/node/big",
    "health/state/any",
    "internal/ui/nodes",
    "internal/ui/node/big",
    "internal/ui/services",
  ),
  ...reads(
    each("PUT catalog/register", (name) => register(name, name, "web")),
    "catalog/nodes",
    "catalog/service/web",
    "catalog/connect/web",
    "health/service/web",
    "health/connect/web",
    "health/checks/web",
  ),
  ...reads(
    each("POST query", (Name) => ({ Name, Service: { Service: "web", Tags: [`!${large}`] } })),
    "query",
    "query/r0/execute",
  ),
  ...reads(
    each("PUT agent/service/register", (ID) => ({ ID, Name: "local", Tags: [large], Check: { TTL: "1h" } })),
    "agent/services",
    "agent/checks",
  ),
];

const awsMethod = { Type: "aws-iam", Config: { BoundIAMPrincipalARNs: ["arn:aws:iam::1:role/a"] } };
const lists = [
  ...reads(
    each("PUT session/create", () => ({ Name: large, Node: "server", NodeChecks: [] })),
    "session/list",
    "session/node/server",
  ),
  ...reads(
    each("PUT acl/token", () => ({ Description: large })),
    "acl/tokens",
  ),
  ...reads(
    each("PUT acl/policy", (Name) => ({ Name, Description: large })),
    "acl/policies",
  ),
  ...reads(
    each("PUT acl/role", (Name) => ({ Name, Description: large })),
    "acl/roles",
  ),
  ...reads(
    each("PUT acl/auth-method", (Name) => ({ ...awsMethod, Name, Description: large })),
    "acl/auth-methods",
  ),
  ...reads(
    each("PUT acl/binding-rule", (BindName) => ({
      AuthMethod: "r0",
      BindType: "role",
      BindName,
      Description: large,
    })),
    "acl/binding-rules",
  ),
  ...reads(
    each("PUT config", (Name) => ({ Kind: "service-defaults", Name, ExternalSNI: large })),
    "config/service-defaults",
  ),
];

export const largeRows: Group = {
  size: 14,
  countsBytes: true,
  // The first 256 KiB, which show that a reply is large, and one slice.
  batchSteps: 3_000,
  scenarios: [...keys(), ...catalog, ...lists, ...largeRowReplies(large)],
};
