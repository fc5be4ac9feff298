import { expect, test } from "bun:test";
import { resourcesOf } from "./resources-of.ts";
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

test.each(["http", "http2"])("an exposed path reaches its local port over %s", (Protocol) => {
  const Paths = [{ Path: "/m", ListenerPort: 21_501, LocalPathPort: 9102, Protocol, ParsedFromCheck: false }];
  const { cluster } = resourcesOf(
    sidecarState({ proxy: sidecarProxy({ Expose: { Checks: false, Paths } }) }),
  );
  expect(Bun.inspect(cluster, { depth: 30 }).includes("http2")).toBe(Protocol === "http2");
});
