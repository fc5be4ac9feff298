/**
 * `provider=os`: OpenStack servers whose metadata has the given tag.
 *
 * Sources: the API references of Keystone (v3: password, token and application credential authentication) and Nova
 * (list servers detailed); Consul's page on cloud auto-join; gophercloud for the variables.
 */
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import {
  allPages,
  requestJson,
  requestJsonReply,
  DiscoveryError,
  getJson,
  requiredSetting,
  metadataHost,
  withCallOptions,
  type CloudHost,
  type Discover,
} from "./host.ts";

export const discoverOpenStack: Discover = async (setting, host) => {
  const settingOrEnv = (name: string, variable: string): string =>
    setting(name) || host.environment(variable);
  const tag = { key: requiredSetting(setting, "tag_key"), value: setting("tag_value") };

  const bundle = host.environment("OS_CACERT");
  const [certificate, key] = [host.environment("OS_CERT"), host.environment("OS_KEY")];
  const secured = withCallOptions(host, {
    tls: {
      skipsVerify: settingOrEnv("insecure", "OS_INSECURE") !== "",
      authority: bundle === "" ? "" : await host.readFile(bundle),
      // Without OS_KEY, the certificate's file holds the key too.
      ...(certificate === ""
        ? {}
        : { certificate: await host.readFile(certificate), key: await host.readFile(key || certificate) }),
    },
  });

  const { token, computeUrl, project } = await logIn(settingOrEnv, secured);
  return allPages(async (page) => {
    const query = new URLSearchParams({
      status: "ACTIVE",
      ...(project === "" ? {} : { project_id: project }),
    });
    if (page !== "") query.set("marker", page);
    const url = `${computeUrl}/servers/detail?${query.toString()}`;
    const response = await getJson(secured, url, { "X-Auth-Token": token });

    const servers = listAt(response, "servers");
    const found = servers
      .filter((server) => at(server, "metadata", tag.key) === tag.value)
      .flatMap((server) => Object.values(at(server, "addresses") ?? {}).flat())
      .filter((address) => textAt(address, "OS-EXT-IPS:type") === "fixed")
      .map((address) => textAt(address, "addr"));
    const hasNext = listAt(response, "servers_links").some((link) => textAt(link, "rel") === "next");
    return { found, next: hasNext ? textAt(servers.at(-1), "id") : "" };
  });
};

/** Returns a setting, or else its environment variable. */
type SettingOrEnv = (name: string, variable: string) => string;

interface Access {
  readonly token: string;
  /** Without a trailing slash. */
  readonly computeUrl: string;
  /** ID of the project to which the token is scoped. */
  readonly project: string;
}

async function logIn(settingOrEnv: SettingOrEnv, host: CloudHost): Promise<Access> {
  const given = settingOrEnv("auth_url", "OS_AUTH_URL").replace(/\/+$/u, "");
  if (given === "") throw new DiscoveryError("Auth url must be provided");
  const url = `${given.replace(/\/v[\d.]+$/u, "")}/v3/auth/tokens`;
  const region = settingOrEnv("region", "OS_REGION_NAME") || "RegionOne";
  const { identity, secret } = identityOf(settingOrEnv);
  // Keystone refuses a scope for an application credential, which is bound to its project.
  const scope = "application_credential" in identity ? undefined : await scopeOf(settingOrEnv, host);

  const { json: response, headers } = await requestJsonReply(host, {
    method: "POST",
    url,
    headers: { "Content-Type": "application/json", Accept: "application/json" },
    body: JSON.stringify({ auth: { identity, scope } }),
    secrets: [secret],
  });

  const endpoints = listAt(response, "token", "catalog")
    .filter((service) => textAt(service, "type") === "compute")
    .flatMap((service) => listAt(service, "endpoints"))
    .filter((endpoint) => textAt(endpoint, "interface") === "public");
  const found = endpoints.find((endpoint) =>
    [textAt(endpoint, "region"), textAt(endpoint, "region_id")].includes(region),
  );
  if (found === undefined) {
    const regions = endpoints.map((endpoint) => textAt(endpoint, "region")).join(", ");
    throw new DiscoveryError(`there are no servers in region ${region}, only in: ${regions || "none"}`);
  }

  return {
    token: headers["x-subject-token"] ?? "",
    project: textAt(scope, "project", "id") || textAt(response, "token", "project", "id"),
    computeUrl: textAt(found, "url").replace(/\/+$/u, ""),
  };
}

/** Returns Keystone's `identity` object, and the secret in it. */
function identityOf(settingOrEnv: SettingOrEnv): { readonly identity: object; readonly secret: string } {
  const variable = (name: string): string => settingOrEnv("", name);
  const [name, id] = [
    settingOrEnv("user_name", "OS_USERNAME"),
    variable("OS_USER_ID") || variable("OS_USERID"),
  ];
  const user = name === "" && id !== "" ? { id } : { name, domain: domainOf(settingOrEnv, "USER") };
  const password = settingOrEnv("password", "OS_PASSWORD");
  const token = settingOrEnv("token", "OS_AUTH_TOKEN");
  const [applicationId, applicationName, secret] = ["ID", "NAME", "SECRET"].map((part) =>
    variable(`OS_APPLICATION_CREDENTIAL_${part}`),
  ) as [string, string, string];

  if (password !== "") {
    return {
      identity: { methods: ["password"], password: { user: { ...user, password } } },
      secret: password,
    };
  }
  if (token !== "") return { identity: { methods: ["token"], token: { id: token } }, secret: token };

  if (applicationId === "" && applicationName === "") {
    throw new DiscoveryError("password or token is missing");
  }
  if (secret === "") throw new DiscoveryError("OS_APPLICATION_CREDENTIAL_SECRET is missing");
  const credential = applicationId === "" ? { name: applicationName, user } : { id: applicationId };
  return {
    identity: { methods: ["application_credential"], application_credential: { ...credential, secret } },
    secret,
  };
}

async function scopeOf(settingOrEnv: SettingOrEnv, host: CloudHost): Promise<object> {
  const id = settingOrEnv("project_id", "OS_PROJECT_ID") || host.environment("OS_TENANT_ID");
  const name = host.environment("OS_PROJECT_NAME") || host.environment("OS_TENANT_NAME");
  if (id === "" && name !== "") return { project: { name, domain: domainOf(settingOrEnv, "PROJECT") } };
  return { project: { id: id || (await ownProject(host)) } };
}

/** Falls back to the domain that every Keystone has. */
function domainOf(settingOrEnv: SettingOrEnv, owner: "USER" | "PROJECT"): object {
  const configured = {
    id: settingOrEnv("", `OS_${owner}_DOMAIN_ID`),
    name: settingOrEnv("", `OS_${owner}_DOMAIN_NAME`),
  };
  const general = {
    id: settingOrEnv("domain_id", "OS_DOMAIN_ID"),
    name: settingOrEnv("domain_name", "OS_DOMAIN_NAME"),
  };
  // `domain_id` and `domain_name` describe the user, as in Consul.
  const [first, second] = owner === "USER" ? [general, configured] : [configured, general];
  const [id, name] = [first.id || second.id, first.name || second.name];
  if (id !== "") return { id };
  return name === "" ? { id: "default" } : { name };
}

const metadataUrl = "http://169.254.169.254/openstack/latest/meta_data.json";

/** Returns the project of this instance, from the metadata service. */
async function ownProject(host: CloudHost): Promise<string> {
  const call = { method: "GET", url: metadataUrl, headers: {}, body: "" };
  const project = textAt(await requestJson(metadataHost(host), call), "project_id");
  if (project === "") throw new DiscoveryError("project_id is missing");
  return project;
}
