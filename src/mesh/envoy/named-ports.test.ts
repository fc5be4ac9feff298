import type { UpstreamState } from "../proxy-state.ts";
import { goldenTest } from "./testing/golden.ts";
import { instance, intention, serviceUpstream, sidecarProxy, sidecarState } from "./testing/states.ts";

const LocalServicePorts = [
  { Name: "http", Port: 8080, Default: true },
  { Name: "admin, v2", Port: 9090, Default: false },
];

/** Adds an instance with named ports beside the one without. */
function withPorts(state: UpstreamState): UpstreamState {
  const { Service, ...rest } = instance("db", { address: "10.0.0.2" });
  const added = {
    ...rest,
    Service: Service && { ...Service, Proxy: { ...Service.Proxy, LocalServicePorts } },
  };
  return {
    ...state,
    instances: new Map([...state.instances].map(([id, all = []]) => [id, [...all, added]])),
  };
}

goldenTest("sidecar-named-ports", () =>
  sidecarState({
    proxy: sidecarProxy({ LocalServicePorts, Mode: "transparent", MutualTLSMode: "permissive" }),
    intentions: [intention("api", "deny")],
    upstreams: [
      serviceUpstream("db", 9191),
      serviceUpstream("db", 9192, { DestinationPort: "admin, v2" }),
    ].map(withPorts),
  }),
);
