/** The lists that the index of links serves, against scans of their tables. */
import { expect, test } from "bun:test";
import { completeWork } from "../../src/lib/async/sliced-work.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { linkValue } from "../../src/state/acl/link-index.ts";
import { aclBindingRules, aclRoles, aclTokens } from "../../src/state/acl/tables.ts";
import { StateStore } from "../../src/state/store/store.ts";
import { encodeMsgpack } from "../../src/wire/schema/codec.ts";
import { Encoded } from "../../src/wire/schema/encoded.ts";
import type { StructCodec } from "../../src/wire/schema/struct.ts";
import { AclTokenListRequest } from "../../src/wire/structs/acl-requests.ts";
import { AclBindingRule, AclRole, AclToken } from "../../src/wire/structs/acl.ts";
import { stoppedClock } from "../../src/server/testing/kit.ts";
import { rulesOf } from "../../src/server/acl/binding-rule.ts";
import { templated } from "../../src/server/acl/testing/kit.ts";
import { hasLink, listedTokens } from "../../src/server/acl/token-list.ts";

const encoded = <T>(codec: StructCodec<T>, row: T): Encoded<T> =>
  new Encoded(codec, encodeMsgpack(codec, row));
const ids = ["a", "A", "b", "c"].map((first) => `${first}0000000-0000-4000-8000-000000000000`);
const names = ["web", "WEB", "db", "İ", "i", "web\0a"];
const isSame = (a: string | undefined, b: string): boolean => a?.toLowerCase() === b.toLowerCase();

test.each(["", "team"])(
  "filtered lists have the rows and the order of a scan, in the namespace %j",
  (namespace) => {
    const [scope, rng] = [new StateStore().in(namespace), seededRng(1)];
    const pick = (items: readonly string[]): string => items[rng.below(items.length)] ?? "";
    const some = <T>(make: () => T): T[] => Array.from({ length: rng.below(3) }, make);
    const links = () => some(() => ({ ID: pick(ids), Name: "" }));
    for (let index = 1; index < 900; index += 1) {
      const [ID, AuthMethod] = [`id${rng.below(400)}`, pick(["", ...names])];
      const token = AclToken.make({
        AccessorID: ID,
        SecretID: rng.chance(1, 20) ? "" : `s${rng.below(9999)}`,
        AuthMethod,
        Policies: links(),
        Roles: links(),
        ServiceIdentities: some(() => ({ ServiceName: pick(names), Datacenters: null })),
        NodeIdentities: some(() => ({ NodeName: pick(names), Datacenter: "dc1" })),
        TemplatedPolicies: some(() => templated(pick(["service", "node"]), pick(names))),
      });
      const role = AclRole.make({ ID, Name: `r${rng.below(9999)}`, Policies: links() });
      aclTokens.table.put(scope, index, encoded(AclToken, token));
      aclRoles.table.put(scope, index, encoded(AclRole, role));
      aclBindingRules.table.put(
        scope,
        index,
        encoded(AclBindingRule, AclBindingRule.make({ ID, AuthMethod })),
      );
      const gone = `id${rng.below(1200)}`;
      for (const { table } of [aclTokens, aclRoles, aclBindingRules]) table.delete(scope, index, gone);
    }

    const tokens = aclTokens.all(scope);
    const check = (wanted: object, matches: (token: AclToken) => boolean): void => {
      const listed = completeWork(
        listedTokens({ clock: stoppedClock }, AclTokenListRequest.make(wanted), scope),
      );
      expect(listed.length).toBeGreaterThan(0);
      expect(listed.map((one) => one.AccessorID)).toEqual(
        tokens.filter(matches).map((one) => one.AccessorID),
      );
    };
    for (const id of ids) {
      check({ Policy: id }, ({ Policies }) => hasLink(Policies, id));
      check({ Role: id }, ({ Roles }) => hasLink(Roles, id));
      const roles = completeWork(
        aclRoles.collectGroup(scope, ["byLink", linkValue("policy", id)], (role) => role),
      );
      expect(roles).toEqual(aclRoles.all(scope).filter(({ Policies }) => hasLink(Policies, id)));
    }
    for (const name of names) {
      check({ AuthMethod: name }, ({ AuthMethod }) => isSame(AuthMethod, name));
      check({ ServiceName: name }, ({ ServiceIdentities, TemplatedPolicies }) => {
        const templates = (TemplatedPolicies ?? []).filter((one) => one?.TemplateName === "builtin/service");
        return [
          ...(ServiceIdentities ?? []).map((one) => one?.ServiceName),
          ...templates.map((one) => one?.TemplateVariables?.Name),
        ].some((one) => isSame(one, name));
      });
      expect(rulesOf(scope, name)).toEqual(
        aclBindingRules.all(scope).filter((one) => isSame(one.AuthMethod, name)),
      );
    }
  },
);

test("a token with a field of another type is stored, and keeps the link to its auth method", () => {
  const store = new StateStore();
  const token = encoded(AclToken, AclToken.make({ AccessorID: "a", SecretID: "s", AuthMethod: "jwt" }));
  aclTokens.table.put(store, 1, token.with({}, { NodeIdentities: Uint8Array.of(1) }));
  expect(aclTokens.table.groupSize(store, "byLink", linkValue("method", "jwt"))).toBe(1);
});
