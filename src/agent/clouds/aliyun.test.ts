import { expect, test } from "bun:test";
import { signedQuery } from "./aliyun.ts";
import { discoverAddresses } from "./clouds.ts";
import type { CloudCall } from "./host.ts";
import { fakeCloudHost } from "./testing/kit.ts";

test("requests are signed as Alibaba Cloud's own library signs them", async () => {
  const parameters = {
    AccessKeyId: "testid",
    Action: "DescribeInstances",
    Format: "JSON",
    RegionId: "cn-beijing",
    SignatureMethod: "HMAC-SHA1",
    SignatureNonce: "zca1HGEtMEhwgTOPuibMVSAWgBNTo61B",
    SignatureVersion: "1.0",
    Status: "Running",
    "Tag.1.Key": "consul",
    "Tag.1.Value": "a b*~+/=ü",
    Timestamp: "2026-12-22T12:35:02Z",
    Version: "2014-05-26",
  };
  // Signature captured from that library.
  expect(await signedQuery("testsecret", parameters)).toEndWith(
    "&Signature=QSc%2BKuVD9F1QctbUGa1gGs52xM0%3D",
  );
});

test("finds instances by tag", async () => {
  const requests: URLSearchParams[] = [];
  const respond = ({ url }: CloudCall): object => {
    const query = new URL(url).searchParams;
    requests.push(query);
    const IpAddress = [`10.0.0.${query.get("PageNumber")}`];
    const Instance =
      query.get("PageNumber") === "1"
        ? [{ InstanceNetworkType: "vpc", VpcAttributes: { PrivateIpAddress: { IpAddress } } }]
        : [{ InstanceNetworkType: "classic", InnerIpAddress: { IpAddress } }];
    return { TotalCount: 101, Instances: { Instance } };
  };
  const base = "http://127.0.0.1:1";
  const host = fakeCloudHost({
    env: { ECS_ENDPOINT: base },
    answers: { [`GET ${base}/ DescribeInstances`]: respond },
  });
  const query =
    "provider=aliyun region=cn-beijing tag_key=consul tag_value=server access_key_id=i access_key_secret=s";
  expect(await discoverAddresses(query, host)).toEqual(["10.0.0.1", "10.0.0.2"]);
  expect(Object.fromEntries(requests[0] ?? [])).toMatchObject({
    "Tag.1.Key": "consul",
    "Tag.1.Value": "server",
    Status: "Running",
    Timestamp: "2026-01-02T03:04:05Z",
  });
});
