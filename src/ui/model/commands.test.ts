import { expect, test } from "bun:test";
import { listCommands, readCommands } from "./kv/commands.ts";
import { shellWord } from "../../lib/text/shell-word.ts";
import { cliCommand, curlCommand, digCommand, dnsNameOf, lookupNameOf } from "./commands.ts";

const defaults = { origin: "http://127.0.0.1:8500", datacenter: "", hasTokens: false };
const other = { origin: "https://agent.example", datacenter: "dc2", hasTokens: true };

test.each([
  ["web-1", "web-1"],
  ["a b", "'a b'"],
  ["it's; rm $HOME `x`", String.raw`'it'\''s; rm $HOME ` + "`x`'"],
  ["", "''"],
  ["a\u0003b'\n", String.raw`$'a\003b\047\012'`],
])("the word %j is quoted as %s", (word, shown) => {
  expect(shellWord(word)).toBe(shown);
});

test("commands include the agent address, the datacenter and the token variable", () => {
  expect(curlCommand(defaults, "/v1/health/service/web?passing")).toBe(
    "curl 'http://127.0.0.1:8500/v1/health/service/web?passing'",
  );
  expect(curlCommand(other, "/v1/health/service/it's")).toBe(
    `curl -H "X-Consul-Token: $CONSUL_HTTP_TOKEN" 'https://agent.example/v1/health/service/it%27s?dc=dc2'`,
  );
  expect(curlCommand(defaults, "/v1/a", { method: "PUT", json: { Node: "it's" } })).toBe(
    String.raw`curl -X PUT -d '{"Node":"it'\''s"}' http://127.0.0.1:8500/v1/a`,
  );
  expect(cliCommand(defaults, "catalog nodes", ["-service=a b"])).toBe(
    "proconsul catalog nodes '-service=a b'",
  );
  expect(cliCommand(other, "catalog services")).toBe(
    "proconsul catalog services -http-addr=https://agent.example -datacenter=dc2",
  );
});

test("a name is never parsed as a flag", () => {
  const name = "-http-addr=http://elsewhere/";
  expect(listCommands(defaults, name).CLI).toBe(`proconsul kv get -keys -- ${name}`);
  expect(readCommands(other, name).CLI).toBe(
    `proconsul kv get -http-addr=https://agent.example -datacenter=dc2 -- ${name}`,
  );
  const listener = { host: "127.0.0.1", port: 8600, domain: "consul" };
  expect(digCommand(listener, "-f.node.consul", "A")).toBe("dig @127.0.0.1 -p 8600 -q -f.node.consul A");
  expect(digCommand(listener, "a;b.query.consul")).toBe("dig @127.0.0.1 -p 8600 'a;b.query.consul' SRV");
});

test.each(["//elsewhere/", "@elsewhere/", "http://elsewhere/"])(
  "the path %s cannot change the host",
  (path) => {
    expect(curlCommand(defaults, path)).toStartWith("curl http://127.0.0.1:8500/");
  },
);

test("keys are encoded segment by segment", () => {
  expect(readCommands(defaults, "a b/it's?#").curl).toBe(
    "curl 'http://127.0.0.1:8500/v1/kv/a%20b/it%27s%3F%23?raw'",
  );
});

test("a service has a DNS name only if its name is a valid label", () => {
  const listener = { host: "127.0.0.1", port: 8600, domain: "consul" };
  const name = dnsNameOf("web", { domain: "consul", datacenter: "" });
  expect(name).toBe("web.service.consul");
  expect(digCommand(listener, name ?? "")).toBe("dig @127.0.0.1 -p 8600 web.service.consul SRV");
  expect(dnsNameOf("web", { domain: "consul", datacenter: "dc2" })).toBe("web.service.dc2.consul");
  expect(dnsNameOf("web", { domain: "consul", datacenter: "dc2", peer: "east" })).toBe(
    "web.service.east.peer.consul",
  );
  expect(dnsNameOf("web shop", { domain: "consul", datacenter: "" })).toBeUndefined();
});

test("the DNS name of a node or a query has the agent's domain, and the page's datacenter or peer", () => {
  expect(lookupNameOf("n1", "node", { domain: "corp", datacenter: "" })).toBe("n1.node.corp");
  expect(lookupNameOf("n1", "node", { domain: "corp", datacenter: "", peer: "east" })).toBe(
    "n1.node.east.peer.corp",
  );
  expect(lookupNameOf("db", "query", { domain: "corp", datacenter: "dc2" })).toBe("db.query.dc2.corp");
});
