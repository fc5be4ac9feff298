import { expect, test } from "bun:test";
import { addressesInHosts, parseHosts, parseResolvConf, searchNames, portInServices } from "./host-files.ts";

test("hosts file lookup returns all addresses, ignoring case and comments", () => {
  const text =
    "127.0.0.1 localhost\n# 10.0.0.9 web\n10.0.0.1\tweb.test web # web2\r\n\n::1 Web.\n10.0.0.2 other\n";
  expect(addressesInHosts(parseHosts(text), "WEB.")).toEqual(["10.0.0.1", "::1"]);
  expect(addressesInHosts(parseHosts(text), "web2")).toEqual([]);
  expect(addressesInHosts(parseHosts(""), "web")).toEqual([]);
});

test.each([
  { conf: "", host: "web", names: ["web"] },
  { conf: "search a.test b.test.\n", host: "web", names: ["web.a.test", "web.b.test", "web"] },
  { conf: "search a.test\n", host: "web.x", names: ["web.x", "web.x.a.test"] },
  { conf: "search a.test\n", host: "web.", names: ["web"] },
  {
    conf: "domain old\nsearch a.test\noptions timeout:1 ndots:5\n",
    host: "web.x",
    names: ["web.x.a.test", "web.x"],
  },
])("$host is queried as $names", ({ conf, host, names }) => {
  expect(searchNames(host, parseResolvConf(conf), "me")).toEqual(names);
});

test.each([
  { conf: "nameserver 10.0.0.1\n", ownName: "me.corp.test", names: ["db.corp.test", "db"] },
  { conf: "", ownName: "me.", names: ["db"] },
  { conf: "search a.test\n", ownName: "me.corp.test", names: ["db.a.test", "db"] },
])("on $ownName, a short name is queried as $names", ({ conf, ownName, names }) => {
  expect(searchNames("db", parseResolvConf(conf), ownName)).toEqual(names);
});

test.each([
  { conf: "", timeoutMs: 10_000 },
  { conf: "options timeout:9\noptions timeout:2 attempts:3\n", timeoutMs: 6_000 },
  { conf: "options timeout:0 attempts:0\n", timeoutMs: 1_000 },
  { conf: "options timeout: attempts:x\n", timeoutMs: 10_000 },
])("a name server gets $timeoutMs ms for a name", ({ conf, timeoutMs }) => {
  expect(parseResolvConf(conf).serverTimeoutMs).toBe(timeoutMs);
});

test("service ports are looked up by protocol and name", () => {
  const text = "domain 53/tcp # names\ndomain 53/udp\nhttp\t80/tcp www\n";
  const portOf = (service: string): number | undefined => portInServices(text, service);
  expect(["udp/domain", "tcp/HTTP", "tcp/www", "udp/http", "tcp/80"].map(portOf)).toEqual([
    53,
    80,
    80,
    undefined,
    undefined,
  ]);
});
