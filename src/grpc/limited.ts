/** Applies a server's `request_limits` to gRPC calls. A call counts once, so an open stream is never cut off. */
import type { AdmitRequest } from "../wire/rpc/method.ts";
import type { GrpcMethod, GrpcService } from "./service.ts";

const writes: ReadonlySet<string> = new Set(["Login", "Logout", "Sign", "ExchangeSecret"]);

export function limitedGrpc(service: GrpcService, admit: AdmitRequest | undefined): GrpcService {
  if (admit === undefined) return service;
  const methods = Object.entries(service.methods).map(([name, method]): [string, GrpcMethod] => {
    const handle: GrpcMethod["handle"] = async (call) => {
      admit({ name: call.path, rateClass: writes.has(name) ? "write" : "read" });
      await method.handle(call);
    };
    return [name, { ...method, handle }];
  });
  return { ...service, methods: Object.fromEntries(methods) };
}
