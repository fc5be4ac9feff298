import { describe, expect, test } from "bun:test";
import { aclRoleRead } from "../rpc/acl-methods.ts";
import { str } from "../schema/scalars.ts";
import { AclRole } from "../structs/acl.ts";
import { flag, isOpaqueContent, isUnionContent, text } from "./operation.ts";
import { rpc, servedBy } from "./rpc-operation.ts";
import { areas, entriesOf } from "./table.ts";

const bound = areas
  .flatMap(entriesOf)
  .flatMap(({ method, path, operation }) =>
    operation.rpc === undefined
      ? []
      : [{ name: `${method} ${path}`, method, path, operation, binding: operation.rpc }],
  );
/** Its body only carries overrides. */
const readsByPost = new Set(["POST /v1/discovery-chain/{service}"]);

describe("an operation agrees with its RPC", () => {
  test.each(bound)("$name", ({ name, method, path, operation, binding }) => {
    const { kind, request } = binding.method;
    expect(kind === "write").toBe(method !== "GET" && !readsByPost.has(name));
    const inherited = servedBy(binding.method);
    // An operation states a trait only where it differs from its method's.
    for (const trait of ["permissions", "tenancy"] as const) {
      if (trait in binding) expect(operation[trait]).not.toEqual(inherited[trait]);
    }
    if (binding.cache !== undefined) expect(binding.cache.method.name).toBe(binding.method.name);
    expect(binding.cache !== undefined).toBe("cached" in (operation.query ?? {}));
    if (method === "GET" && "dc" in (operation.query ?? {})) {
      expect(request.zero).toHaveProperty("Datacenter");
    }
    if (method === "GET" && !("dc" in (operation.query ?? {}))) {
      expect(request.zero).not.toHaveProperty("Datacenter");
    }
    if (binding.hasParser) return;

    const inputs = Object.values(binding.request ?? {});
    const variables: readonly string[] = path.match(/\{\w+\}/gu) ?? [];
    const used = new Set(inputs.filter((input) => typeof input === "string" && input.startsWith("{")));
    if (inputs.every((input) => typeof input === "string") || used.size > 0) {
      expect(used).toEqual(new Set(variables));
    }
    const { body } = operation;
    if (body === undefined || inputs.includes("body") || isOpaqueContent(body) || isUnionContent(body)) {
      return;
    }
    expect(Object.keys(request.zero)).toEqual(expect.arrayContaining(Object.keys(body.zero as object)));
  });
});

test("a declaration takes its permission from the method, and a wrong field does not compile", () => {
  const base = { summary: "", query: { name: text(""), all: flag("") }, response: AclRole } as const;
  const { permissions } = rpc(aclRoleRead, { ...base, request: { RoleName: "?name" }, reply: "Role" });
  expect(permissions).toEqual(["acl:read"]);
  // @ts-expect-error The request has no such field.
  rpc(aclRoleRead, { ...base, request: { RoleID: "{id}", Nome: "?name" }, reply: "Role" });
  // @ts-expect-error The operation has no such parameter.
  rpc(aclRoleRead, { ...base, request: { RoleName: "?nome" }, reply: "Role" });
  // @ts-expect-error A flag is not a string.
  rpc(aclRoleRead, { ...base, request: { RoleName: "?all" }, reply: "Role" });
  // @ts-expect-error The field has another type than the response.
  rpc(aclRoleRead, { ...base, reply: "Index" });
  // @ts-expect-error The whole reply is not the response.
  rpc(aclRoleRead, { ...base, response: str });
});
