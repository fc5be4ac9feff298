/** The `builtin/ext-authz` extension: external authorization. For inbound traffic it runs after intentions. */
import { DecodeError } from "../../../lib/errors.ts";
import {
  ExtAuthzArguments,
  readArguments,
  type ExtAuthzHttp,
  type ExtAuthzTarget,
  type StringMatcher,
} from "../../../wire/structs/config/extensions.ts";
import { isL7Protocol } from "../../chain/entries.ts";
import { withHttpFilters } from "../filter-chains.ts";
import { extension, regex, type Message } from "../proto.ts";
import { beforeProxy, beforeRouter, insertFilter, type InsertPosition } from "./insert.ts";
import { changeFilters, type Extend } from "./parts.ts";
import { grpcServiceOf, timeoutOf, withTarget } from "./target.ts";

const localCluster = "local_ext_authz";
const filterPackage = "envoy.extensions.filters";

export const addAuthz: Extend = (given, { Arguments: settings, Required: isRequired }, scope) => {
  const {
    Config: config,
    InsertOptions: position,
    ListenerType,
  } = readArguments(ExtAuthzArguments, settings);
  const { GrpcService: grpc, HttpService: http } = config;
  const target = (grpc ?? http)?.Target ?? null;
  if (target === null) throw new DecodeError("it specifies no authorization service");
  const direction = ListenerType === "outbound" ? "outbound" : "inbound";
  if (direction === "inbound" && grpc === null && !isL7Protocol(scope.protocol)) {
    throw new DecodeError("TCP connections can only be authorized by a GrpcService");
  }

  const { parts, cluster } = withTarget(given, { target, localCluster, isGrpc: grpc !== null }, scope);
  const common = {
    statPrefix: config.StatPrefix === "" ? "response" : config.StatPrefix,
    transportApiVersion: "V3",
    // Fail open unless the extension is required.
    failureModeAllow: !isRequired,
    ...(config.IncludePeerCertificate ? { includePeerCertificate: true } : {}),
  };
  const service =
    http === null
      ? { grpcService: grpcServiceOf(grpc, cluster) }
      : { httpService: httpMembers(http, target, cluster) };

  const onRequest = extension("envoy.filters.http.ext_authz", `${filterPackage}.http.ext_authz.v3.ExtAuthz`, {
    ...common,
    ...requestMembers(config),
    ...service,
  });
  const networkType = `${filterPackage}.network.ext_authz.v3.ExtAuthz`;
  const onConnection = extension("envoy.filters.network.ext_authz", networkType, { ...common, ...service });

  const at = (fallback: InsertPosition): InsertPosition => (position.Location === "" ? fallback : position);
  // Each upstream has its own protocol.
  return changeFilters(parts, direction, (all) => {
    const readsRequests = direction === "outbound" || isL7Protocol(scope.protocol);
    const changed = readsRequests
      ? withHttpFilters(all, (filters) => insertFilter(filters, onRequest, at(beforeRouter)))
      : undefined;
    if (changed !== undefined) return changed;
    if (direction === "inbound" && readsRequests) return all;
    if (grpc !== null) return insertFilter(all, onConnection, at(beforeProxy));
    scope.receiver.warn("builtin/ext-authz skips TCP upstreams, which only a GrpcService can authorize");
    return all;
  });
};

type Config = ExtAuthzArguments["Config"];

function requestMembers(config: Config): Message {
  const { StatusOnError: code, WithRequestBody: body, BootstrapMetadataLabelsKey: key } = config;
  return {
    metadataContextNamespaces: [...(config.MetadataContextNamespaces ?? []), "consul"],
    ...(key === "" ? {} : { bootstrapMetadataLabelsKey: key }),
    ...(config.ClearRouteCache ? { clearRouteCache: true } : {}),
    ...(code === null ? {} : { statusOnError: { code } }),
    ...(body === null
      ? {}
      : {
          withRequestBody: {
            maxRequestBytes: body.MaxRequestBytes,
            allowPartialMessage: body.AllowPartialMessage,
            packAsBytes: body.PackAsBytes,
          },
        }),
  };
}

function httpMembers(service: ExtAuthzHttp, target: ExtAuthzTarget, cluster: string): Message {
  const { PathPrefix, AuthorizationRequest: request, AuthorizationResponse: response } = service;
  const lists = Object.entries(response ?? {}).flatMap(([name, matchers]) => {
    const patterns = patternsOf(matchers);
    return patterns === undefined ? [] : [[name.charAt(0).toLowerCase() + name.slice(1), patterns] as const];
  });
  const allowedHeaders = patternsOf(request?.AllowedHeaders ?? null);
  const headersToAdd = (request?.HeadersToAdd ?? []).map(({ Key, Value }) => ({ key: Key, value: Value }));
  return {
    // Only the cluster is used, but Envoy also requires a URI and a timeout.
    serverUri: { uri: cluster, cluster, timeout: timeoutOf(target) ?? "0.200s" },
    ...(PathPrefix === "" ? {} : { pathPrefix: PathPrefix }),
    ...(request === null
      ? {}
      : {
          authorizationRequest: {
            ...(allowedHeaders === undefined ? {} : { allowedHeaders }),
            ...(headersToAdd.length === 0 ? {} : { headersToAdd }),
          },
        }),
    ...(lists.length === 0 ? {} : { authorizationResponse: Object.fromEntries(lists) }),
  };
}

function patternsOf(matchers: readonly StringMatcher[] | null): Message | undefined {
  const patterns = (matchers ?? []).map(({ Contains, Exact, Prefix, SafeRegex, Suffix, IgnoreCase }) => ({
    ...(Contains === "" ? {} : { contains: Contains }),
    ...(Exact === "" ? {} : { exact: Exact }),
    ...(Prefix === "" ? {} : { prefix: Prefix }),
    ...(SafeRegex === "" ? {} : { safeRegex: regex(SafeRegex) }),
    ...(Suffix === "" ? {} : { suffix: Suffix }),
    ...(IgnoreCase && SafeRegex === "" ? { ignoreCase: true } : {}),
  }));
  return patterns.length === 0 ? undefined : { patterns };
}
