/** Section of the configuration reference: the settings of auto-join strings, by provider. */

export const cloudJoinSection = `## Cloud auto-join

An auto-join string takes the place of an address, and discovers servers through a cloud provider's API:

\`\`\`hcl
retry_join = ["provider=aws tag_key=consul tag_value=server"]
\`\`\`

- It works in \`retry_join\`, \`retry_join_wan\`, \`primary_gateways\` and \`auto_config.server_addresses\`, and in their flags:
  \`-retry-join 'provider=…'\`. You can mix auto-join strings and addresses.
- Double-quote a value that contains a space or \`=\`: \`label_selector="app=consul"\`. In JSON, escape the quotes as \`\\"\`.
- Discovery runs again before each join attempt, and when a client has lost all its servers.
- If the provider does not respond, the agent logs \`Cannot discover address\` with the cause; if nothing matches,
  \`Cloud auto-join discovered no servers\`. The agent still joins the other addresses.
- Each discovery logs a warning for a key or a value that the provider does not know, and ignores it. An unknown
  \`host_network\`, or \`address_type\` of Tencent Cloud, is an error.
- Secrets in an auto-join string never appear in logs or in \`/v1/agent/self\`. With an instance role, you need none.
- \`HTTPS_PROXY\`, \`HTTP_PROXY\` and \`NO_PROXY\` apply, except to the instance metadata service.
- A throttled request (429, 502, 503, 504, or an AWS throttling error) is retried three times with backoff. A
  \`Retry-After\` of up to 30 seconds is honored; a longer one ends this join attempt.

| \`provider=\` | Discovers |
|---|---|
| [\`aws\`](#aws) | EC2 instances, ECS tasks |
| [\`azure\`](#azure) | Azure VMs, by their network interfaces |
| [\`gce\`](#gce) | Google Compute Engine instances |
| [\`k8s\`](#k8s) | Kubernetes pods |
| \`aliyun\`, \`digitalocean\`, \`linode\`, \`os\`, \`scaleway\`, \`softlayer\`, \`tencentcloud\`, \`vsphere\` | instances in [other clouds](#other-clouds) |

Provider names and settings are the same as in Consul 1.16. Its \`hcp\`, \`mdns\`, \`packet\` and \`triton\` providers are not
supported, and the agent logs this. Use addresses or a DNS name instead. vSphere's \`timeout\` is ignored with a warning.

### aws

Discovers running instances by tag. \`tag_key\` and \`tag_value\` are required.

| Setting | Meaning |
|---|---|
| \`region\` | defaults to the region of this instance or task, then \`AWS_REGION\` |
| \`addr_type\` | \`private_v4\` (default), \`public_v4\` or \`public_v6\` |
| \`access_key_id\`, \`secret_access_key\`, \`session_token\` | by default, the [credential chain](#aws-credentials) |
| \`service=ecs\` | discovers ECS tasks instead of instances |
| \`ecs_cluster\`, \`ecs_family\` | only tasks in this cluster, or of this task definition |
| \`endpoint\` | a custom API endpoint; also \`AWS_ENDPOINT_URL\` |

The role needs \`ec2:DescribeInstances\`; for tasks, \`ecs:ListClusters\`, \`ecs:ListTasks\` and \`ecs:DescribeTasks\`.

### AWS credentials

Cloud auto-join, the snapshot agent, [AWS Private CA](../mesh/certificate-authority.md), Vault's \`aws\` auth method and
\`login -aws-auto-bearer-token\` share one credential chain. The first source that has credentials wins:

1. \`AWS_ACCESS_KEY_ID\`, \`AWS_SECRET_ACCESS_KEY\` and \`AWS_SESSION_TOKEN\`; or the older \`AWS_ACCESS_KEY\` and \`AWS_SECRET_KEY\`.
2. A web identity: \`AWS_WEB_IDENTITY_TOKEN_FILE\` and \`AWS_ROLE_ARN\`. For Vault's auth method it comes first.
3. The profile \`AWS_PROFILE\`, or \`default\`, in \`~/.aws/credentials\` and \`~/.aws/config\`.
4. The ECS task role, or EKS Pod Identity.
5. The EC2 instance profile, unless \`AWS_EC2_METADATA_DISABLED=true\`.

| A profile can contain | With |
|---|---|
| \`aws_access_key_id\`, \`aws_secret_access_key\` | \`aws_session_token\` |
| \`credential_process\` | a command line, which runs in \`sh\` if it has shell syntax such as \`~\`, \`$VAR\` or a pipe |
| \`role_arn\` | one of \`source_profile\`, \`credential_source\` and \`web_identity_token_file\`; optionally \`external_id\`, \`role_session_name\`, \`duration_seconds\` |

In both files, \`=\` or \`:\` follows a name, a value may be in double quotes, and \`#\` or \`;\` after a space starts a comment.
Quotes around a whole \`credential_process\` enclose a program's path. If that program or its interpreter is not found, or
\`sh\` exits with 127, the content runs as a command line, as in Consul. A profile's heading is \`[NAME]\` in \`credentials\`, and
\`[profile NAME]\` in \`config\`. The other file's form counts only if neither file has the profile in its own form.
The sections of one profile are merged, and \`credentials\` and later sections win. A replaced key's session token is dropped.

The region selects the partition: China, GovCloud, the European Sovereign Cloud and the isolated regions have their own
hosts. \`AWS_ENDPOINT_URL\` or \`AWS_ENDPOINT_URL_<SERVICE>\` overrides a host, unless \`AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true\`.
\`AWS_USE_FIPS_ENDPOINT=true\` and \`AWS_USE_DUALSTACK_ENDPOINT=true\` select the FIPS and IPv6 hosts of EC2, ECS, STS and
Private CA. Agents trust \`AWS_CA_BUNDLE\`.

### azure

Discovers the private addresses of network interfaces. Set either \`tag_name\` and \`tag_value\`, or \`resource_group\` and
\`vm_scale_set\`. The tag must be on the interface, not on the VM.

| Setting | Meaning |
|---|---|
| \`subscription_id\` | required, unless \`ARM_SUBSCRIPTION_ID\` or \`AZURE_SUBSCRIPTION_ID\` is set |
| \`tenant_id\`, \`client_id\`, \`secret_access_key\` | or \`ARM_TENANT_ID\`, \`ARM_CLIENT_ID\`, \`ARM_CLIENT_SECRET\`, or the same with \`AZURE_\` |

A secret often ends with \`=\`: put it in quotes. The identity needs \`Microsoft.Network/networkInterfaces/read\`, and for
scale sets \`Microsoft.Compute/virtualMachineScaleSets/*/read\`. \`AZURE_ENVIRONMENT\` selects the cloud: \`AzureCloud\`
(the default, also \`AzurePublicCloud\`), \`AzureChinaCloud\` or \`AzureUSGovernment\`.

The first available credential below is used. The first three require the tenant ID and the client ID.

| Credential | Source |
|---|---|
| client secret | \`secret_access_key\` or its variables |
| client certificate | \`AZURE_CLIENT_CERTIFICATE_PATH\`, \`AZURE_CERTIFICATE_PATH\` or \`ARM_CLIENT_CERTIFICATE_PATH\`: a PEM or PKCS #12 file with its RSA key; the password in the same variable with \`_PASSWORD\` for \`_PATH\` |
| workload identity | \`AZURE_FEDERATED_TOKEN_FILE\` |
| managed identity | \`IDENTITY_ENDPOINT\` (App Service, Container Apps, Azure Arc, Service Fabric), \`MSI_ENDPOINT\`, or the virtual machine; \`client_id\` selects a user-assigned one |

### gce

Discovers instances with the network tag \`tag_value\`.

| Setting | Meaning |
|---|---|
| \`project_name\` | defaults to this instance's project |
| \`zone_pattern\` | only these zones; a regular expression such as \`us-west1-.*\` |
| \`credentials_file\` | defaults to \`GOOGLE_APPLICATION_CREDENTIALS\`, then the application default credentials of \`gcloud\`, then this instance's service account |

The account needs \`compute.instances.list\`.

The file may have the type \`service_account\`, \`authorized_user\`, \`impersonated_service_account\`, \`external_account\` or
\`external_account_authorized_user\`. An external account takes its token from a file, a URL, AWS or an executable. An
executable runs only with \`GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES=1\`.

### k8s

Discovers pods that are running and ready. An agent outside the cluster must be able to reach their addresses.

| Setting | Meaning |
|---|---|
| \`namespace\` | by default \`default\` |
| \`label_selector\`, \`field_selector\` | such as \`"app=consul,component=server"\` |
| \`host_network=true\` | uses host IPs instead of pod IPs |
| \`kubeconfig\` | a file; by default \`KUBECONFIG\`, then \`~/.kube/config\`, then the pod's own service account |

\`KUBECONFIG\` may list several files. They are merged as \`kubectl\` does: missing files are skipped, and the first
definition of a name wins.

The pod annotation \`consul.hashicorp.com/auto-join-port\` sets the port to join, by number or by name. The user or
service account needs permission to list pods.

### Other clouds

| \`provider=\` | Required | Optional |
|---|---|---|
| \`aliyun\` (Alibaba Cloud) | \`region\`, \`tag_key\`, \`tag_value\`, \`access_key_id\`, \`access_key_secret\` | |
| \`digitalocean\` | \`tag_name\`, \`api_token\` | \`region\` |
| \`linode\` | \`api_token\`, or the variable \`LINODE_TOKEN\` | \`region\`, \`tag_name\`, \`address_type\` |
| \`os\` (OpenStack) | \`tag_key\`, \`tag_value\`, \`auth_url\`, \`user_name\` and \`password\`, or \`token\` | \`project_id\`, \`domain_id\`, \`domain_name\`, \`region\` (\`RegionOne\`), \`insecure\` |
| \`scaleway\` | \`region\` (a zone such as \`fr-par-1\`), \`tag_name\`, \`token\` | |
| \`softlayer\` (IBM Cloud) | \`datacenter\`, \`tag_value\`, \`username\`, \`api_key\` | |
| \`tencentcloud\` | \`region\`, \`tag_key\`, \`tag_value\`, \`access_key_id\`, \`access_key_secret\` | \`address_type\` |
| \`vsphere\` (VMware vCenter) | \`host\`, \`user\`, \`password\`, \`category_name\`, \`tag_name\` | \`insecure_ssl=true\` |

- Discovery returns private addresses. \`address_type\` can be \`public_v4\`, and for Linode also \`public_v6\`.
- OpenStack tags are server metadata entries. The variables of an \`openrc\` file also work: \`OS_AUTH_URL\`, \`OS_USERNAME\`,
  \`OS_PASSWORD\`, \`OS_PROJECT_ID\` or \`OS_PROJECT_NAME\`, the domains, and \`OS_CACERT\`, \`OS_CERT\` and \`OS_KEY\` for TLS.
- Without a password or token, OpenStack takes an application credential: \`OS_APPLICATION_CREDENTIAL_SECRET\` with
  \`OS_APPLICATION_CREDENTIAL_ID\`, or with \`OS_APPLICATION_CREDENTIAL_NAME\` and the user.
- For vSphere, VMware Tools must run in the VMs. \`VSPHERE_SERVER\`, \`VSPHERE_USER\` and \`VSPHERE_PASSWORD\` also work.

### Unsupported credentials

| Cloud | Not supported | Instead |
|---|---|---|
| AWS | IAM Identity Center (\`sso_*\` is ignored), \`mfa_serial\` | \`credential_process\` |
| AWS | \`endpoint_url\`, \`use_fips_endpoint\` and \`use_dualstack_endpoint\` in a profile | \`AWS_ENDPOINT_URL_<SERVICE>\` |
| Azure | user name and password, the login of the Azure CLI, Azure Arc on Windows | a service principal |
| Azure | trusting Service Fabric's endpoint by \`IDENTITY_SERVER_THUMBPRINT\` | a certificate that the system trusts |
| Azure | Azure Stack | addresses or a DNS name |
| Google | X.509 certificates as \`credential_source\`, \`gdch_service_account\`, another \`universe_domain\` | |
| Kubernetes | \`auth-provider\` and impersonation (\`as\`) in a kubeconfig | an \`exec\` plugin |
| OpenStack | \`clouds.yaml\` and \`OS_CLOUD\`, Keystone v2, federated logins | the variables of an \`openrc\` file |
`;
