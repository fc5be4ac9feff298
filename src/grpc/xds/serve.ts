/** Serves one xDS stream. */
import { pause } from "../../lib/async/pause.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { FullServerError } from "../../mesh/xds-stream-limiter.ts";
import type { ProxyQuery, ProxyStates } from "../../mesh/proxy-state.ts";
import { UnknownProxyError } from "../../mesh/unknown-proxy.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import { tokenOf } from "../auth.ts";
import { messageBytesMax } from "../service.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { requestedNamespace } from "../tenancy.ts";
import type { ProxyNode } from "./messages.ts";
import { ProxyStream } from "./proxy-stream.ts";
import type { UnservedProxyLog } from "./unserved.ts";
import type { EncodeMessage, SharedResources } from "./resources.ts";

export interface ServeDeps extends DiscoveryDeps {
  readonly shared: SharedResources;
  /** Shared by all streams. */
  readonly unserved: UnservedProxyLog;
}

export interface DiscoveryDeps {
  /** Enforces the caller's ACLs for the lifetime of the stream. */
  readonly states: ProxyStates;
  /** Loads the encoder on first use, since few agents need it. Rejects with `ProconsulError` if it is unavailable. */
  readonly encoder: () => Promise<EncodeMessage>;
  /** Returns the CA certificates of this host in PEM. */
  readonly systemRoots: () => string;
  /** Emulated Consul version. */
  readonly consulVersion: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly retention: Retention;
}

/** Oldest Envoy minor version that is served, as by Consul 1.16. The manual asks for 1.26. */
const minorVersionMin = 23;

/** Resolves when the proxy disconnects. Rejects with the error that ended its watch. */
export async function serve(deps: ServeDeps, call: GrpcCall, isSotw: boolean): Promise<void> {
  const startMs = deps.clock.monotonicMs();
  const ending = new AbortController();
  const end = (): void => ending.abort();
  call.signal.addEventListener("abort", end);

  const encode = await deps.encoder();
  const stream = new ProxyStream({ ...deps, call, encode, isSotw });
  const watchProxy = async (proxy: ProxyQuery): Promise<void> => {
    let isFirst = true;
    for await (const state of deps.states.watch(proxy, ending.signal)) {
      if (isFirst) {
        deps.metrics.timer("xds.server.streamStart", deps.clock.monotonicMs() - startMs);
        deps.unserved.served(proxy.id);
      }
      isFirst = false;
      const restMs = await stream.show(state);
      if (restMs > 0) await pause(deps.clock, restMs, ending.signal);
    }
  };

  let id = "";
  try {
    await new Promise<void>((resolve, reject) => {
      const readRequests = async (): Promise<void> => {
        let isKnown = false;
        for await (const message of call.messages(messageBytesMax)) {
          const node = await stream.receive(message);
          if (isKnown || node === undefined) continue;
          isKnown = true;
          id = node.id;
          watchProxy(queryOf(node, call)).then(resolve, (error: unknown) => reject(statusFor(error)));
        }
      };
      readRequests().then(resolve, reject);
    });
  } catch (error) {
    // A proxy that is shed from a full server will be served by another.
    const isServed = call.signal.aborted || error instanceof FullServerError;
    if (!isServed) deps.unserved.refused(id, messageOf(error));
    throw error;
  } finally {
    call.signal.removeEventListener("abort", end);
    stream.close();
    end();
  }
}

/** Throws `GrpcError` for an Envoy that is too old. */
function queryOf({ id, nodeName, namespace, version }: ProxyNode, call: GrpcCall): ProxyQuery {
  const [major = 0, minor = 0] = (version ?? "").split(".").map(Number);
  if (major === 1 && minor < minorVersionMin) {
    throw new GrpcError(
      "invalidArgument",
      `Envoy ${version} is too old: the minimum supported version is 1.${minorVersionMin}`,
    );
  }
  const named = requestedNamespace({ namespace, partition: "" });
  return { id, node: nodeName, token: tokenOf(call), ...(named !== "" && { namespace: named }) };
}

/** Maps xDS-specific errors to gRPC statuses. */
function statusFor(error: unknown): unknown {
  return error instanceof UnknownProxyError ? new GrpcError("notFound", error.message) : error;
}
