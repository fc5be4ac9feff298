/** Extracts display values from a sidecar's or gateway's proxy configuration. */
import { listOf, number, objectOf, text } from "../../../client/json/reader.ts";
import type { Service } from "../../../client/catalog/rows.ts";

const toProxy = objectOf({
  Upstreams: listOf(
    objectOf({
      DestinationName: text,
      DestinationNamespace: text,
      DestinationPeer: text,
      DestinationPort: text,
      Datacenter: text,
      LocalBindAddress: text,
      LocalBindPort: number,
      LocalBindSocketPath: text,
    }),
  ),
  Expose: objectOf({
    Paths: listOf(objectOf({ Path: text, ListenerPort: number, LocalPathPort: number, Protocol: text })),
  }),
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
