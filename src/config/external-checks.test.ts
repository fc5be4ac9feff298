import { expect, test } from "bun:test";
import type { Config } from "./config.ts";
import { exposureOf } from "./exposure.ts";
import { testLoad } from "./testing/kit.ts";

function load(external_checks: object): Config {
  return testLoad("-node=a -bind=127.0.0.1 -config-file=/a.json", { "/a.json": { external_checks } }).config;
}

test.each<[object, boolean | undefined]>([
  [{}, undefined],
  [{ enabled: true }, true],
  [{ enabled: true, allowed_networks: ["0.0.0.0/0"] }, true],
  [{ enabled: true, allowed_networks: ["10.0.0.0/8", "127.0.0.0/8"] }, true],
  [{ enabled: true, allowed_networks: ["10.0.0.0/8"], include_response_body: true }, true],
  [{ enabled: true, allowed_networks: ["10.0.0.0/8"] }, false],
])("the security finding of %j is open: %p", (settings, isOpen) => {
  const points = exposureOf(load(settings), { isRoot: false, isDataOpen: false, openFiles: [] });
  expect(points.find(({ name }) => name === "external checks")?.isOpen).toBe(isOpen);
});

test.each<[object, string]>([
  [{ allowed_networks: ["10.0.0.1"] }, "invalid cidr"],
  [{ ping_type: "smoke" }, "must be icmp or tcp"],
  [{ namespaces: ["*"] }, "external_checks.namespaces: Invalid namespace"],
  [{ ping_port: 0 }, "ping_port"],
  [{ kv_path: "/" }, "cannot be empty"],
  [{ node_probe_interval: "10ms" }, "node_probe_interval"],
  [{ https_cert_file: "/a" }, "must be set together"],
])("%j is refused", (settings, reason) => {
  expect(() => load(settings)).toThrow(reason);
});
