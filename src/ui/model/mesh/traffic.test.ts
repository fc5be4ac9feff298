import { expect, test } from "bun:test";
import { figureIn, trafficQueries } from "./traffic.ts";

test("quotes in names are escaped in PromQL", () => {
  const { connections } = trafficQueries({ service: 'a"} or up{b="', datacenter: "dc1", protocol: "tcp" });
  const labels = [
    String.raw`consul_source_service="a\"} or up{b=\""`,
    'consul_source_datacenter="dc1"',
    'consul_source_namespace=~"default|"',
    'envoy_tcp_prefix="public_listener"',
  ];
  expect(connections).toBe(`sum(rate(envoy_tcp_downstream_cx_total{${labels.join(",")}}[5m]))`);
});

test("HTTP services are queried for requests, others for connections", () => {
  const figures = (protocol: string): readonly string[] =>
    Object.keys(trafficQueries({ service: "web", datacenter: "dc1", protocol }));
  expect(figures("grpc")).toEqual(["requests", "errors", "median", "slowest"]);
  expect(figures("tcp")).toEqual(["connections", "received", "sent"]);
});

test.each([
  [[{ value: [1_700_000_000, "1.5"] }], 1.5],
  [[{ value: [1_700_000_000, "NaN"] }], undefined],
  [[], undefined],
])("%j holds %p", (result, figure) => {
  expect(figureIn(result)).toBe(figure);
});
