/** Test helpers that build bearer tokens for `aws-iam` logins. */

type Headers = Readonly<Record<string, readonly string[]>>;

export interface BearerTokenParts {
  readonly method?: string;
  readonly url?: string;
  readonly headers?: Headers;
  readonly body?: string;
}

const text = (value: string): string => new TextEncoder().encode(value).toBase64();

/** A dummy signature; the AWS mocks do not verify it. */
export const signature: Headers = {
  Authorization: [
    "AWS4-HMAC-SHA256 Credential=AKID/20261222/us-east-1/sts/aws4_request, SignedHeaders=host;x-amz-date;x-consul-iam-serverid, Signature=00",
  ],
  "X-Amz-Date": ["20261222T000000Z"],
};

/** Builds a bearer token for GetCallerIdentity. */
export function awsBearerToken(parts: BearerTokenParts = {}): string {
  const {
    method = "POST",
    url = "https://sts.us-east-1.amazonaws.com/",
    headers = signature,
    body = "Action=GetCallerIdentity&Version=2011-06-15",
  } = parts;
  return JSON.stringify({
    iam_http_request_method: method,
    iam_request_url: text(url),
    iam_request_headers: text(JSON.stringify(headers)),
    iam_request_body: text(body),
  });
}

/** Builds the headers that embed the entity details request. */
export function detailsHeaders(parts: BearerTokenParts = {}): Headers {
  const {
    method = "POST",
    url = "https://iam.amazonaws.com/",
    headers = signature,
    body = "Action=GetRole&RoleName=web&Version=2010-05-08",
  } = parts;
  return {
    "X-Consul-IAM-GetEntity-Method": [method],
    "X-Consul-IAM-GetEntity-URL": [url],
    "X-Consul-IAM-GetEntity-Headers": [JSON.stringify(headers)],
    "X-Consul-IAM-GetEntity-Body": [body],
  };
}

/** An STS response. */
export const callerXml = `<GetCallerIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
  <GetCallerIdentityResult>
    <Arn>arn:aws:sts::123456789012:assumed-role/web/session</Arn>
    <UserId>AROAWEB:session</UserId>
    <Account>123456789012</Account>
  </GetCallerIdentityResult>
  <ResponseMetadata><RequestId>1</RequestId></ResponseMetadata>
</GetCallerIdentityResponse>`;

/** An IAM response. */
export const roleXml = `<?xml version="1.0" encoding="UTF-8"?>
<GetRoleResponse xmlns="https://iam.amazonaws.com/doc/2010-05-08/">
  <GetRoleResult>
    <Role>
      <Path>/teams/</Path>
      <Arn>arn:aws:iam::123456789012:role/teams/web</Arn>
      <RoleName>web</RoleName>
      <RoleId>AROAWEB</RoleId>
      <Tags>
        <member><Key>team</Key><Value>R&amp;D</Value></member>
        <member><Key>other</Key><Value>x</Value></member>
      </Tags>
    </Role>
  </GetRoleResult>
</GetRoleResponse>`;
