/** A command that writes refuses a line with an option that it would drop, and no other line. */
import { expect, test } from "bun:test";
import { registry } from "./registry.ts";
import { runFake, type FakeWorld } from "./testing/fake-host.ts";

const agent: FakeWorld = { respond: ({ method }) => ({ body: method === "GET" ? "{}" : "true" }) };
const refusal = "Error: an option would be ignored, so nothing was changed.\n";

test.each([
  ["maint -enable -reason=kernel update", "/v1/agent/maintenance"],
  ["maint -enable true", "/v1/agent/maintenance"],
  ["maint -enable -reason false", "reason=false"],
  ["maint -enable -reason=was false", "reason=was"],
  ["maint -enable -reason -service", "reason=-service"],
  ["maint -enable -reason=kernel - service -rc1", "/v1/agent/maintenance"],
  ["maint -enable -- -service=web", "/v1/agent/maintenance"],
  ["maint -enable -- false", "/v1/agent/maintenance"],
  ["maint -enable -reason=right now -- -service=web", "/v1/agent/maintenance"],
  ["kv put -- args -token=a", "/v1/kv/args"],
  ["kv put -- -cas -flags=1", "/v1/kv/-cas"],
  ["kv delete -recurse false", "/v1/kv/false"],
  ["kv delete -- -recurse", "/v1/kv/-recurse"],
  ["event -name=deploy -- -node=a", "/v1/event/fire/deploy"],
  ["join -wan a b", "/v1/agent/join/b"],
  ["exec grep -verbose -node=a", "/v1/session/create"],
  ["lock jobs ./run -n=2 -verbose", "/v1/session/create"],
  ["lock jobs -- ./run -n=2", "/v1/session/create"],
])("%s still writes", async (line, target) => {
  const respond: FakeWorld["respond"] = (request) =>
    request.target.includes("/session/") ? { status: 403 } : (agent.respond?.(request) ?? {});
  const { sent } = await runFake(line.split(" "), { respond });
  const writes = sent.filter(({ method }) => method !== "GET");
  expect(writes.map((request) => request.target).join(" ")).toContain(target);
});

test.each([
  "kv add count -1",
  "queue push jobs -5",
  "queue push -- jobs -token=a",
  "queue run jobs ./work -verbose",
  "connect envoy -sidecar-for=web -- -address",
  "sites each members -token=a",
])("%s keeps the options after its argument", async (line) => {
  expect((await runFake(line.split(" "))).stderr).not.toContain(refusal);
});

test("a command that only reads warns", async () => {
  const { exit, stderr } = await runFake("operator autopilot get-config now -stale".split(" "), agent);
  expect([exit, stderr]).toEqual([0, expect.stringMatching(/^Warning: the last 2 words were ignored/u)]);
});

test.each([
  ["acl token create -policy-name=p -description=for contractor -expires-ttl=1h", "move -expires-ttl"],
  ["acl token create -policy-name=p -description for contractor --expires-ttl 1h", "Quote a value"],
  ["acl token create -policy-name=p -description -- contractor -expires-ttl=1h", "move -expires-ttl"],
  ["acl token create -policy-name=p –expires-ttl=1h", "is not a hyphen"],
  ["acl token create -policy-name=p -local true -secret=s3cret", "write -local=true"],
  ["acl token create -policy-name=p -local false", "write -local=false"],
  ["operator autopilot set-config -cleanup-dead-servers False", "write -cleanup-dead-servers=false"],
  ["maint -enable -reason=kernel update -service=web", "move -service"],
  ["maint -enable -reason=kernel update -service=web -- now", "move -service"],
  ["tls ca create -domain=a b -days=1", "move -days"],
  ["join a -wan", "move -wan"],
  ["intention create web -deny", "move -deny"],
  ["kv sync dir -dry-run", "move -dry-run"],
  ["acl set-agent-token agent -token=s3cret", "move -token"],
  ["kv put key -token=s3cret", "move -token"],
  ["kv put key --token s3cret", "move -token before them"],
  ["kv put key –token=s3cret", "is not a hyphen"],
  ["queue push jobs -delay=1h", 'put "--" before'],
  ["lock –n=2 jobs ./run", "is not a hyphen"],
])("%s fails before it writes", async (line, hint) => {
  const { exit, sent, files, stderr } = await runFake(line.split(" "), agent);
  expect({ exit, sent, files: files.size }).toEqual({ exit: 1, sent: [], files: 0 });
  expect(stderr).toStartWith(refusal);
  expect(stderr).toContain(hint);
  expect(stderr).not.toContain("s3cret");
});

test.each(["-enable", "-disable"])("maint %s api does not select the whole node", async (flag) => {
  const { exit, sent, stderr } = await runFake(["maint", flag, "api"], agent);
  expect([exit, sent, stderr]).toEqual([1, [], expect.stringContaining("-service=ID")]);
});

test("maint warns of a switch's value that it ignores", async () => {
  const { exit, stderr } = await runFake(["maint", "-enable", "true"], agent);
  expect([exit, stderr]).toEqual([0, expect.stringMatching(/^Warning: the last word.*-enable=true/su)]);
});

test("every command that writes refuses its options after a word, unless it passes them on", async () => {
  const exempt: string[] = [];
  for (const { name, load } of registry) {
    const page = (await load())?.page;
    const [flag] = Object.keys(page?.flags ?? {});
    if (page === undefined || page.writes === "nothing" || flag === undefined) continue;
    if ((page.valuesAt ?? page.childAt) !== undefined || page.hasTrailingFlags === true) exempt.push(name);
    else expect((await runFake([...name.split(" "), "a", `-${flag}`])).stderr, name).toStartWith(refusal);
  }

  expect(exempt.join(", ")).toBe("cluster join, connect envoy, exec, lock, queue run, sites each");
});
