/** Extracts display values from a sidecar's or gateway's proxy configuration. */
import * as wireProxy from "../../../wire/definitions/proxy.ts";
import type { Service } from "../../../client/catalog/rows.ts";
import { pickOf } from "../../../client/json/derive.ts";

const toProxy = pickOf(wireProxy.ConnectProxyConfig, {
  Upstreams: {
    DestinationName: true,
    DestinationNamespace: true,
    DestinationPeer: true,
    DestinationPort: true,
    Datacenter: true,
    LocalBindAddress: true,
    LocalBindPort: true,
    LocalBindSocketPath: true,
  },
  Expose: { Paths: { Path: true, ListenerPort: true, LocalPathPort: true, Protocol: true } },
});

type Pairs = Readonly<Record<string, string>>;

/** Maps each upstream to its local bind address. */
export function upstreamsOf({ Proxy }: Pick<Service, "Proxy">): Pairs {
  return Object.fromEntries(
    toProxy(Proxy).Upstreams.map((upstream) => {
      const { DestinationName, DestinationPort, LocalBindAddress, LocalBindPort, LocalBindSocketPath } =
        upstream;
      const host = LocalBindAddress === "" ? "127.0.0.1" : LocalBindAddress;
      const remote = [upstream.DestinationNamespace, upstream.DestinationPeer || upstream.Datacenter]
        .filter((part) => part !== "")
        .join(" · ");
      const name = DestinationPort === "" ? DestinationName : `${DestinationName}:${DestinationPort}`;
      return [
        remote === "" ? name : `${name} · ${remote}`,
        LocalBindSocketPath === "" ? `${host}:${LocalBindPort}` : LocalBindSocketPath,
      ];
    }),
  );
}

/** Maps each exposed path to its listener port and local port. */
export function exposedPathsOf({ Proxy }: Pick<Service, "Proxy">): Pairs {
  return Object.fromEntries(
    toProxy(Proxy).Expose.Paths.map(({ Path, ListenerPort, LocalPathPort, Protocol }) => [
      Path,
      `${ListenerPort} → ${LocalPathPort} ${Protocol}`.trim(),
    ]),
  );
}
