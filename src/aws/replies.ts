/** Error replies of AWS, in the JSON and the query (XML) protocol. Source: the retry rules of the AWS SDKs. */
import type { HttpReply, RetryPolicy } from "../lib/http-retry.ts";
import { textAt, tryParseJson } from "../lib/text/json-path.ts";

/** Returns the text of the first element of this name that has no children; "" if there is none. */
export function xmlText(xml: string, name: string): string {
  return new RegExp(`<${name}>([^<]*)</${name}>`, "u").exec(xml)?.[1]?.trim() ?? "";
}

/** Describes an XML error reply without quoting all of it. */
export function awsProblem(status: number, xml: string): string {
  const [code, message] = [xmlText(xml, "Code"), xmlText(xml, "Message")];
  return code === "" ? `status ${status}` : `${code}: ${message}`;
}

/** Returns the error code, such as `ThrottlingException`; "" if the reply has none. */
export function awsErrorCode({ status, headers, body }: HttpReply): string {
  if (status < 400) return "";
  const type = headers["x-amzn-errortype"] || textAt(tryParseJson(body), "__type") || xmlText(body, "Code");
  // The full form is `namespace#Code:URI`.
  return type.replace(/:.*$/su, "").replace(/^.*#/su, "");
}

const throttlingCodes: ReadonlySet<string> = new Set([
  "EC2ThrottledException",
  "RequestLimitExceeded",
  "RequestThrottled",
  "RequestThrottledException",
  "ThrottledException",
  "Throttling",
  "ThrottlingException",
  "TooManyRequestsException",
]);

/** Most services throttle with status 400, so the code decides. */
export function isAwsThrottling(reply: HttpReply): boolean {
  return reply.status === 429 || throttlingCodes.has(awsErrorCode(reply));
}

/** Retries throttling and server errors for up to 16 seconds. */
export const awsRetries: RetryPolicy = {
  retriesMax: 5,
  firstMs: 500,
  maxMs: 20_000,
  isTransient: (reply) => isAwsThrottling(reply) || [500, 502, 503, 504].includes(reply.status),
};
