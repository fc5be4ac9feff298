/** RPCs of a joining machine, on the TLS channel that needs no client certificate. Proconsul extensions. */
import { local } from "../rpc/method.ts";
import {
  ClusterDescription,
  DescribeRequest,
  JoinReply,
  JoinRequest,
  VerifyReply,
  VerifyRequest,
} from "./structs.ts";

export const clusterDescribe = local("Cluster.Describe", {
  request: DescribeRequest,
  reply: ClusterDescription,
  access: { open: "CA certificates and the time are public." },
  tenancy: "cluster",
});

/** A final refusal begins with `codes.joinRefused`. After any other error, another server may succeed. */
export const clusterJoin = local("Cluster.Join", {
  request: JoinRequest,
  reply: JoinReply,
  access: { open: "An invitation authenticates the caller." },
  tenancy: "cluster",
});

export const clusterVerify = local("Cluster.Verify", {
  request: VerifyRequest,
  reply: VerifyReply,
  access: { open: "The agent token in the request authenticates the caller." },
  tenancy: "cluster",
});
