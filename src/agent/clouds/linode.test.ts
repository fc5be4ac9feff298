import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { discoverAddresses } from "./clouds.ts";
import { Refused, fakeCloudHost } from "./testing/kit.ts";

const base = "http://127.0.0.1:1/v4";
const list = `GET ${base}/linode/instances`;
const env = { LINODE_URL: base, LINODE_TOKEN: "token-of-the-environment" };

test.each([
  ["", "{}", ["192.168.128.5", "192.168.128.6"]],
  [
    "region=us-east tag_name=consul",
    '{"region":"us-east","tags":"consul"}',
    ["192.168.128.5", "192.168.128.6"],
  ],
  ["address_type=public_v4", "{}", ["192.0.2.5"]],
  ["address_type=public_v6", "{}", ["2600::5"]],
  ["address_type=private_v6", "{}", ["fe80::5"]],
])("Linodes, %s", async (more, filter, found) => {
  const host = fakeCloudHost({
    env,
    answers: {
      [`${list}?page=1&page_size=500`]: { data: [{ id: 5 }], page: 1, pages: 2 },
      [`${list}?page=2&page_size=500`]: { data: [{ id: 6 }], page: 2, pages: 2 },
      [`${list}/5/ips`]: {
        ipv4: { public: [{ address: "192.0.2.5" }], private: [{ address: "192.168.128.5" }] },
        ipv6: { slaac: { address: "2600::5" }, link_local: { address: "fe80::5" } },
      },
      [`${list}/6/ips`]: { ipv4: { public: [], private: [{ address: "192.168.128.6" }] }, ipv6: null },
    },
  });
  expect(await discoverAddresses(`provider=linode ${more}`, host)).toEqual(found);
  expect(host.calls[0]?.headers).toMatchObject({
    Authorization: "Bearer token-of-the-environment",
    "X-Filter": filter,
  });
});

test("an error redacts the token", async () => {
  const response = new Refused(401, { errors: [{ reason: "Invalid Token token-of-the-environment" }] });
  const host = fakeCloudHost({ env, answers: { [`${list}?page=1&page_size=500`]: response } });
  const failure = await rejection(discoverAddresses("provider=linode", host));
  expect(failure).toThrow("discover-linode: 127.0.0.1:1 returned status 401: Invalid Token hidden");
});
