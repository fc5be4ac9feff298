/** Audit logging middleware for the gRPC server. */
import { AuditError, type AuditedObject, type AuditLog } from "../ports/audit.ts";
import type { GrpcCall } from "../rpc/grpc/grpc-call.ts";
import { grpcStatus, grpcStatusName } from "../wire/grpc/framing.ts";

type Serve = (call: GrpcCall) => Promise<void>;

/** Audits calls. If the audit log fails to admit a call, responds with UNAVAILABLE. */
export function auditedGrpc(serve: Serve, audit: AuditLog): Serve {
  return async (call) => {
    const operation = call.path.slice(call.path.lastIndexOf("/") + 1);
    if (!audit.wants({ operation, endpoint: call.path })) return serve(call);

    const trail = audit.begin({
      type: "GRPCEvent",
      operation,
      endpoint: call.path,
      remoteAddress: call.from,
      userAgent: call.metadata("user-agent"),
      host: call.metadata(":authority"),
      secret: call.metadata("x-consul-token"),
    });

    const objects: AuditedObject[] = [];
    let hasEnded = false;
    const end = (status: number, message: string, details?: Uint8Array): void => {
      const error = status === grpcStatus.ok ? undefined : message;
      if (!hasEnded) trail.end(grpcStatusName(status), error, { isFiltered: false, objects });
      hasEnded = true;
      call.end(status, message, details);
    };

    try {
      await trail.admitted;
    } catch (error) {
      if (!(error instanceof AuditError)) throw error;
      end(grpcStatus.unavailable, error.message);
      return;
    }

    await serve({ ...call, end, audit: (object) => void objects.push(object) });
  };
}
