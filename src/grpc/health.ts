/** Standard health service for load balancers and `grpc` checks. Source: gRPC Health Checking Protocol. */
import { HealthRequest, HealthResponse } from "../wire/grpc/health.ts";
import { reply, requestOf, streaming, unary, type GrpcService } from "./service.ts";
import { GrpcError } from "../wire/grpc/grpc-error.ts";
import { waitForDisconnect } from "./watch.ts";

const serving = 1;
const serviceUnknown = 3;

/** Reports SERVING for the server as a whole and for each registered service. */
export function healthService(services: readonly GrpcService[]): GrpcService {
  const name = "grpc.health.v1.Health";
  const known = new Set(["", name, ...services.map((service) => service.name)]);
  return {
    name,
    methods: {
      Check: unary(HealthRequest, ({ service }) => {
        if (!known.has(service)) throw new GrpcError("notFound", "unknown service");
        return HealthResponse.encode({ status: serving });
      }),
      // The status never changes during a connection.
      Watch: streaming(async (call) => {
        const { service } = await requestOf(call, HealthRequest);
        await reply(call, HealthResponse.encode({ status: known.has(service) ? serving : serviceUnknown }));
        await waitForDisconnect(call);
      }),
    },
  };
}
