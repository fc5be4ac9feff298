import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { resources, type Permission } from "../../wire/acl/permission.ts";
import type { RecordedPermission } from "../recorder.ts";
import { needs, ruleAuthorizer } from "./authorizer.ts";
import { isPlain } from "./blocks.ts";
import { leastPrivilegeRules } from "./least-policy.ts";
import { renderRules } from "./render.ts";
import { grants } from "./rule-table.ts";

function recordedPermission(permission: Permission, name = "", isAllowed = true): RecordedPermission {
  return { permission, name, names: "one", isAllowed };
}

function text(recordedPermissions: readonly RecordedPermission[], namesMin?: number): string {
  return renderRules(leastPrivilegeRules(recordedPermissions, { namesMin }));
}

describe("rules generated from a recording", () => {
  test("each name gets a rule with the highest level, and denied checks get none", () => {
    const recordedPermissions = [
      recordedPermission("key:read", "app/a"),
      recordedPermission("key:write", "app/a"),
      recordedPermission("key:read", "other", false),
      recordedPermission("operator:read"),
    ];
    expect(text(recordedPermissions)).toBe('key "app/a" { policy = "write" }\noperator = "read"');
  });

  test("many keys in one folder are merged on request", () => {
    const recordedPermissions = ["a/1", "a/2", "a/3", "b/1"].map((name) =>
      recordedPermission("key:read", name),
    );
    expect(text(recordedPermissions, 3)).toBe(
      'key_prefix "a/" { policy = "read" }\nkey "b/1" { policy = "read" }',
    );
    expect(text(recordedPermissions)).toContain('key "a/1"');
  });

  test("nothing is merged across a denial", () => {
    const recordedPermissions = [
      ...["a/1", "a/2"].map((name) => recordedPermission("key:read", name)),
      recordedPermission("key:read", "a/secret", false),
    ];
    expect(text(recordedPermissions, 2)).toBe('key "a/1" { policy = "read" }\nkey "a/2" { policy = "read" }');
  });

  test("services are merged for reading only", () => {
    const recordedPermissions = [
      ...["a", "b"].map((name) => recordedPermission("service:read", name)),
      recordedPermission("service:write", "web"),
    ];
    expect(text([...recordedPermissions, recordedPermission("service:write", "x")], 2)).toBe(
      'service_prefix "" { policy = "read" }\nservice "web" { policy = "write" }\nservice "x" { policy = "write" }',
    );
  });
});

const names = ["", "a", "a/", "a/b", "a/c", "b"];
const permissions: readonly Permission[] = [
  "key:list",
  ...resources.flatMap((resource) => [`${resource}:read`, `${resource}:write`] as const),
];
const recorded: fc.Arbitrary<RecordedPermission> = fc
  .record({
    permission: fc.constantFrom(
      ...permissions,
      "key:read" as const,
      "key:write" as const,
      "service:read" as const,
    ),
    name: fc.constantFrom(...names),
    names: fc.constantFrom("one" as const, "one" as const, "all" as const),
    isAllowed: fc.boolean(),
  })
  .map((one) => {
    const { resource } = needs[one.permission];
    const hasNames = resource === "intention" || !isPlain(resource);
    return hasNames ? one : { ...one, name: "", names: "one" };
  });

/** Returns true if a note necessarily grants the permission on the name. */
function implies(
  { permission, name, names: which }: RecordedPermission,
  wanted: Permission,
  wantedName: string,
): boolean {
  const [from, to] = [needs[permission], needs[wanted]];
  const isSame =
    (from.resource === to.resource && grants(from.level, to.level)) ||
    (from.resource === "operator" && (to.resource === "mesh" || to.resource === "peering")) ||
    (from.resource === "service" && to.resource === "intention" && to.level === "read");
  return isSame && (which === "one" ? name === wantedName : wantedName.startsWith(name));
}

test("the rules allow everything recorded, and without merging nothing else", async () => {
  await fc.assert(
    fc.property(
      fc.array(recorded, { maxLength: 12 }),
      fc.constantFrom(undefined, 2),
      (recordedPermissions, namesMin) => {
        const rules = leastPrivilegeRules(recordedPermissions, { namesMin });
        const authorizer = ruleAuthorizer({
          accessor: "",
          policies: [{ id: "", name: "", rules: { rules } }],
          defaultPolicy: "deny",
          keyListPolicy: true,
        });
        const allowed = recordedPermissions.filter((one) => one.isAllowed);
        for (const { permission, name, names: which } of allowed) {
          expect(
            which === "one" ? authorizer.may(permission, name) : authorizer.mayAll(permission, name),
          ).toBe(true);
        }
        if (namesMin !== undefined) return;
        for (const permission of permissions) {
          const { resource } = needs[permission];
          const hasNames = resource === "intention" || !isPlain(resource);
          for (const name of hasNames ? names : [""]) {
            if (allowed.some((one) => implies(one, permission, name))) continue;
            expect([permission, name, authorizer.may(permission, name)]).toEqual([permission, name, false]);
          }
        }
      },
    ),
    { numRuns: 250 },
  );
});
