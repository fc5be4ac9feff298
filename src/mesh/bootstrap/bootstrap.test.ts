import { describe, expect, test } from "bun:test";
import { bootstrapText } from "./bootstrap.ts";
import type { BootstrapArgs, GivenJson } from "./args.ts";

const facts: BootstrapArgs = {
  proxyId: "web-sidecar-proxy",
  nodeName: "",
  cluster: "web",
  sourceService: "web",
  namespace: "default",
  partition: "default",
  datacenter: "dc1",
  token: "secret",
  agent: { host: "127.0.0.1", port: 8502 },
  authorities: undefined,
  admin: { host: "127.0.0.1", port: 19000 },
  adminLogPath: "/dev/null",
  accessLogs: undefined,
  readyAddress: "",
  prometheus: { backendPort: "", scrapePath: "/metrics", caFile: "", caPath: "", certFile: "", keyFile: "" },
  omitsDeprecatedTags: false,
};

interface Found {
  readonly [name: string]: Found;
}

function made(config: GivenJson = {}, changes: Partial<BootstrapArgs> = {}): Found {
  const request = {
    facts: { ...facts, ...changes },
    config,
    env: { HOST_IP: "10.0.0.9" },
    warn: () => undefined,
  };
  return JSON.parse(bootstrapText(request)) as Found;
}

const namesOf = (list: unknown): readonly unknown[] =>
  (list as readonly { readonly name: unknown }[]).map(({ name }) => name);

/** Returns the value that the stats tag `name` extracts from a metric name. */
function labelOf(name: string, metric: string): string | undefined {
  const tags = made()["stats_config"]?.["stats_tags"] as unknown as readonly Readonly<
    Record<string, string>
  >[];
  const rule = tags.find(({ tag_name: tag }) => tag === name)?.["regex"];
  return rule === undefined ? undefined : (new RegExp(rule, "u").exec(metric)?.[2] ?? undefined);
}

test("sets the node identity and the agent cluster", () => {
  const { node, static_resources: resources, dynamic_resources: dynamic } = made();
  expect(node).toMatchObject({ id: "web-sidecar-proxy", cluster: "web" } as never);
  expect(resources?.["clusters"]).toMatchObject([{ name: "local_agent" }] as never);
  expect(JSON.stringify(dynamic)).toContain('{"key":"x-consul-token","value":"secret"}');
  expect(JSON.stringify(made({}, { agent: "/run/grpc.sock" }))).toContain(
    '{"pipe":{"path":"/run/grpc.sock"}}',
  );
});

test("keeps TLS without CA certificates, but omits the empty bundle that Envoy 1.35 rejects", () => {
  const clusters = JSON.stringify(made({}, { authorities: "" })["static_resources"]);
  expect(clusters).toContain("UpstreamTlsContext");
  expect(clusters).not.toContain("trusted_ca");
});

const cluster = "cluster.f8~v2.pong.default.dc2.internal.1-2.consul.bind_errors";
test.each([
  ["consul.destination.custom_hash", cluster, "f8"],
  ["consul.destination.service_subset", cluster, "v2"],
  ["consul.destination.service", cluster, "pong"],
  ["consul.destination.datacenter", cluster, "dc2"],
  ["consul.destination.routing_type", cluster, "internal"],
  ["consul.destination.trust_domain", cluster, "1-2"],
  ["consul.destination.target", cluster, "f8~v2.pong.default.dc2"],
  ["consul.destination.full_target", cluster, "f8~v2.pong.default.dc2.internal.1-2"],
  ["consul.destination.peer", "cluster.pong.default.far.external.1-2.consul.x", "far"],
  ["consul.upstream.service", "tcp.upstream.db.dc1.downstream_cx_total", "db"],
  ["consul.service", cluster, "pong"],
])("%s of %s is %s", (name, metric, label) => {
  expect(labelOf(name, metric)).toBe(label);
});

describe("proxy settings", () => {
  test("add metrics listeners that share one admin cluster", () => {
    const config = { envoy_prometheus_bind_addr: "0.0.0.0:9102", envoy_stats_bind_addr: "0.0.0.0:9103" };
    const resources = made(config)["static_resources"];
    expect(namesOf(resources?.["clusters"])).toEqual(["local_agent", "self_admin"]);
    expect(namesOf(resources?.["listeners"])).toEqual([
      "envoy_prometheus_metrics_listener",
      "envoy_metrics_listener",
    ]);
  });

  test("add stats sinks and tags", () => {
    const config = {
      envoy_dogstatsd_url: "udp://${HOST_IP}:8125",
      envoy_stats_tags: ["canary", "local_cluster=x"],
    };
    const full = JSON.stringify(made(config));
    expect(full).toContain('{"socket_address":{"address":"10.0.0.9","port_value":8125}}');
    expect(full).toContain('{"tag_name":"canary","fixed_value":"1"}');
    expect(full).not.toContain('{"tag_name":"local_cluster","fixed_value":"web"}');
  });

  test("add comma-separated custom resources", () => {
    const config = { envoy_extra_static_clusters_json: '{"name": "a"}, {"name": "b"}' };
    expect(namesOf(made(config)["static_resources"]?.["clusters"])).toEqual(["local_agent", "a", "b"]);
  });

  test("can replace the bootstrap with a template", () => {
    const envoy_bootstrap_json_tpl =
      '{"id": "{{ .ProxyID }}", "tls": {{ .AgentTLS }}{{ if .Token }}, "t": "{{ .Token }}"{{ end }}}';
    expect(made({ envoy_bootstrap_json_tpl })).toEqual({
      id: "web-sidecar-proxy",
      tls: false,
      t: "secret",
    } as never);
  });

  test.each([
    [{ envoy_extra_static_clusters_json: "{" }, "failed to parse envoy_extra_static_clusters_json: "],
    [
      { envoy_statsd_url: "tcp://a:1" },
      'unsupported address protocol "tcp" for envoy.stat_sinks.statsd sink',
    ],
    [
      { envoy_prometheus_bind_addr: "9102" },
      'invalid envoy_prometheus_metrics bind address: "9102" is not HOST:PORT',
    ],
    [{ envoy_bootstrap_json_tpl: "{{ nope }}" }, "envoy_bootstrap_json_tpl is invalid: "],
  ])("are rejected if invalid: %j", (config, reason) => {
    expect(() => made(config)).toThrow(reason);
  });
});
