/**
 * The default credential provider chain of the AWS SDKs: environment, web identity, profile, container, instance.
 *
 * Sources: the AWS SDKs and Tools Reference Guide ("Standardized credential providers"); the AWS SDK for Go for the
 * precedence within a profile.
 */
import { isMissingProgram } from "../lib/errors/child-error.ts";
import { textAt, tryParseJson } from "../lib/text/json-path.ts";
import type { VendorHost } from "../ports/vendor-host.ts";
import { unquote } from "./ini.ts";
import { AwsCredentialsError, credentialsOf, temporaryCredentialsOf, type AwsCredentials } from "./keys.ts";
import { containerCredentials, instanceCredentials } from "./metadata.ts";
import { loadProfiles, selectedProfile, type AwsProfile } from "./profiles.ts";
import { assumeRole, assumeRoleWithWebIdentity } from "./sts.ts";

type Provider = (host: VendorHost) => Promise<AwsCredentials | undefined> | AwsCredentials | undefined;

/** Returns the first credentials found. Rejects with a `ProconsulError` if a configured source fails. */
export async function findAwsCredentials(host: VendorHost): Promise<AwsCredentials | undefined> {
  const chain: readonly Provider[] = [
    environmentCredentials,
    webIdentityCredentials,
    profileCredentials,
    containerCredentials,
    instanceCredentials,
  ];
  for (const provider of chain) {
    const found = await provider(host);
    if (found !== undefined) return found;
  }
  return undefined;
}

const olderNames: ReadonlyMap<string, string> = new Map([
  ["AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY"],
  ["AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY"],
]);

export function environmentCredentials({ environment }: VendorHost): AwsCredentials | undefined {
  const variable = (name: string): string => environment(name) || environment(olderNames.get(name) ?? name);
  return credentialsOf(variable, ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"]);
}

/** Returns `undefined` unless the environment names a role and a token file. */
export async function webIdentityCredentials(host: VendorHost): Promise<AwsCredentials | undefined> {
  const tokenFile = host.environment("AWS_WEB_IDENTITY_TOKEN_FILE");
  const role = {
    arn: host.environment("AWS_ROLE_ARN"),
    sessionName: host.environment("AWS_ROLE_SESSION_NAME"),
  };
  return tokenFile === "" || role.arn === "" ? undefined : assumeRoleWithWebIdentity(host, role, tokenFile);
}

const credentialSources: ReadonlyMap<string, Provider> = new Map<string, Provider>([
  ["Environment", environmentCredentials],
  ["EcsContainer", containerCredentials],
  ["Ec2InstanceMetadata", instanceCredentials],
]);

async function profileCredentials(host: VendorHost): Promise<AwsCredentials | undefined> {
  const profiles = await loadProfiles(host);
  // `visited` lists the profiles whose `source_profile` led to this one.
  const resolve = async (name: string, visited: readonly string[]): Promise<AwsCredentials | undefined> => {
    const profile = profiles(name);
    const fail = (problem: string): never => {
      throw new AwsCredentialsError(`AWS profile ${JSON.stringify(name)}: ${problem}`);
    };

    const role = {
      arn: profile("role_arn"),
      sessionName: profile("role_session_name"),
      externalId: profile("external_id"),
      durationSeconds: profile("duration_seconds"),
    };
    if (role.arn === "") return ownCredentials(host, profile);
    // A profile may be its own source: then its keys assume its role.
    if (visited.includes(name)) {
      return (await ownCredentials(host, profile)) ?? fail("source_profile forms a cycle");
    }

    const tokenFile = profile("web_identity_token_file");
    if (tokenFile !== "") return assumeRoleWithWebIdentity(host, role, tokenFile);

    if (profile("mfa_serial") !== "") fail("mfa_serial is not supported");
    const [parent, source] = [profile("source_profile"), profile("credential_source")];
    if (parent !== "" && source !== "") fail("source_profile and credential_source are mutually exclusive");

    if (parent !== "") {
      const keys = await resolve(parent, [...visited, name]);
      return assumeRole(
        host,
        role,
        keys ?? fail(`source_profile ${JSON.stringify(parent)} has no credentials`),
      );
    }
    if (source !== "") {
      const provider =
        credentialSources.get(source) ?? fail(`unknown credential_source ${JSON.stringify(source)}`);
      return assumeRole(host, role, (await provider(host)) ?? fail(`${source} has no credentials`));
    }

    const keys = await ownCredentials(host, profile);
    return assumeRole(host, role, keys ?? fail("role_arn needs source_profile or credential_source"));
  };

  return resolve(selectedProfile(host), []);
}

/** Returns a profile's static keys, else the output of its `credential_process`. */
async function ownCredentials(host: VendorHost, profile: AwsProfile): Promise<AwsCredentials | undefined> {
  const keys = credentialsOf(profile, ["aws_access_key_id", "aws_secret_access_key", "aws_session_token"]);
  const command = profile("credential_process");
  if (keys !== undefined || command === "") return keys;

  try {
    return await processCredentials(host, command);
  } catch (error) {
    // Quotes around the whole value enclose a path for the AWS CLI, but a command line for the SDK for Go.
    if (!isMissingProgram(error, argvOf(command)) || unquote(command) === command) throw error;
    return processCredentials(host, unquote(command));
  }
}

async function processCredentials(host: VendorHost, command: string): Promise<AwsCredentials> {
  const argv = argvOf(command);
  const output = tryParseJson(await host.run({ argv, env: {} }));
  const printed = temporaryCredentialsOf((name) => textAt(output, name), "SessionToken");
  if (printed === undefined) {
    throw new AwsCredentialsError(`credential_process ${argv[0]} printed no credentials`);
  }
  return printed;
}

/** The SDK for Go always runs `sh -c`. A plain command goes without a shell here, since minimal images have none. */
function argvOf(command: string): readonly string[] {
  const hasShellSyntax = /[$`|&;<>]|(?:^|\s)~|^\w+=|\\ /u.test(command);
  if (hasShellSyntax) return ["sh", "-c", command];
  return (command.match(/(?:"[^"]*"|'[^']*'|\S)+/gu) ?? []).map((word) =>
    word.replaceAll(/"([^"]*)"|'([^']*)'/gu, "$1$2"),
  );
}
