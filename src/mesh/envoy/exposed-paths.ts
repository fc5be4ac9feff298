/** Listeners and clusters for paths exposed without mTLS: `expose.paths` and `expose.checks`. */
import { DecodeError } from "../../lib/errors.ts";
import type { CheckType } from "../../wire/definitions/check.ts";
import type { ConnectProxyConfig } from "../../wire/definitions/proxy.ts";
import { isL7Protocol } from "../chain/entries.ts";
import type { SidecarState } from "../proxy-state.ts";
import { proxyFilter } from "./filters.ts";
import type { ProxyContext } from "./context.ts";
import { inboundHost, listener, rangeOf } from "./listener.ts";
import { appCluster } from "./clusters/local-clusters.ts";
import { localCluster } from "./names.ts";
import type { Message } from "./proto.ts";

type ExposePath = NonNullable<ConnectProxyConfig["Expose"]["Paths"]>[number];

interface Exposed {
  readonly cluster: readonly Message[];
  readonly listener: readonly Message[];
}

export function exposedPaths(state: SidecarState, context: ProxyContext): Exposed {
  const { Expose: expose, LocalServicePort: ownPort } = state.proxy;
  const ofChecks = expose.Checks ? state.exposedChecks.flatMap((check) => checkPath(check, context)) : [];
  const paths = [...(expose.Paths ?? []), ...ofChecks].map((path) => {
    const port = path.LocalPathPort;
    const name = port === ownPort ? localCluster : `exposed_cluster_${port}`;
    // Stored entries may have any protocol, and a TCP proxy would expose the whole port.
    const protocol = path.Protocol.toLowerCase();
    return { path, name, port, protocol: isL7Protocol(protocol) ? protocol : "http" };
  });
  return {
    cluster: paths
      .filter(({ name }) => name !== localCluster)
      .map((one) => appCluster(context, state.proxy, one)),
    listener: paths.map(({ path, ...to }) => pathListener(path, to, { state, context })),
  };
}

function pathListener(
  path: ExposePath,
  to: { readonly name: string; readonly protocol: string },
  { state, context }: { readonly state: SidecarState; readonly context: ProxyContext },
): Message {
  const word = path.Path.replaceAll(/[^a-zA-Z0-9]+/gu, "");
  const label = `exposed_path_filter_${word}_${path.ListenerPort}`;
  const host = inboundHost(state, context.settings.BindAddress);
  const filter = proxyFilter(context, {
    protocol: to.protocol,
    label,
    scope: "",
    routeName: label,
    cluster: to.name,
    path: path.Path,
  });

  // Envoy rejects a repeated range, and ranges of an address family that the host does not support.
  const callers = new Set([state.advertiseAddress, ...(host.address.includes(":") ? ["::1"] : [])]);
  const sourcePrefixRanges = [
    { addressPrefix: "127.0.0.0", prefixLen: 8 },
    ...[...callers].map(rangeOf).filter((range) => range !== undefined),
  ];

  const bind = { kind: "port", ...host, port: path.ListenerPort } as const;
  return {
    ...listener(`exposed_path_${word}`, bind, { direction: "INBOUND", logs: context.logs }),
    filterChains: [
      { filters: [filter], ...(path.ParsedFromCheck ? { filterChainMatch: { sourcePrefixRanges } } : {}) },
    ],
  };
}

/** Derives the exposed path and ports from an HTTP or gRPC check. */
function checkPath(check: CheckType, { warn }: ProxyContext): readonly ExposePath[] {
  try {
    const isGrpc = check.GRPC !== "";
    if (!isGrpc && check.HTTP === "") return [];
    const checkUrl = new URL(isGrpc ? `http://${check.GRPC}` : check.HTTP);
    const exposed = new URL(isGrpc ? `http://${check.ProxyGRPC}` : check.ProxyHTTP);
    return [
      {
        Path: isGrpc ? "/grpc.health.v1.Health/Check" : checkUrl.pathname,
        Protocol: isGrpc ? "http2" : "http",
        LocalPathPort: portOf(checkUrl),
        ListenerPort: portOf(exposed),
        ParsedFromCheck: true,
      },
    ];
  } catch (error) {
    if (!(error instanceof TypeError || error instanceof DecodeError)) throw error;
    warn(`check ${check.CheckID} is not exposed: ${error.message}`);
    return [];
  }
}

const portOf = (url: URL): number => Number(url.port) || (url.protocol === "https:" ? 443 : 80);
