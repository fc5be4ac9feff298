import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { discoverAddresses } from "./clouds.ts";
import { DiscoveryError } from "./host.ts";
import { Refused, fakeCloudHost, type CloudWorld } from "./testing/kit.ts";

const keys = { AWS_ACCESS_KEY_ID: "AKID", AWS_SECRET_ACCESS_KEY: "secret-of-the-environment" };
const query = "provider=aws region=eu-west-1 tag_key=consul tag_value=server";
const ec2 = "POST https://ec2.eu-west-1.amazonaws.com/";

const machines = (items: string, more = ""): string => `<?xml version="1.0" encoding="UTF-8"?>
<DescribeInstancesResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/">
  <requestId>r-1</requestId>
  <reservationSet><item><reservationId>r-2</reservationId><instancesSet>${items}</instancesSet></item></reservationSet>
  ${more}
</DescribeInstancesResponse>`;
const first = `<item><instanceId>i-1</instanceId><privateIpAddress>10.0.0.1</privateIpAddress>
  <ipAddress>192.0.2.1</ipAddress><networkInterfaceSet><item><privateIpAddress>10.0.0.1</privateIpAddress>
  <ipv6AddressesSet><item><ipv6Address>2001:db8::1</ipv6Address></item><item><ipv6Address>2001:db8::2</ipv6Address></item>
  </ipv6AddressesSet></item></networkInterfaceSet></item>`;
const second = "<item><instanceId>i-2</instanceId><privateIpAddress>10.0.0.2</privateIpAddress></item>";

test.each([
  ["", ["10.0.0.1", "10.0.0.2"]],
  ["addr_type=private_v4", ["10.0.0.1", "10.0.0.2"]],
  ["addr_type=public_v4", ["192.0.2.1"]],
  ["addr_type=public_v6", ["2001:db8::1", "2001:db8::2"]],
  ["addr_type=wrong", ["10.0.0.1", "10.0.0.2"]],
])("finds instances by tag, %s", async (more, found) => {
  const host = fakeCloudHost({ env: keys, answers: { [ec2]: machines(first + second) } });
  expect(await discoverAddresses(`${query} ${more}`, host)).toEqual(found);
  const form = new URLSearchParams(host.calls[0]?.body);
  expect(Object.fromEntries(form)).toEqual({
    Action: "DescribeInstances",
    Version: "2016-11-15",
    "Filter.1.Name": "tag:consul",
    "Filter.1.Value.1": "server",
    "Filter.2.Name": "instance-state-name",
    "Filter.2.Value.1": "running",
    MaxResults: "1000",
  });
  expect(host.calls[0]?.headers["authorization"]).toMatch(
    /^AWS4-HMAC-SHA256 Credential=AKID\/\d+\/eu-west-1\/ec2\//u,
  );
});

test("reads all pages", async () => {
  const respond = ({ body }: { readonly body: string }): string =>
    body.includes("NextToken=two") ? machines(second) : machines(first, "<nextToken>two</nextToken>");
  const host = fakeCloudHost({ env: keys, answers: { [ec2]: respond } });
  expect(await discoverAddresses(query, host)).toEqual(["10.0.0.1", "10.0.0.2"]);
});

/** Fake address for instance and container metadata. Nothing listens there. */
const near = "http://127.0.0.1:1";
const machine = `${near}/latest`;
const machineEnv = { AWS_EC2_METADATA_SERVICE_ENDPOINT: near };
const role = { AccessKeyId: "ROLE", SecretAccessKey: "S", Token: "T" };

test.each<{ readonly from: string; readonly world: CloudWorld; readonly key: string }>([
  {
    from: "the machine",
    world: {
      env: machineEnv,
      answers: {
        [`PUT ${machine}/api/token`]: "session",
        [`GET ${machine}/dynamic/instance-identity/document`]: { accountId: "1", region: "eu-west-1" },
        [`GET ${machine}/meta-data/iam/security-credentials/`]: "web",
        [`GET ${machine}/meta-data/iam/security-credentials/web`]: role,
      },
    },
    key: "ROLE",
  },
  {
    from: "a machine that gives no token",
    world: {
      env: machineEnv,
      answers: {
        [`GET ${machine}/dynamic/instance-identity/document`]: { region: "eu-west-1" },
        [`GET ${machine}/meta-data/iam/security-credentials/`]: "web",
        [`GET ${machine}/meta-data/iam/security-credentials/web`]: role,
      },
    },
    key: "ROLE",
  },
  {
    from: "the container",
    world: {
      env: {
        ECS_CONTAINER_METADATA_URI_V4: `${near}/v4/id`,
        AWS_CONTAINER_CREDENTIALS_FULL_URI: `${near}/v2/credentials`,
      },
      answers: {
        [`GET ${near}/v4/id/task`]: { TaskARN: "arn:aws:ecs:eu-west-1:1:task/c/t" },
        [`GET ${near}/v2/credentials`]: role,
      },
    },
    key: "ROLE",
  },
  {
    from: "the environment",
    world: { env: { ...keys, ...machineEnv, AWS_REGION: "eu-west-1" } },
    key: "AKID",
  },
])("region and credentials from $from", async ({ world, key }) => {
  const host = fakeCloudHost({ ...world, answers: { ...world.answers, [ec2]: machines(first) } });
  expect(await discoverAddresses("provider=aws tag_key=consul tag_value=server", host)).toEqual(["10.0.0.1"]);
  expect(host.calls.at(-1)?.headers["authorization"]).toContain(`Credential=${key}/`);
  // A proxy would return the metadata of its own instance.
  expect(host.calls.slice(0, -1).every(({ bypassProxy: isNear }) => isNear === true)).toBe(true);
});

