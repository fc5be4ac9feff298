/** Lazily loaded descriptors of the thousands of Envoy API messages. */
import { createFileRegistry, fromBinary, type FileRegistry } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { protoBytes, protoString } from "../protobuf/fields.ts";
import { protoList, protoMessage } from "../protobuf/message.ts";

/** Source: `google/protobuf/descriptor.proto`. */
const FileSet = protoMessage({ files: [1, protoList(protoBytes)] });
const FileHead = protoMessage({
  name: [1, protoString],
  package: [2, protoString],
  dependencies: [3, protoList(protoString)],
  messages: [4, protoList(protoBytes)],
});
const MessageHead = protoMessage({ name: [1, protoString] });

/** Messages sent to proxies that use no custom config or extensions. */
const baseMessageNames: readonly string[] = [
  "envoy.config.cluster.v3.Cluster",
  "envoy.config.endpoint.v3.ClusterLoadAssignment",
  "envoy.config.listener.v3.Listener",
  "envoy.config.route.v3.RouteConfiguration",
  "envoy.extensions.access_loggers.file.v3.FileAccessLog",
  "envoy.extensions.clusters.aggregate.v3.ClusterConfig",
  "envoy.extensions.filters.http.grpc_http1_bridge.v3.Config",
  "envoy.extensions.filters.http.grpc_stats.v3.FilterConfig",
  "envoy.extensions.filters.http.header_to_metadata.v3.Config",
  "envoy.extensions.filters.http.jwt_authn.v3.JwtAuthentication",
  "envoy.extensions.filters.http.local_ratelimit.v3.LocalRateLimit",
  "envoy.extensions.filters.http.rbac.v3.RBAC",
  "envoy.extensions.filters.http.router.v3.Router",
  "envoy.extensions.filters.listener.http_inspector.v3.HttpInspector",
  "envoy.extensions.filters.listener.original_dst.v3.OriginalDst",
  "envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector",
  "envoy.extensions.filters.network.connection_limit.v3.ConnectionLimit",
  "envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
  "envoy.extensions.filters.network.rbac.v3.RBAC",
  "envoy.extensions.filters.network.sni_cluster.v3.SniCluster",
  "envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy",
  "envoy.extensions.transport_sockets.tls.v3.SPIFFECertValidatorConfig",
  "envoy.extensions.transport_sockets.tls.v3.Secret",
  "envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext",
  "envoy.extensions.upstreams.http.v3.HttpProtocolOptions",
];

const readAll = (schema: Uint8Array): FileRegistry =>
  createFileRegistry(fromBinary(FileDescriptorSetSchema, schema));

/** Reduces a `FileDescriptorSet` to the files that the base messages need, keeping their order. */
function baseFiles(schema: Uint8Array): Uint8Array {
  const heads = FileSet.decode(schema).files.map((bytes) => ({ ...FileHead.decode(bytes), bytes }));
  const files = new Map(heads.map((head) => [head.name, head]));
  const wanted = new Set<string>();
  const want = (file: string): void => {
    if (wanted.has(file)) return;
    wanted.add(file);
    for (const other of files.get(file)?.dependencies ?? []) want(other);
  };
  for (const head of heads) {
    const start = `${head.package}.`;
    if (!baseMessageNames.some((name) => name.startsWith(start))) continue;
    const names = head.messages.map((message) => start + MessageHead.decode(message).name);
    if (names.some((name) => baseMessageNames.includes(name))) want(head.name);
  }
  return FileSet.encode({ files: heads.filter(({ name }) => wanted.has(name)).map(({ bytes }) => bytes) });
}

/** Loads the common descriptors first, which takes half as long, and the full set only on demand. */
export class EnvoyDescriptors {
  readonly #schema: Uint8Array;
  #baseRegistry: FileRegistry | undefined;
  #all: FileRegistry | undefined;

  /** Takes an encoded `FileDescriptorSet` in dependency order. */
  constructor(schema: Uint8Array) {
    this.#schema = schema;
  }

  get all(): FileRegistry {
    return (this.#all ??= readAll(this.#schema));
  }

  /** The common descriptors, or the full set if already loaded. */
  get baseRegistry(): FileRegistry {
    return this.#all ?? (this.#baseRegistry ??= readAll(baseFiles(this.#schema)));
  }
}
