import { expect, test } from "bun:test";
import { withSortedKeys } from "../lib/testing/outcome.ts";
import { recordCases } from "../lib/testing/recorded.ts";
import { proxyFilter, tcpFilter, type FilterContext, type FilterOptions } from "./envoy/filters.ts";

test("seeded options give the recorded Envoy filters", async () => {
  const summary = await recordCases(300, ({ oneOf }, record) => {
    const context: FilterContext = {
      logs: { ofListener: { unused: true }, ofFilter: oneOf([{}, { accessLog: [{ name: "log" }] }]) },
      tracing: oneOf([undefined, { provider: { name: "zipkin" } }]),
      source: { ads: {} },
      maxRequestHeadersKb: oneOf([0, 96]),
    };
    const options: FilterOptions = {
      protocol: oneOf(["", "tcp", "http", "http", "http2", "grpc"]),
      label: oneOf(["db", "a:b:c"]),
      scope: oneOf(["", "upstream.", "x:y."]),
      routeName: "route",
      cluster: oneOf([undefined, "", "cluster"]),
      ...oneOf([{}, { action: { timeout: "0s" } }]),
      ...oneOf([{}, { path: "/health" }, { path: "" }]),
      ...oneOf([{}, { httpFilters: [{ name: "jwt" }, { name: "rbac" }] }]),
      ...oneOf([{}, { normalization: { normalizePath: true } }]),
      ...oneOf([{}, { maxRequestHeadersKb: 0 }, { maxRequestHeadersKb: 80 }]),
      ...oneOf([{}, { stripsPort: false }, { stripsPort: true }]),
      ...oneOf([{}, { clientDetails: "APPEND_FORWARD" }, { clientDetails: "SANITIZE_SET" }] as const),
    };
    // As text, since Envoy tells a zero value from an absent field.
    const filters = [proxyFilter(context, options), tcpFilter(context, options)];
    record(`protocol ${options.protocol}`, JSON.stringify(withSortedKeys(filters)), context, options);
  });
  expect(summary).toMatchInlineSnapshot(`
    "35 protocol
    67 protocol grpc
    105 protocol http
    40 protocol http2
    53 protocol tcp
    c67bf97c69a5751e"
  `);
});
