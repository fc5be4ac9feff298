/** The settings of each auto-join provider. */
import type { JoinQuery } from "../../config/join-query.ts";
import type { Log } from "../../lib/log.ts";

/** `key=a|b` lists the values of a key whose provider takes any other value for the first. */
const knownSettings: Readonly<Record<string, string>> = {
  aliyun: "region tag_key tag_value access_key_id access_key_secret addr_type=private_v4",
  aws: "region tag_key tag_value access_key_id secret_access_key session_token endpoint ecs_cluster ecs_family service=ec2|ecs addr_type=private_v4|public_v4|public_v6",
  azure:
    "tenant_id client_id secret_access_key subscription_id tag_name tag_key tag_value resource_group vm_scale_set",
  digitalocean: "region tag_name api_token",
  gce: "project_name tag_value zone_pattern credentials_file",
  k8s: "kubeconfig namespace label_selector field_selector host_network",
  linode: "region tag_name api_token address_type=private_v4|public_v4|private_v6|public_v6",
  os: "region tag_key tag_value auth_url user_name password token project_id domain_id domain_name insecure",
  // Consul requires `organization`, which the token implies.
  scaleway: "region tag_name token organization",
  softlayer: "datacenter tag_value username api_key",
  tencentcloud: "region tag_key tag_value access_key_id access_key_secret address_type",
  vsphere:
    "host user password category_name tag_name insecure_ssl=false|False|FALSE|f|F|0|true|True|TRUE|t|T|1",
};

/** Omits the value of an unknown key, which may be a secret. */
export function warnOfUnknownSettings(provider: string, settings: JoinQuery, log: Log): void {
  const rows = `provider ${knownSettings[provider]}`.split(" ").map((row) => row.split(/[=|]/u));
  for (const [key, value] of settings) {
    const values = rows.find(([name]) => name === key)?.slice(1);
    if (values === undefined) log.warn("unknown auto-join key: ignoring it", { provider, key });
    else if (values.length > 0 && value !== "" && !values.includes(value))
      log.warn(`unknown ${key}: taking ${values[0]}`, { [key]: value, known: values.join(" ") });
  }
}
