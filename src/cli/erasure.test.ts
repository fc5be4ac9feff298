import { describe, expect, test } from "bun:test";
import { runFake, type FakeReply } from "./testing/fake-host.ts";

/** Runs the line against an agent that answers each read with `read`. */
async function create(line: string, read: FakeReply): Promise<{ isWritten: boolean; stderr: string }> {
  const argv = line.split(" ").map((word) => word.replaceAll("_", " "));
  const { exit, sent, stderr } = await runFake(argv, {
    respond: ({ method, body }) => (method === "GET" ? read : { body }),
  });
  const isWritten = sent.some(({ method }) => method === "PUT");
  expect(exit, stderr).toBe(isWritten ? 0 : 1);
  return { isWritten, stderr };
}

const stored = (row: object): FakeReply => ({ body: JSON.stringify(row) });

describe("namespace create", () => {
  const ACLs = { PolicyDefaults: [{ ID: "p1", Name: "Shared" }], RoleDefaults: [{ ID: "r1", Name: "dev" }] };
  const Quota = { Keys: 5, Sessions: 2 };

  test.each([
    ["", {}],
    ["-description=a", { Description: "a" }],
    ["-description=b", { Description: "a" }],
    ["-description=", { Description: "a" }],
    ["-meta=a=2 -meta=b=1", { Meta: { a: "1" } }],
    ["-default-policy-name=shared -default-policy-name=more -default-role-id=r1", { ACLs }],
    ["", { Quota }],
    ["-max-keys=9 -max-sessions=0", { Quota }],
    ["-name=default -default-policy-name=shared", { Description: "Builtin Default Namespace" }],
  ])("%j writes over %j", async (flags, row) => {
    const line = `namespace create -name=shop ${flags}`.trim();
    expect((await create(line, stored({ Name: "shop", ...row }))).isWritten).toBe(true);
  });

  test.each([
    ["", { Description: "a" }, "description"],
    ["", { ACLs }, 'default policy "Shared", default role "dev"'],
    ["-default-policy-name=dev -default-role-name=dev", { ACLs }, 'default policy "Shared"'],
    ["-meta=b=1", { Meta: { a: "1", b: "1" } }, 'metadata "a"'],
    ["-max-keys=5", { Quota }, "quota Sessions"],
    ["-name=default -description=Builtin_Default_Namespace", { Meta: { a: "1" } }, 'metadata "a"'],
  ])("%j leaves %j", async (flags, row, lost) => {
    const line = `namespace create -name=shop ${flags}`.trim();
    expect(await create(line, stored({ Name: "shop", ...row }))).toEqual({
      isWritten: false,
      stderr: expect.stringContaining(`would lose its ${lost}.\n`),
    });
  });
});

describe("acl auth-method create", () => {
  const line = "acl auth-method create -name=m -type=jwt -config={}";

  test.each([
    ["", { Config: { BoundIssuer: "old" }, TokenLocality: "local" }, true],
    ["-max-token-ttl=2h", { MaxTokenTTL: "1h0m0s" }, true],
    ["-max-token-ttl=0 -description=", { MaxTokenTTL: "1h0m0s", Description: "a" }, true],
    ["-namespace-rule-bind-namespace=a", { NamespaceRules: [{ BindNamespace: "a" }] }, true],
    ["", { MaxTokenTTL: "1h0m0s" }, false],
    ["", { TokenLocality: "global" }, false],
    ["-namespace-rule-bind-namespace=a", { NamespaceRules: [{ Selector: "s", BindNamespace: "a" }] }, false],
  ])("%j over %j writes: %p", async (flags, row, isWritten) => {
    const reply = stored({ Name: "m", Type: "jwt", ...row });
    expect(await create(`${line} ${flags}`.trim(), reply)).toMatchObject({ isWritten });
  });
});

test.each([
  [404, true],
  [403, true],
  [429, false],
  [500, false],
])("after a read with status %d, a create writes: %p", async (status, isWritten) => {
  for (const line of ["namespace create -name=a", "acl auth-method create -name=m -type=jwt"]) {
    expect(await create(line, { status })).toMatchObject({ isWritten });
  }
});
