/**
 * Cloud auto-join providers, named as in Consul 1.16.
 *
 * Each is one file, loaded on first use.
 */
import { unsupportedProviders } from "../../domain/auto-join.ts";
import { parseJoinQuery, type JoinQuery } from "../../config/join-query.ts";
import { withErrorPrefix, DecodeError, ProconsulError } from "../../lib/errors.ts";
import { isSecret, withoutPasswords } from "../../lib/text/secret-text.ts";
import { isAwsThrottling } from "../../aws/replies.ts";
import type { RetryPolicy } from "../../lib/http-retry.ts";
import { DiscoveryError, redactSecrets, withCallRetries, type CloudHost, type Discover } from "./host.ts";
import { warnOfUnknownSettings } from "./known-settings.ts";

const clouds: ReadonlyMap<string, () => Promise<Discover>> = new Map([
  ["aliyun", async () => (await import("./aliyun.ts")).discoverAliyun],
  ["aws", async () => (await import("./aws.ts")).discoverAws],
  ["azure", async () => (await import("./azure/azure.ts")).discoverAzure],
  ["digitalocean", async () => (await import("./digitalocean.ts")).discoverDigitalOcean],
  ["gce", async () => (await import("./google/gce.ts")).discoverGce],
  ["k8s", async () => (await import("./k8s.ts")).discoverK8s],
  ["linode", async () => (await import("./linode.ts")).discoverLinode],
  ["os", async () => (await import("./openstack.ts")).discoverOpenStack],
  ["scaleway", async () => (await import("./scaleway.ts")).discoverScaleway],
  ["softlayer", async () => (await import("./softlayer.ts")).discoverSoftLayer],
  ["tencentcloud", async () => (await import("./tencentcloud.ts")).discoverTencentCloud],
  ["vsphere", async () => (await import("./vsphere.ts")).discoverVsphere],
]);

/** Retries single requests: starting a throttled listing over at the next join attempt would be throttled again. */
const retries: RetryPolicy = {
  retriesMax: 3,
  firstMs: 1_000,
  maxMs: 30_000,
  isTransient: (reply) => [429, 502, 503, 504].includes(reply.status) || isAwsThrottling(reply),
};

/**
 * Resolves a query such as `provider=aws tag_key=consul tag_value=server` to agent addresses. Rejects with a
 * `ProconsulError` whose message redacts the query's secrets.
 */
export async function discoverAddresses(query: string, host: CloudHost): Promise<readonly string[]> {
  const settings = settingsOf(query);
  const name = settings.get("provider") ?? "";
  if (name === "") throw new DiscoveryError("discover: no provider");
  if (unsupportedProviders.includes(name)) {
    throw new DiscoveryError(
      `discover: provider ${name} is not supported: give addresses or a DNS name instead`,
    );
  }
  const load = clouds.get(name);
  if (load === undefined) throw new DiscoveryError(`discover: unknown provider ${name}`);
  warnOfUnknownSettings(name, settings, host.log);
  const discover = await load();
  try {
    return await discover((key) => settings.get(key) ?? "", withCallRetries(host, retries));
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    const message = withoutSecrets(error.message, settings);
    throw new DiscoveryError(`discover-${name}: ${message}`, { cause: error });
  }
}

function settingsOf(query: string): JoinQuery {
  return withErrorPrefix("discover", { from: DecodeError, to: DiscoveryError }, () => parseJoinQuery(query));
}

/** Settings that look like secrets but are not. */
const openNames: readonly string[] = ["tag_key", "key_id", "credentials_file"];

function withoutSecrets(message: string, settings: JoinQuery): string {
  const secrets = [...settings].flatMap(([name, value]) =>
    isSecret(name) && !openNames.includes(name) ? [value] : [],
  );
  return withoutPasswords(redactSecrets(message, secrets));
}
