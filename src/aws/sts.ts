/** Temporary credentials of a role. Source: the STS API reference (AssumeRole, AssumeRoleWithWebIdentity). */
import type { HttpReply } from "../lib/http-retry.ts";
import type { VendorHost } from "../ports/vendor-host.ts";
import { SigningClock } from "./clock-skew.ts";
import { AwsCredentialsError, temporaryCredentialsOf, type AwsCredentials } from "./keys.ts";
import { partitionOf, regionOfStsUrl, serviceUrl, stsRegionOfArn } from "./partitions.ts";
import { findAwsRegion } from "./profiles.ts";
import { awsProblem, xmlText } from "./replies.ts";
import { awsFormHeaders, signAwsRequest } from "./signature.ts";

/** Optional fields may be "". */
export interface AwsRole {
  readonly arn: string;
  readonly sessionName: string;
  readonly externalId?: string;
  readonly durationSeconds?: string;
}

/** Reads the token anew each time: Kubernetes rotates the file. */
export async function assumeRoleWithWebIdentity(
  host: VendorHost,
  role: AwsRole,
  tokenFile: string,
): Promise<AwsCredentials> {
  const WebIdentityToken = (await host.readFile(tokenFile)).trim();
  const body = formOf(role, { Action: "AssumeRoleWithWebIdentity", WebIdentityToken });
  const url = serviceUrl(host, "sts", await stsRegion(host, role));
  return parseCredentials(await host.call({ method: "POST", url, headers: awsFormHeaders, body }));
}

/** Assumes a role with the credentials of `source`. */
export async function assumeRole(
  host: VendorHost,
  role: AwsRole,
  source: AwsCredentials,
): Promise<AwsCredentials> {
  const region = await stsRegion(host, role);
  const url = serviceUrl(host, "sts", region);
  const request = {
    service: "sts",
    region: regionOfStsUrl(url) ?? (region || partitionOf(region).globalRegion),
    url,
    headers: awsFormHeaders,
    body: formOf(role, { Action: "AssumeRole", ExternalId: role.externalId ?? "" }),
  };
  const clock = new SigningClock(() => host.wallMs());
  return parseCredentials(
    await clock.send(async (nowMs) => host.call(await signAwsRequest(request, source, nowMs()))),
  );
}

async function stsRegion(host: VendorHost, { arn }: AwsRole): Promise<string> {
  return (await findAwsRegion(host)) ?? stsRegionOfArn(arn);
}

function formOf(role: AwsRole, action: Readonly<Record<string, string>>): string {
  const fields = {
    ...action,
    Version: "2011-06-15",
    RoleArn: role.arn,
    RoleSessionName: role.sessionName || "proconsul-login",
    DurationSeconds: role.durationSeconds ?? "",
  };
  return new URLSearchParams(Object.entries(fields).filter(([, value]) => value !== "")).toString();
}

function parseCredentials({ status, body }: HttpReply): AwsCredentials {
  const keys = temporaryCredentialsOf((name) => xmlText(body, name), "SessionToken");
  if (keys === undefined) {
    throw new AwsCredentialsError(`AWS STS failed to assume the role: ${awsProblem(status, body)}`);
  }
  return keys;
}
