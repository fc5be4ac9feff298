import { expect, test } from "bun:test";
import { runFake, type FakeReply } from "../../testing/fake-host.ts";

const unknownPath = { status: 404, body: "Invalid URL path: not a recognized HTTP API endpoint" };
const noToken = { status: 403, body: "token does not exist: ACL not found" };
const blocked = { status: 403, body: "Endpoint is blocked by agent configuration" };
const consul = (Allow: boolean) => [noToken, unknownPath, { body: JSON.stringify([{ Allow }]) }];

test.each<{ situation: string; policy: string; replies: readonly FakeReply[]; code: number }>([
  {
    situation: "ACLs are off",
    policy: "deny",
    replies: [{ status: 401, body: "ACL support disabled" }],
    code: 0,
  },
  { situation: "Consul allows the prefix", policy: "deny", replies: consul(true), code: 0 },
  { situation: "Consul denies the prefix", policy: "allow", replies: consul(false), code: 1 },
  {
    situation: "the agent has a default token",
    policy: "deny",
    replies: [{ body: '{"AccessorID":"a"}' }],
    code: 0,
  },
  { situation: "the ACL routes are blocked", policy: "allow", replies: [blocked, blocked], code: 0 },
  { situation: "the ACL routes are blocked", policy: "deny", replies: [blocked, blocked], code: 1 },
])(
  "an export without a token, if $situation and the default policy is $policy",
  async ({ policy, replies, code }) => {
    const left = [
      { status: 404, headers: { "x-consul-index": "1", "x-consul-default-acl-policy": policy } },
      ...replies,
    ];
    const { exit, stdout, sent } = await runFake(["kv", "export", "a/"], {
      respond: () => left.shift() ?? blocked,
    });
    expect([exit, stdout, sent.length]).toEqual([code, "[]\n", replies.length + 1]);
  },
);

test("an export with a token relies on the agent's report", async () => {
  const headers = { "x-consul-index": "1", "x-consul-default-acl-policy": "deny" };
  const { exit, sent } = await runFake(["kv", "export", "-token=t"], {
    respond: () => ({ status: 404, headers }),
  });
  expect([exit, sent.length]).toEqual([0, 1]);
});
