import { expect, test } from "bun:test";
import { at } from "../../lib/text/json-path.ts";
import { gatewayBindAddresses, gatewaySettings } from "./gateways/settings.ts";
import { resourcesOf } from "./testing/resources.ts";
import { serviceUpstream, sidecarProxy, sidecarState } from "./testing/states.ts";

test.each([
  ["/run/web.sock", { proxy: sidecarProxy({ LocalServiceSocketPath: "/run/web.sock" }) }],
  ["127.0.0.7", { proxy: sidecarProxy({ LocalServiceAddress: "127.0.0.7" }) }],
  ["127.0.0.8", { upstreams: [serviceUpstream("db", 9191, { LocalBindAddress: "127.0.0.8" })] }],
  [
    "15999",
    {
      proxy: sidecarProxy({
        Mode: "transparent",
        TransparentProxy: { OutboundListenerPort: 15_999, DialedDirectly: false },
      }),
    },
  ],
])("Envoy receives the proxy's local address %s", (address, changes) => {
  expect(Bun.inspect(resourcesOf(sidecarState(changes)), { depth: 30 })).toContain(address);
});

test.each([
  ...["", "http", "HTTP", "https", "tcp"].map((protocol) => [protocol, false] as const),
  ...["http2", "HTTP2", "grpc"].map((protocol) => [protocol, true] as const),
])("the protocol %p exposes only its path, over HTTP/2: %p", (Protocol, isHttp2) => {
  const Paths = [{ Path: "/m", ListenerPort: 21_501, LocalPathPort: 9102, Protocol, ParsedFromCheck: false }];
  const { cluster, listener } = resourcesOf(
    sidecarState({ proxy: sidecarProxy({ Expose: { Checks: false, Paths } }) }),
  );
  expect(Bun.inspect(listener, { depth: 30 })).toContain('path: "/m"');
  expect(Bun.inspect(cluster, { depth: 30 }).includes("http2")).toBe(isHttp2);
});

const dualStack = { address: "::", ipv4Compat: true };

test.each([
  [{ isIpv6Node: true, bindAddress: "", Address: "" }, dualStack],
  [{ isIpv6Node: true, bindAddress: "::", Address: "" }, dualStack],
  [{ isIpv6Node: true, bindAddress: "0.0.0.0", Address: "" }, { address: "0.0.0.0" }],
  [{ isIpv6Node: true, bindAddress: "", Address: "fd00::7" }, { address: "fd00::7" }],
  [{ isIpv6Node: false, bindAddress: "", Address: "" }, { address: "0.0.0.0" }],
  [{ isIpv6Node: false, bindAddress: "::", Address: "" }, { address: "::" }],
])("a sidecar with %j listens at %j", ({ isIpv6Node, bindAddress, Address }, expected) => {
  const Paths = [
    { Path: "/m", ListenerPort: 21_501, LocalPathPort: 9102, Protocol: "", ParsedFromCheck: false },
  ];
  const proxy = sidecarProxy({ Config: { bind_address: bindAddress }, Expose: { Checks: false, Paths } });
  const service = { ...sidecarState().service, Address };

  const { listener } = resourcesOf(sidecarState({ isIpv6Node, proxy, service }));

  expect(addressesOf(listener)).toEqual([21_000, 21_501].map((portValue) => ({ ...expected, portValue })));
});

test.each([
  ["mesh-gateway", [], [dualStack]],
  ["mesh-gateway", ["fd00::7", 8443], [dualStack, { address: "fd00::7" }]],
  ["mesh-gateway", ["::", 8443], [{ address: "0.0.0.0" }, { address: "::" }]],
  ["mesh-gateway", ["0.0.0.0", 8443], [{ address: "0.0.0.0" }]],
  ["mesh-gateway", ["0.0.0.0", 9443], [dualStack, { address: "0.0.0.0" }]],
  ["ingress-gateway", ["::", 9443], [{ address: "0.0.0.0" }, { address: "::" }]],
  ["api-gateway", ["::", 9443], [{ address: "0.0.0.0" }, { address: "::" }]],
] as const)("on an IPv6 node, a %s that also binds %j listens at %j", (kind, [Address, Port], expected) => {
  const service = { ...sidecarState().service, Port: 8443 };
  const config = Address === undefined ? {} : { envoy_gateway_bind_addresses: { other: { Address, Port } } };

  const found = gatewayBindAddresses(
    { kind, service, isIpv6Node: true },
    gatewaySettings(config, () => undefined),
  );

  const hosts = found.map(({ address, isDualStack }) => ({ address, ipv4Compat: isDualStack || undefined }));
  expect<unknown>(hosts).toEqual(expected);
});

test.each([
  ["10.0.0.9", ["127.0.0.0", "10.0.0.9"]],
  ["fd00::9", ["127.0.0.0", "fd00::9", "::1"]],
  ["::1", ["127.0.0.0", "::1"]],
])("on a node at %s, an exposed check admits %j", (advertiseAddress, expected) => {
  const Paths = [
    { Path: "/m", ListenerPort: 21_501, LocalPathPort: 9102, Protocol: "", ParsedFromCheck: true },
  ];
  const proxy = sidecarProxy({ Expose: { Checks: true, Paths } });

  const { listener } = resourcesOf(
    sidecarState({ isIpv6Node: advertiseAddress.includes(":"), advertiseAddress, proxy }),
  );

  const sourcePrefixRanges = expected.map((addressPrefix) => ({ addressPrefix }));
  expect([...listener.values()].at(-1)).toMatchObject({
    filterChains: [{ filterChainMatch: { sourcePrefixRanges } }],
  });
});

function addressesOf(listeners: ReadonlyMap<string, unknown>): readonly unknown[] {
  return [...listeners.values()].map((one) => at(at(one, "address"), "socketAddress"));
}
