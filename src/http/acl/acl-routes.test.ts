import { describe, expect, test } from "bun:test";
import { AclWorld, rootSecret } from "../../server/acl/testing/kit.ts";
import { testPool } from "../../server/testing/kit.ts";
import { withWriteGate } from "../../wire/rpc/additions.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { AclToken } from "../../wire/structs/acl.ts";
import { createAclRoutes } from "./acl-routes.ts";
import { createAclTemplateRoutes } from "./acl-template-routes.ts";
import { testApp } from "../testing/app.ts";

type Send = (line: string, body?: string | Uint8Array) => Promise<Answer>;

/** `isOff` disables ACLs. */
async function setup(isOff = false, pool = testPool): Promise<Send> {
  const world = await AclWorld.open();
  const app = testApp({
    routes: [
      ...createAclRoutes({ access: isOff ? undefined : world.context.access }),
      ...createAclTemplateRoutes((_, handle) => handle),
    ],
    context: { rpc: withWriteGate(world.server, { pool, datacenter: "dc1" }), nodeName: "agent-1" },
  });
  return senderOf(app);
}

/** Returns a function that sends requests with the root token. */
function senderOf(app: ReturnType<typeof testApp>): Send {
  return async (line, body = "") => {
    const [method = "", url = ""] = line.split(" ");
    const [path = "", search = ""] = url.split("?");
    const bytes = typeof body === "string" ? new TextEncoder().encode(body) : body;
    const headers: Record<string, string> = {
      "x-consul-token": rootSecret,
      "content-length": String(bytes.length),
    };
    const response = await app({
      method,
      path,
      search,
      header: (name) => headers[name],
      body: () => Promise.resolve(bytes),
      signal: new AbortController().signal,
      remoteAddress: "127.0.0.1",
    });
    return { status: response.status, text: response.body as string };
  };
}

interface Answer {
  readonly status: number;
  readonly text: string;
}

interface Row {
  readonly ID: string;
  readonly AccessorID: string;
  readonly Name: string;
  readonly Description: string;
}

const rowOf = ({ text }: Answer): Row => JSON.parse(text) as Row;

test.each(["GET /v1/acl/tokens", "PUT /v1/acl/bootstrap", "POST /v1/acl/login", "GET /v1/acl/policy/name/x"])(
  "with ACLs disabled, %s returns 401",
  async (line) => {
    expect(await (await setup(true))(line)).toEqual({ status: 401, text: "ACL support disabled" });
  },
);

describe("bodies", () => {
  test("can be written back as read, with any Hash", async () => {
    const send = await setup();
    const made = rowOf(await send("PUT /v1/acl/policy", '{"Name":"a","Hash":"anything"}'));
    const read = await send(`GET /v1/acl/policy/${made.ID}`);
    expect((await send(`PUT /v1/acl/policy/${made.ID.toUpperCase()}`, '{"Name":"a"}')).status).toBe(200);
    expect((await send(`PUT /v1/acl/policy/${made.ID}`, read.text)).status).toBe(200);
  });

  test("may be UTF-16 with CRLF", async () => {
    const send = await setup();
    const utf16 = Buffer.concat([Buffer.from([0xff, 0xfe]), Buffer.from('{"Name":"a"}\r\n', "utf16le")]);
    expect(rowOf(await send("PUT /v1/acl/role", utf16)).Name).toBe("a");
    expect(rowOf(await send("PUT /v1/acl/role", '\ufeff{"Name":"b"}')).Name).toBe("b");
  });

  test.each([
    ["PUT /v1/acl/token", "", "Token decoding failed: EOF"],
    ["PUT /v1/acl/token", '{"Foo":1}', 'Token decoding failed: json: unknown field "Foo"'],
    [
      "PUT /v1/acl/role",
      '{"Policies":[{"Namespace":"x"}]}',
      'Role decoding failed: json: unknown field "Namespace"',
    ],
    ["PUT /v1/acl/policy/a", '{"ID":"b"}', "Policy ID in URL and payload do not match"],
    ["PUT /v1/acl/bootstrap", "{", "Request decoding failed: unexpected EOF"],
    [
      "POST /v1/internal/acl/authorize",
      JSON.stringify(Array.from({ length: 65 }, () => ({ Resource: "acl", Access: "read" }))),
      "Refusing to process more than 64 authorizations at once",
    ],
    [
      "POST /v1/internal/acl/authorize",
      '[{"Resource":"x","Access":"read"}]',
      'Invalid ACL resource requested: "x"',
    ],
  ])("%s %s is refused", async (line, body, text) => {
    expect(await (await setup())(line, body)).toEqual({ status: 400, text });
  });
});

test("a policy's name may have a slash, escaped once or twice", async () => {
  const send = await setup();
  for (const name of [
    "builtin/global-read-only",
    "builtin%2Fglobal-read-only",
    "builtin%252Fglobal-read-only",
  ]) {
    expect(rowOf(await send(`GET /v1/acl/policy/name/${name}`)).Name).toBe("builtin/global-read-only");
  }
});

test.each([
  ['{"Name":""}', undefined],
  ['{"name":""}', undefined],
  ['{"Name":null}', "ci"],
  ['{"Description":""}', "ci"],
  ['{"Name":"cd"}', "cd"],
])("the update %s leaves a token with the name %p", async (body, name) => {
  const send = await setup();
  const { AccessorID } = rowOf(await send("PUT /v1/acl/token", '{"Name":"ci"}'));
  expect((await send(`PUT /v1/acl/token/${AccessorID}`, body)).status).toBe(200);
  const { text } = await send(`GET /v1/acl/token/${AccessorID}`);
  expect((JSON.parse(text) as { Name?: string }).Name).toBe(name);
});

