/** AWS credentials, and the error for failures to obtain or use them. */
import { ProconsulError } from "../lib/errors.ts";

export interface AwsCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** "" for long-term keys. */
  readonly sessionToken: string;
  /** Wall time; absent if the source states no expiry. */
  readonly expiresAtMs?: number;
}

/** Credentials are misconfigured or were refused. The message never holds a secret. */
export class AwsCredentialsError extends ProconsulError {
  readonly code = "aws-credentials";
}

/** Builds credentials from the fields of a source; `undefined` unless both keys are present. */
export function credentialsOf(
  field: (name: string) => string,
  [id, secret, token]: readonly [id: string, secret: string, token: string],
): AwsCredentials | undefined {
  const keys = { accessKeyId: field(id), secretAccessKey: field(secret), sessionToken: field(token) };
  return keys.accessKeyId === "" || keys.secretAccessKey === "" ? undefined : keys;
}

/** Like `credentialsOf`, for the replies of AWS's services, which differ in the name of the token. */
export function temporaryCredentialsOf(
  field: (name: string) => string,
  tokenName: "Token" | "SessionToken",
): AwsCredentials | undefined {
  const keys = credentialsOf(field, ["AccessKeyId", "SecretAccessKey", tokenName]);
  // oxlint-disable-next-line no-restricted-globals -- parses a timestamp and reads no clock.
  const expiresAtMs = Date.parse(field("Expiration"));
  return keys === undefined || Number.isNaN(expiresAtMs) ? keys : { ...keys, expiresAtMs };
}
