/** Finds the method of a received request, and calls it in the way that its sender needs. */
import * as codes from "../domain/errors/codes.ts";
import { splitQualifiedMethod } from "../domain/qualified-name.ts";
import { features } from "../wire/gossip/features.ts";
import type { RequestHeader } from "../wire/rpc/framing.ts";
import type { RpcMethod } from "../wire/rpc/method.ts";
import { asFollowUp, inNamespace } from "../wire/rpc/namespaces.ts";
import { confineToDefault } from "./default-namespace.ts";
import { callForConsulAgent } from "./consul-agents.ts";
import type { RpcService } from "./service.ts";
import { confirmTickets, type IssuedTickets } from "./tickets.ts";

type AnyMethod = RpcMethod<unknown, unknown>;

export interface ServiceCallDeps {
  readonly service: RpcService;
  /** Absent if the connection issues none. */
  readonly tickets: IssuedTickets | undefined;
}

export function methodOf(
  { service, tickets }: ServiceCallDeps,
  header: RequestHeader,
): AnyMethod | undefined {
  const { ServiceMethod, Tenants, FollowUp, Update: sequence } = header;
  const { Name: name, Namespace: namespace } = splitQualifiedMethod(ServiceMethod);
  const method =
    tickets !== undefined && name === confirmTickets.name
      ? (confirmTickets as AnyMethod)
      : service.methodNamed(name);
  const addressed = method && asFollowUp(inNamespace(method, namespace ?? Tenants), FollowUp);
  return addressed && sequence !== null ? { ...addressed, sequence } : addressed;
}

export function callService(
  { service, tickets }: ServiceCallDeps,
  {
    header,
    method,
    request,
  }: { readonly header: RequestHeader; readonly method: AnyMethod; readonly request: unknown },
  signal: AbortSignal,
): Promise<unknown> {
  if (tickets !== undefined && method.name === confirmTickets.name) {
    return tickets.confirm((request as number[] | null) ?? []);
  }
  if (method.carriesRestrictions !== true || header.FeatureLevel >= features.namespaces.level) {
    return service.call(method, request, signal);
  }

  return callForConsulAgent(service, { method, request }, signal).then((reply) =>
    confineToDefault(method, reply),
  );
}

/** Uses the error messages of Go's net/rpc. */
export function missingText(service: RpcService, name: string): string {
  const dot = name.lastIndexOf(".");
  if (dot < 0) return `rpc: service/method request ill-formed: ${name}`;
  return service.hasService(name.slice(0, dot))
    ? `${codes.unknownMethod.text} ${name}`
    : `${codes.unknownRpcService.text} ${name}`;
}
