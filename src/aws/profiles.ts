/** The shared `config` and `credentials` files. Source: the AWS SDKs and Tools Reference Guide. */
import { ProconsulError } from "../lib/errors.ts";
import type { VendorHost } from "../ports/vendor-host.ts";
import { parseIni, type Section, type Sections } from "./ini.ts";

/** Returns a setting of a profile; "" if it is absent. */
export type AwsProfile = (name: string) => string;

type FileHost = Pick<VendorHost, "environment" | "readFile">;

export function selectedProfile({ environment }: FileHost): string {
  return environment("AWS_PROFILE") || environment("AWS_DEFAULT_PROFILE") || "default";
}

/** Reads both files; a missing one counts as empty. For a setting in both, `credentials` wins. */
export async function loadProfiles(host: FileHost): Promise<(profile: string) => AwsProfile> {
  const { environment } = host;
  const home = environment("HOME") || environment("USERPROFILE");
  const read = async (variable: string, name: string): Promise<Sections> => {
    const path = environment(variable).replace(/^~(?=\/)/u, () => home) || `${home}/.aws/${name}`;
    try {
      return parseIni(await host.readFile(path));
    } catch (error) {
      if (error instanceof ProconsulError) return new Map();
      throw error;
    }
  };
  const credentials = await read("AWS_SHARED_CREDENTIALS_FILE", "credentials");
  const config = await read("AWS_CONFIG_FILE", "config");

  return (profile) => {
    const prefixed = `profile ${profile}`;
    const bare = config.get(profile);
    const documented = [
      credentials.get(profile),
      config.get(prefixed),
      profile === "default" ? bare : undefined,
    ];

    // The SDK for Go accepts either heading in either file. A stray one must not change a profile that exists.
    const exists = documented.some((sections) => sections !== undefined);
    const chosen = exists ? documented : [credentials.get(prefixed), bare];
    return mergeSections(chosen.flatMap((sections) => sections?.toReversed() ?? []));
  };
}

/** Takes each setting from the first section that has it, but no session token from a section with another key. */
function mergeSections(sections: readonly Section[]): AwsProfile {
  const keyIdOf = (section: Section): string | undefined => section.get("aws_access_key_id");
  const keyId = sections.map(keyIdOf).find((id) => id !== undefined);
  const ofKey = sections.filter((section) => (keyIdOf(section) ?? keyId) === keyId);

  return (name) => {
    const candidates = name === "aws_session_token" ? ofKey : sections;
    return candidates.find((section) => section.has(name))?.get(name) ?? "";
  };
}

/** Returns the region of the environment or of the selected profile; `undefined` if neither has one. */
export async function findAwsRegion(host: FileHost): Promise<string | undefined> {
  const region = host.environment("AWS_REGION") || host.environment("AWS_DEFAULT_REGION");
  return region || (await loadProfiles(host))(selectedProfile(host))("region") || undefined;
}

/** Variables for which a profile has a setting of the same name, in lower case and without `AWS_`. */
const profileVariables: ReadonlySet<string> = new Set([
  "AWS_CA_BUNDLE",
  "AWS_ENDPOINT_URL",
  "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
  "AWS_USE_DUALSTACK_ENDPOINT",
  "AWS_USE_FIPS_ENDPOINT",
]);

/** Returns the environment, with the selected profile's endpoint and CA settings as defaults. */
export async function environmentWithProfile(host: FileHost): Promise<FileHost["environment"]> {
  const profile = (await loadProfiles(host))(selectedProfile(host));
  return (name) =>
    host.environment(name) ||
    (profileVariables.has(name) ? profile(name.slice("AWS_".length).toLowerCase()) : "");
}
