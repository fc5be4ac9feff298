/** Names of cloud auto-join. */

/** Consul's providers that Proconsul does not support. */
export const unsupportedProviders: readonly string[] = ["hcp", "mdns", "packet", "triton"];

/** `key=a|b` lists the values of a key whose provider takes any other value for the first. */
export const knownSettings: Readonly<Record<string, string>> = {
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

/** Reports whether some provider has this key. After a secret, any other word may be a part of that secret. */
export function isJoinKey(key: string): boolean {
  const rows = ["provider", ...Object.values(knownSettings)].join(" ").split(" ");
  return rows.some((row) => row.split("=")[0] === key);
}