test("uses a custom endpoint and the query's keys", async () => {
  const local = `${query} access_key_id=OWN secret_access_key=S endpoint=https://ec2.test:8443`;
  const host = fakeCloudHost({ env: keys, answers: { "POST https://ec2.test:8443/": machines(first) } });
  expect(await discoverAddresses(local, host)).toEqual(["10.0.0.1"]);
  expect(host.calls[0]?.headers["authorization"]).toContain("Credential=OWN/");
});

test("finds ECS tasks by tag in all clusters", async () => {
  const ecs = "POST https://ecs.eu-west-1.amazonaws.com/";
  const attachments = (address: string): object => [
    {
      type: "ElasticNetworkInterface",
      details: [
        { name: "subnetId", value: "s" },
        { name: "privateIPv4Address", value: address },
      ],
    },
  ];
  const tags = [{ key: "consul", value: "server" }];
  const host = fakeCloudHost({
    env: keys,
    answers: {
      [`${ecs} ListClusters`]: ({ body }) =>
        body === "{}" ? { clusterArns: ["c1"], nextToken: "n" } : { clusterArns: ["c2"] },
      [`${ecs} ListTasks`]: ({ body }) => ({ taskArns: body.includes('"c1"') ? ["t1", "t2", "t3"] : [] }),
      [`${ecs} DescribeTasks`]: {
        tasks: [
          { desiredStatus: "RUNNING", tags, attachments: attachments("10.0.1.1") },
          { desiredStatus: "RUNNING", tags: [], attachments: attachments("10.0.1.2") },
          { desiredStatus: "STOPPED", tags, attachments: attachments("10.0.1.3") },
        ],
        failures: [],
      },
    },
  });
  expect(await discoverAddresses(`${query} service=ecs ecs_family=consul`, host)).toEqual(["10.0.1.1"]);
  const tasks = host.calls.filter(({ body }) => body.includes("family"));
  expect(tasks.map(({ body }) => JSON.parse(body) as unknown)).toEqual([
    { cluster: "c1", desiredStatus: "RUNNING", family: "consul" },
    { cluster: "c2", desiredStatus: "RUNNING", family: "consul" },
  ]);
});

const refused = (message: string): Refused =>
  new Refused(
    403,
    `<Response><Errors><Error><Code>AuthFailure</Code><Message>${message}</Message></Error></Errors></Response>`,
  );

test.each<{ readonly query?: string; readonly world: CloudWorld; readonly problem: string }>([
  {
    world: { env: keys, answers: { [ec2]: refused("no such key") } },
    problem: "ec2.eu-west-1.amazonaws.com returned status 403: AuthFailure: no such key",
  },
  {
    query: `${query} access_key_id=A secret_access_key=very-secret session_token=long-session-token`,
    world: { answers: { [ec2]: refused("x-amz-security-token:long-session-token very-secret") } },
    problem:
      "ec2.eu-west-1.amazonaws.com returned status 403: AuthFailure: x-amz-security-token:hidden hidden",
  },
  {
    world: { env: keys, answers: { [ec2]: "<html>proxy</html>" } },
    problem: "EC2 did not return a list of instances",
  },
  {
    world: { env: keys, answers: { [ec2]: "<Describe" } },
    problem: "EC2 did not return a list of instances",
  },
  {
    world: { env: machineEnv },
    problem: "no AWS credentials: attach an instance role, or set access_key_id and secret_access_key",
  },
  { query: "provider=aws tag_key=a", world: { env: machineEnv }, problem: "no AWS region: set region" },
  { query: "provider=aws", world: {}, problem: "tag_key is missing" },
  {
    query: `${query} endpoint=:::`,
    world: { env: keys },
    problem: 'invalid address "https://:::"',
  },
  {
    query: `${query} access_key_id=ü secret_access_key=any`,
    world: {},
    problem: "the region, access key ID or session token contains invalid characters",
  },
])("$problem", async ({ query: request = query, world, problem }) => {
  const failure = await rejection(discoverAddresses(request, fakeCloudHost(world)));
  expect(failure).toThrow(new DiscoveryError(`discover-aws: ${problem}`));
});
