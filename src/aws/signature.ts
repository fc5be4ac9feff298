/** AWS Signature Version 4. */
import { AwsV4Signer } from "aws4fetch";
import type { VendorCall } from "../ports/vendor-host.ts";
import { AwsCredentialsError, type AwsCredentials } from "./keys.ts";

/** A request and its signing scope. S3 takes the hash of the body from `x-amz-content-sha256`. */
export interface AwsRequest extends Pick<VendorCall, "url" | "headers" | "body"> {
  /** POST if absent. */
  readonly method?: string;
  readonly service: string;
  readonly region: string;
}

/** Returns the signed request; its header names are lower case. Rejects with `AwsCredentialsError`. */
export async function signAwsRequest(
  request: AwsRequest,
  { accessKeyId, secretAccessKey, sessionToken }: AwsCredentials,
  nowMs: number,
): Promise<VendorCall> {
  // `Headers` would throw a TypeError that quotes the value.
  if (![request.region, accessKeyId, sessionToken].every((text) => /^[!-~]*$/u.test(text))) {
    throw new AwsCredentialsError("the region, access key ID or session token contains invalid characters");
  }
  if (!URL.canParse(request.url)) {
    throw new AwsCredentialsError(`invalid address ${JSON.stringify(request.url)}`);
  }
  const { method = "POST" } = request;
  const { url, headers } = await new AwsV4Signer({
    ...request,
    method,
    accessKeyId,
    secretAccessKey,
    ...(sessionToken === "" ? {} : { sessionToken }),
    // oxlint-disable-next-line no-restricted-globals -- formats the given time and reads no clock.
    datetime: new Date(nowMs).toISOString().replaceAll(/[:-]|\.\d{3}/gu, ""),
  }).sign();
  return { method, url: url.href, headers: Object.fromEntries(headers), body: request.body };
}

/** Content type of the query protocol, which STS, IAM and EC2 speak. */
export const awsFormHeaders = { "Content-Type": "application/x-www-form-urlencoded; charset=utf-8" } as const;
