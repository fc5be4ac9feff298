import { describe, expect, test } from "bun:test";
import fc from "fast-check";
import { resources, type Permission } from "../../wire/acl/permission.ts";
import type { AclNote } from "../recorder.ts";
import { needs, ruleAuthorizer } from "./authorizer.ts";
import { isPlain } from "./blocks.ts";
import { leastPrivilegeRules } from "./least-policy.ts";
import { renderRules } from "./render.ts";
import { grants } from "./rule-table.ts";

function noted(right: Permission, name = "", isAllowed = true): AclNote {
  return { right, name, names: "one", isAllowed };
}

function text(notes: readonly AclNote[], namesMin?: number): string {
  return renderRules(leastPrivilegeRules(notes, { namesMin }));
}

describe("rules generated from a recording", () => {
  test("each name gets a rule with the highest level, and denied checks get none", () => {
    const notes = [
      noted("key:read", "app/a"),
      noted("key:write", "app/a"),
      noted("key:read", "other", false),
      noted("operator:read"),
    ];
    expect(text(notes)).toBe('key "app/a" { policy = "write" }\noperator = "read"');
  });

  test("many keys in one folder are merged on request", () => {
    const notes = ["a/1", "a/2", "a/3", "b/1"].map((name) => noted("key:read", name));
    expect(text(notes, 3)).toBe('key_prefix "a/" { policy = "read" }\nkey "b/1" { policy = "read" }');
    expect(text(notes)).toContain('key "a/1"');
  });

  test("nothing is merged across a denial", () => {
    const notes = [
      ...["a/1", "a/2"].map((name) => noted("key:read", name)),
      noted("key:read", "a/secret", false),
    ];
    expect(text(notes, 2)).toBe('key "a/1" { policy = "read" }\nkey "a/2" { policy = "read" }');
  });

  test("services are merged for reading only", () => {
    const notes = [...["a", "b"].map((name) => noted("service:read", name)), noted("service:write", "web")];
    expect(text([...notes, noted("service:write", "x")], 2)).toBe(
      'service_prefix "" { policy = "read" }\nservice "web" { policy = "write" }\nservice "x" { policy = "write" }',
    );
  });
});

const names = ["", "a", "a/", "a/b", "a/c", "b"];
const permissions: readonly Permission[] = [
  "key:list",
  ...resources.flatMap((resource) => [`${resource}:read`, `${resource}:write`] as const),
];
const note: fc.Arbitrary<AclNote> = fc
  .record({
    right: fc.constantFrom(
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
    const { resource } = needs[one.right];
    const hasNames = resource === "intention" || !isPlain(resource);
    return hasNames ? one : { ...one, name: "", names: "one" };
  });

/** Returns true if a note necessarily grants the permission on the name. */
function implies({ right, name, names: which }: AclNote, wanted: Permission, wantedName: string): boolean {
  const [from, to] = [needs[right], needs[wanted]];
  const isSame =
    (from.resource === to.resource && grants(from.level, to.level)) ||
    (from.resource === "operator" && (to.resource === "mesh" || to.resource === "peering")) ||
    (from.resource === "service" && to.resource === "intention" && to.level === "read");
  return isSame && (which === "one" ? name === wantedName : wantedName.startsWith(name));
}

test("the rules allow everything recorded, and without merging nothing else", () => {
  fc.assert(
    fc.property(fc.array(note, { maxLength: 12 }), fc.constantFrom(undefined, 2), (notes, namesMin) => {
      const rules = leastPrivilegeRules(notes, { namesMin });
      const authorizer = ruleAuthorizer({
        accessor: "",
        policies: [{ id: "", name: "", rules: { rules } }],
        defaultPolicy: "deny",
        keyListPolicy: true,
      });
      const allowed = notes.filter((one) => one.isAllowed);
      for (const { right, name, names: which } of allowed) {
        expect(which === "one" ? authorizer.may(right, name) : authorizer.mayAll(right, name)).toBe(true);
      }
      if (namesMin !== undefined) return;
      for (const right of permissions) {
        const { resource } = needs[right];
        const hasNames = resource === "intention" || !isPlain(resource);
        for (const name of hasNames ? names : [""]) {
          if (allowed.some((one) => implies(one, right, name))) continue;
          expect([right, name, authorizer.may(right, name)]).toEqual([right, name, false]);
        }
      }
    }),
    { numRuns: 250 },
  );
});
