/** The service that an extension calls: an upstream, or an address on the proxy's host. */
import { parseGoDuration } from "../../../lib/go/duration.ts";
import type { ExtAuthzTarget, GrpcService } from "../../../wire/structs/config/extensions.ts";
import { parseHostPort } from "../../../wire/structs/config/rules/extension-rules.ts";
import { http2Fields } from "../clusters/cluster-parts.ts";
import { anyFamilyFields } from "../clusters/dns-clusters.ts";
import { textOf } from "../escape-hatch.ts";
import { durationOfNs, socketAddress, type Message, type Parts } from "../proto.ts";
import { clusterOfService, type ExtensionScope } from "./parts.ts";

interface TargetUse {
  readonly target: ExtAuthzTarget;
  /** Name of the cluster for a URI. Gets a number if another extension has taken it. */
  readonly localCluster: string;
  readonly isGrpc: boolean;
}

/** Returns the target's cluster name, and adds a plaintext cluster for a URI. Throws `DecodeError`. */
export function withTarget(
  parts: Parts,
  { target, localCluster, isGrpc }: TargetUse,
  scope: ExtensionScope,
): { readonly parts: Parts; readonly cluster: string } {
  if (target.URI === "") return { parts, cluster: clusterOfService(target.Service, scope) };
  const taken = parts.cluster.filter((one) => textOf(one).startsWith(localCluster)).length;
  const name = taken === 0 ? localCluster : `${localCluster}_${taken + 1}`;
  const { host, port } = parseHostPort(target.URI) ?? { host: "localhost", port: 0 };
  const lbEndpoints = [{ endpoint: { address: socketAddress(host, port) } }];
  const cluster = {
    name,
    ...(host === "localhost" ? anyFamilyFields("LOGICAL_DNS") : { type: "STATIC" }),
    connectTimeout: timeoutOf(target),
    loadAssignment: { clusterName: name, endpoints: [{ lbEndpoints }] },
    ...(isGrpc ? http2Fields : {}),
  };
  return { parts: { ...parts, cluster: [...parts.cluster, cluster] }, cluster: name };
}

export function timeoutOf(target: ExtAuthzTarget | null | undefined): string | undefined {
  const text = target?.Timeout ?? "";
  return text === "" ? undefined : durationOfNs(Number(parseGoDuration(text)));
}

export function grpcServiceOf(service: GrpcService | null, clusterName: string): Message {
  const metadata = (service?.InitialMetadata ?? []).map(({ Key, Value }) => ({ key: Key, value: Value }));
  const authority = service?.Authority ?? "";
  return {
    envoyGrpc: { clusterName, ...(authority === "" ? {} : { authority }) },
    timeout: timeoutOf(service?.Target),
    ...(metadata.length === 0 ? {} : { initialMetadata: metadata }),
  };
}
