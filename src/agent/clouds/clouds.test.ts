import { expect, test } from "bun:test";
import { ProconsulError } from "../../lib/errors.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { seededRng } from "../../lib/rng.ts";
import { withCloudAddresses } from "../servers/cloud-addresses.ts";
import { discoverAddresses } from "./clouds.ts";
import { DiscoveryError, type CloudHost } from "./host.ts";
import { fakeCloudHost } from "./testing/kit.ts";

// All messages except the third match Consul's.
test.each([
  ["provider=aws region=", "region: missing value"],
  [
    "tag_key=provider=",
    'tag_key: - equals in key\'s value, enclosing double-quote needed tag_key="value-with-=-symbol"',
  ],
  ["provider=triton key_id=a", "provider triton is not supported: give addresses or a DNS name instead"],
  ["provider=nimbus", "unknown provider nimbus"],
  ["my_provider=aws", "no provider"],
])("%s: %s", async (query, problem) => {
  const failure = await rejection(discoverAddresses(query, fakeCloudHost({})));
  expect(failure).toThrow(new DiscoveryError(`discover: ${problem}`));
});

const providers =
  "aliyun aws azure digitalocean gce k8s linode os scaleway softlayer tencentcloud vsphere".split(" ");
const settings =
  `region tag_key tag_value tag_name access_key_id secret_access_key access_key_secret endpoint service kubeconfig
   host_network project_name zone_pattern credentials_file tenant_id client_id subscription_id api_token token auth_url
   project_id user_name password datacenter username api_key host user category_name`.split(/\s+/u);
const members =
  `access_token value items instances tags data id pages ipv4 private address droplets networks v4 links servers
   private_nics ips token catalog endpoints url metadata addresses nextLink continue status podIP clusterArns taskArns
   tasks attachments Instances Instance Response InstanceSet properties error message Token AccessKeyId`.split(
    /\s+/u,
  );
const odd = [
  "x",
  "ü€",
  ":::",
  "http://",
  "https://h.test",
  "a b",
  "%",
  "[",
  "(",
  "1",
  "true",
  "\n",
  "\u0000",
  "==",
];

test("any query and response yields addresses or a descriptive error", async () => {
  const rng = seededRng(7);
  const pick = (texts: readonly string[]): string => texts[rng.below(texts.length)] ?? "";
  const value = (depth: number): unknown => {
    switch (rng.below(depth > 3 ? 3 : 6)) {
      case 0:
        return null;
      case 1:
        return rng.below(100);
      case 2:
        return pick(odd);
      case 3:
        return [value(depth + 1), value(depth + 1)];
      default:
        return Object.fromEntries(Array.from({ length: 5 }, () => [pick(members), value(depth + 1)]));
    }
  };
  const host: CloudHost = {
    ...fakeCloudHost({}),
    environment: () => (rng.below(8) === 0 ? pick(odd) : ""),
    readFile: async () => JSON.stringify(value(0)),
    run: async () => JSON.stringify(value(0)),
    call: async ({ url }) => {
      if (!URL.canParse(url) || rng.below(8) === 0) throw new DiscoveryError("no answer");
      return { status: rng.below(9) === 0 ? 403 : 200, headers: {}, body: JSON.stringify(value(0)) };
    },
  };
  let foundCount = 0;
  for (let turn = 0; turn < 300; turn += 1) {
    const given = settings
      .filter(() => rng.below(5) > 0)
      .map((name) => `${name}=${JSON.stringify(pick(odd))}`);
    const query = `provider=${providers[turn % providers.length]} ${given.join(" ")}`;
    try {
      const found = await discoverAddresses(query, host);
      expect(found.every((address) => typeof address === "string")).toBe(true);
      foundCount += 1;
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw new Error(query, { cause: error });
    }
  }
  expect(foundCount).toBeGreaterThan(5);
}, 60_000);

async function warningsOf(query: string): Promise<readonly unknown[]> {
  const warnings: unknown[] = [];
  const log: Log = { ...silentLog, warn: (_, fields) => void warnings.push(fields) };
  await Promise.allSettled([discoverAddresses(query, { ...fakeCloudHost({}), log })]);
  return warnings;
}

test.each(providers)("%s warns of an unknown key, without its value", async (provider) => {
  expect(await warningsOf(`provider=${provider} pasword=secret`)).toEqual([{ provider, key: "pasword" }]);
});

test("warns only of an unknown value", async () => {
  expect(await warningsOf("provider=linode address_type=vpc_v4")).toMatchObject([{ address_type: "vpc_v4" }]);
  expect(await warningsOf('provider=aws region=x service="" addr_type=public_v6')).toEqual([]);
});

test.each([
  "password=first SESAME=third",
  "password=first second=SESAME",
  "password=first a=b SESAME=c",
  "password=first a=b SESAME",
  "password=first\nSESAME=",
  "password=first\nSESAME==",
  "pasword=SESAME",
])("no log line shows the secret in %j", async (settings) => {
  const lines: unknown[] = [];
  const add = (...line: unknown[]): void => void lines.push(line);
  const log: Log = { ...silentLog, warn: add, error: add };
  const discover = (query: string) => discoverAddresses(query, { ...fakeCloudHost({}), log });
  const { signal } = new AbortController();
  await withCloudAddresses({ log, discover, signal }, [`provider=os region=eu ${settings}`]);
  expect(JSON.stringify(lines)).toContain("provider=os region=eu");
  expect(JSON.stringify(lines)).not.toContain("SESAME");
});
