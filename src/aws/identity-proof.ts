/** Signed `sts:GetCallerIdentity` requests, which Consul's and Vault's IAM auth methods forward to AWS. */
import type { VendorCall } from "../ports/vendor-host.ts";

export const callerIdentityBody = "Action=GetCallerIdentity&Version=2011-06-15";

/** Encodes headers as Go's `http.Header` in JSON: canonical names, lists of values. */
export function goHeadersJson(headers: VendorCall["headers"]): string {
  const canonical = (name: string): string =>
    name.toLowerCase().replaceAll(/(?:^|-)[a-z]/gu, (start) => start.toUpperCase());
  return JSON.stringify(
    Object.fromEntries(Object.entries(headers).map(([name, value]) => [canonical(name), [value]])),
  );
}

/** Returns the login fields that carry a signed request. */
export function identityProof({ method, url, headers, body }: VendorCall): Readonly<Record<string, string>> {
  const base64 = (text: string): string => new TextEncoder().encode(text).toBase64();
  return {
    iam_http_request_method: method,
    iam_request_body: base64(body),
    iam_request_headers: base64(goHeadersJson(headers)),
    iam_request_url: base64(url),
  };
}
