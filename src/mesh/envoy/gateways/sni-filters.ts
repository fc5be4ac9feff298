/** Filters that route TLS connections by SNI without terminating them. */
import { extension } from "../proto.ts";

/** Extracts the SNI for filter chain matching. */
export const tlsInspectorFilter = extension(
  "envoy.filters.listener.tls_inspector",
  "envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector",
);

/** Routes a connection to the cluster named by its SNI, which Envoy converts to lower case. */
export const sniClusterFilter = extension(
  "envoy.filters.network.sni_cluster",
  "envoy.extensions.filters.network.sni_cluster.v3.SniCluster",
);
