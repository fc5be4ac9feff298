/**
 * Cloud auto-join: a client discovers its server through a cloud API and logs no credentials.
 *
 * Both clouds are local mock servers. The join strings contain their endpoints and everything else that the providers
 * need.
 */
import { expect, test } from "bun:test";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { startMockPodsApi } from "../support/mocks/mock-pods-api.ts";

const slowMs = 180_000;

test(
  "an agent joins through cloud auto-join",
  async () => {
    await using server = await startAgent();
    const secret = crypto.randomUUID();
    using aws = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch: () =>
        new Response(`<Code>AuthFailure</Code><Message>no key ${secret}</Message>`, { status: 403 }),
    });
    using pods = startMockPodsApi(["127.0.0.1", Number(new URL(server.httpUrl).port) + 3]);
    const keys = `access_key_id=AKID secret_access_key=${secret}`;
    const refused = `provider=aws region=eu-west-1 tag_key=a tag_value=b ${keys} endpoint=${aws.url.origin}`;
    await using client = await startAgent(undefined, {
      nodeName: "client",
      extra: [
        "-server=false",
        "-retry-interval=1s",
        `-retry-join=${refused}`,
        `-retry-join=${pods.joinQuery}`,
      ],
    });
    const self = await (await fetch(`${client.httpUrl}/v1/agent/self`)).text();
    expect(self).toContain("secret_access_key=hidden");
    expect(client.output()).toContain("discover-aws: ");
    expect(client.output()).toContain("no key hidden");
    expect(self + client.output()).not.toContain(secret);
    expect(await (await fetch(`${server.httpUrl}/v1/agent/members`)).text()).toContain('"client"');
  },
  slowMs,
);
