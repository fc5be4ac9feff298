/** Reads from an RPC what its trace needs. */
import { anyNamespace, foldNamespace } from "../../domain/namespaces.ts";
import type { RequestTrace } from "../../lib/load/request-trace.ts";
import type { Subject } from "../../lib/load/slow-log.ts";
import type { Wait } from "../../lib/load/stopwatch.ts";
import { detachString } from "../../lib/text/detach-string.ts";
import type { RpcMethod } from "../rpc/method.ts";
import { tokenNamespace } from "../rpc/namespaces.ts";
import { operatorLoad } from "./methods.ts";

/** A longer name is left out, since a part of it may have other permissions. */
const nameLengthMax = 512;
/** Elsewhere, `Key` may be a secret, such as a gossip key. */
const keyMethods = /^(?:KVS|Coordination|Queue)\./u;

export interface TracedCall {
  readonly method: Pick<RpcMethod<unknown, unknown>, "name" | "kind" | "namespace">;
  readonly request: unknown;
}

interface Fields {
  readonly Datacenter?: string;
  /** Some gRPC requests name it here, instead of in the method. */
  readonly Namespace?: string;
  readonly PeerName?: string;
  readonly MinQueryIndex?: number;
  readonly RequireConsistent?: boolean;
  readonly Key?: string;
  readonly Prefix?: string;
  readonly DirEnt?: { readonly Key: string } | null;
  readonly ServiceName?: string;
}

/** Returns the wait of a call while its endpoint runs. */
export function waitOf({ method, request }: TracedCall): Wait | undefined {
  if (method.kind === "write") return "commit";
  const { MinQueryIndex = 0, RequireConsistent = false } = (request ?? {}) as Fields;
  if (MinQueryIndex > 0) return "parked";
  return RequireConsistent ? "read-index" : undefined;
}

/** Returns `reply`, for which the request waits on another agent. */
export function traceRemote<R>(
  trace: RequestTrace | undefined,
  call: TracedCall,
  reply: Promise<R>,
): Promise<R> {
  if (trace === undefined) return reply;
  // The other datacenter waits for its unreachable servers.
  if (call.method.name === operatorLoad.name) trace.mayBeSlow = false;
  trace.subject ??= () => subjectOf(call, undefined);
  trace.during(waitOf(call) === "parked" ? "parked" : "forwarded", reply);
  return reply;
}

/** `home` is the namespace of the call's token, if that is known. */
export function subjectOf({ method, request }: TracedCall, home: string | undefined): Subject | undefined {
  const {
    Datacenter = "",
    Namespace = "",
    PeerName = "",
    Key,
    Prefix,
    DirEnt,
    ServiceName,
  } = (request ?? {}) as Fields;
  const kind = keyMethods.test(method.name) ? "key" : "service";
  const name = (kind === "key" ? (Key ?? Prefix ?? DirEnt?.Key) : ServiceName) ?? "";
  const { namespace = "" } = method;
  const lengthMax = Math.max(name.length, Datacenter.length, namespace.length);
  if (name === "" || lengthMax > nameLengthMax || PeerName !== "") return undefined;
  const addressed = namespace === tokenNamespace ? home : detachString(namespace);
  const isKnown = addressed !== anyNamespace && (Namespace === "" || foldNamespace(Namespace) === addressed);
  return {
    datacenter: detachString(Datacenter),
    namespace: isKnown ? addressed : undefined,
    kind,
    name: detachString(name),
  };
}