test("an update with an empty name ignores ?dc, like any other", async () => {
  const send = await setup();
  const { AccessorID } = rowOf(await send("PUT /v1/acl/token", '{"Name":"ci"}'));
  const updated = await send(`PUT /v1/acl/token/${AccessorID}?dc=dc2`, '{"Name":""}');
  expect(updated.status).toBe(200);
  expect(rowOf(updated)).not.toHaveProperty("Name");
});

test.each([
  [false, "dc1"],
  [true, "dc2"],
])("in a secondary, an empty name with Local = %p looks the token up in %s", async (Local, owner) => {
  const { access } = (await AclWorld.open()).context;
  const calls: object[] = [];
  const call = (_: unknown, request: object): Promise<object> => {
    calls.push(request);
    return Promise.resolve({ ...AclToken.zero, Token: AclToken.make({ Name: "ci" }) });
  };
  const app = testApp({
    routes: createAclRoutes({ access }),
    context: { rpc: { call } as Rpc, datacenter: "dc2" },
  });

  await senderOf(app)("PUT /v1/acl/token/id", JSON.stringify({ Name: "", Local }));

  expect(calls).toMatchObject([{ Datacenter: owner }, { Datacenter: "dc2", RemoveName: true }]);
});

test("an empty name changes nothing for a path without a valid ID", async () => {
  const send = await setup();
  expect((await send("PUT /v1/acl/token/", '{"Name":""}')).status).toBe(200);
  for (const id of ["short", "z".repeat(36)]) {
    const line = `PUT /v1/acl/token/${id}`;
    expect(await send(line, '{"Name":""}')).toEqual(await send(line, "{}"));
  }
});

test("beside a server that would keep the name, an empty one is refused only if the token has a name", async () => {
  const members = testPool.members().map((one) => ({ ...one, tags: { ...one.tags, ft_proconsul: "16" } }));
  const send = await setup(false, { ...testPool, members: () => members });
  const clear = async (body: string): Promise<Answer> =>
    send(`PUT /v1/acl/token/${rowOf(await send("PUT /v1/acl/token", body)).AccessorID}`, '{"Name":""}');

  expect((await clear('{"Name":"ci"}')).text).toStartWith("The field RemoveName requires all servers");
  expect((await clear("{}")).status).toBe(200);
});

test("a clone keeps the token's permissions, and a second delete returns 404", async () => {
  const send = await setup();
  const body = '{"Description":"first","Policies":[{"Name":"global-management"}]}';
  const { AccessorID } = rowOf(await send("PUT /v1/acl/token", body));
  const copy = await send(`PUT /v1/acl/token/${AccessorID}/clone`, "{}");
  expect(JSON.parse(copy.text)).toMatchObject({
    Description: "first",
    Policies: [{ Name: "global-management" }],
  });
  expect(rowOf(copy).AccessorID).not.toBe(AccessorID);
  expect(await send(`DELETE /v1/acl/token/${AccessorID}`)).toEqual({ status: 200, text: "true" });
  expect(await send(`DELETE /v1/acl/token/${AccessorID}`)).toEqual({
    status: 404,
    text: "Cannot find token to delete",
  });
});

test("a role is updated by its id in any letter case", async () => {
  const send = await setup();
  const { ID } = rowOf(await send("PUT /v1/acl/role", '{"Name":"a"}'));
  expect(rowOf(await send(`PUT /v1/acl/role/${ID.toUpperCase()}`, '{"Name":"a"}')).ID).toBe(ID);
});

describe("templated policies", () => {
  const preview = "POST /v1/acl/templated-policy/preview/builtin";

  test.each<[string, string, number, string]>([
    ["GET /v1/acl/templated-policies", "", 200, '"builtin/dns":{"TemplateName":"builtin/dns","Schema":""'],
    ["GET /v1/acl/templated-policy/name/builtin/node", "", 200, 'node \\"{{.Name}}\\"'],
    ["GET /v1/acl/templated-policy/name/builtin%2Fnode", "", 200, '"builtin/node"'],
    ["GET /v1/acl/templated-policy/name/nope", "", 404, 'Templated policy "nope" does not exist'],
    [`${preview}/service`, '{"name":"api"}', 200, '{"ID":"0a736572766963652022617069'],
    [`${preview}/dns`, "", 200, "synthetic policy generated from templated policy: builtin/dns"],
    [`${preview}/dns`, "null", 200, "query_prefix"],
    [`${preview}/service`, "", 400, "requires the variable Name"],
    [`${preview}/service`, '{"Other":"a"}', 400, 'unknown field "Other"'],
    [`${preview}/nope`, "", 400, "unknown template"],
    [
      "PUT /v1/acl/token",
      '{"TemplatedPolicies":[{"TemplateName":"x"}]}',
      400,
      "Invalid templated policy: unknown",
    ],
    ["PUT /v1/acl/role", '{"Name":"r","TemplatedPolicies":[{}]}', 400, "Invalid templated policy: unknown"],
  ])("%s %s", async (line, body, ...[status, text]) => {
    const sendRequest = await setup();
    expect(await sendRequest(line, body)).toEqual({ status, text: expect.stringContaining(text) });
  });

  test("a token reads itself without the links that serve agents of Consul 1.16", async () => {
    const sendRequest = await setup();
    const { AccessorID } = rowOf(await sendRequest("GET /v1/acl/token/self"));
    const body = {
      Policies: [{ Name: "global-management" }],
      TemplatedPolicies: [{ TemplateName: "builtin/dns" }],
    };
    await sendRequest(`PUT /v1/acl/token/${AccessorID}`, JSON.stringify(body));
    expect(JSON.parse((await sendRequest("GET /v1/acl/token/self")).text)).toMatchObject(body);
  });
});
