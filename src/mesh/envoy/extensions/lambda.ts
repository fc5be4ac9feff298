/**
 * The `builtin/aws/lambda` extension: a Lambda function replaces the service, and the calling proxy signs the requests.
 */
import { serviceHost } from "../../../aws/partitions.ts";
import type { EnvoyExtension } from "../../../wire/definitions/proxy.ts";
import { LambdaArguments, readArguments } from "../../../wire/structs/config/extensions.ts";
import { isL7Protocol } from "../../chain/entries.ts";
import { extension, socketAddress, type Message } from "../proto.ts";
import type { Receiver } from "../receiver.ts";
import { refuse, usableExtensions } from "./usable.ts";

export interface Lambda {
  /** Requires a Host header without a port, since the AWS signature covers it. */
  readonly httpFilters: readonly Message[];
  /** Builds the replacement for a cluster. */
  readonly cluster: (replaced: Message) => Message;
}

/** Returns the first usable Lambda extension of a service. */
export function lambdaOf(
  extensions: readonly EnvoyExtension[] | null,
  protocol: string,
  receiver: Receiver,
): Lambda | undefined {
  const all = (extensions ?? []).filter((one) => one.Name === "builtin/aws/lambda");
  for (const one of usableExtensions(all, receiver)) {
    const settings = readArguments(LambdaArguments, one.Arguments);
    // arn:aws:lambda:REGION:ACCOUNT:function:NAME
    const [, , , region = "", ...rest] = settings.ARN.split(":");
    if (!isL7Protocol(protocol)) refuse(one, `protocol ${protocol} is not HTTP-based`, receiver);
    else if (region !== "" && rest.length >= 2) return lambda(settings, region);
    else refuse(one, `${JSON.stringify(settings.ARN)} is not an ARN`, receiver);
  }
  return undefined;
}

function lambda({ ARN: arn, PayloadPassthrough, InvocationMode }: LambdaArguments, region: string): Lambda {
  const sni = serviceHost("lambda", region);
  const address = socketAddress(sni, 443);
  const call = extension(
    "envoy.filters.http.aws_lambda",
    "envoy.extensions.filters.http.aws_lambda.v3.Config",
    {
      arn,
      payloadPassthrough: PayloadPassthrough,
      invocationMode: InvocationMode === "asynchronous" ? "ASYNCHRONOUS" : "SYNCHRONOUS",
    },
  );

  return {
    httpFilters: [call],
    cluster: ({ name, connectTimeout }) => ({
      name,
      connectTimeout,
      type: "LOGICAL_DNS",
      dnsLookupFamily: "V4_PREFERRED",
      // Marks the cluster for the Lambda filter.
      metadata: { filterMetadata: { "com.amazonaws.lambda": { egress_gateway: true } } },
      loadAssignment: { clusterName: name, endpoints: [{ lbEndpoints: [{ endpoint: { address } }] }] },
      transportSocket: extension("tls", "envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext", {
        sni,
      }),
    }),
  };
}
