/** Signed calls to EC2 and ECS. */
import type { AwsCredentials } from "../../aws/keys.ts";
import { serviceUrl } from "../../aws/partitions.ts";
import { signAwsRequest } from "../../aws/signature.ts";
import type { CloudCall, CloudHost } from "./host.ts";

export interface AwsAccess {
  readonly host: CloudHost;
  readonly credentials: AwsCredentials;
  readonly region: string;
  /** Overrides the service's URL unless "". */
  readonly endpoint: string;
}

/** Returns the request with the signature in its headers. */
export function signedCall(
  { host, credentials, region, endpoint }: AwsAccess,
  service: "ec2" | "ecs",
  { headers, body }: Pick<CloudCall, "headers" | "body">,
): Promise<CloudCall> {
  const url = endpoint || serviceUrl(host, service, region);
  return signAwsRequest({ service, region, url, headers, body }, credentials, host.wallMs());
}
