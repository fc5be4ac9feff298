import { expect, test } from "bun:test";
import { StateStore } from "../../state/store/store.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import { exactOfMs } from "../../wire/schema/time.ts";
import { AclBindingRule, AclLink, AclPolicy, AclRole, AclToken } from "../../wire/structs/acl.ts";
import * as requests from "../../wire/structs/acl-requests.ts";
import { aclPolicies, aclRoles, aclTokens, tokensByExpiry } from "../../state/acl/tables.ts";
import { encodeCommand } from "../propose.ts";
import { recordsOf } from "../testing/kit.ts";
import { stateMachine } from "../state-machine.ts";

/** Applies commands to a fresh FSM, as a leader's log would. */
class Applied {
  readonly store = new StateStore();
  readonly fsm = stateMachine(this.store);
  #index = 0;

  /** Returns the error message, or "" on success. */
  put<T>(type: number, codec: Codec<T>, body: T): string {
    this.#index += 1;
    const result = this.fsm.apply(this.#index, encodeCommand({ type, codec }, body));
    return result instanceof Refusal ? result.text : "";
  }

  tokens(
    tokens: readonly Partial<AclToken>[],
    options: Partial<Parameters<typeof requests.AclTokenBatchSet.make>[0]> = {},
  ): string {
    const Tokens = tokens.map((token) => AclToken.make(token));
    return this.put(17, requests.AclTokenBatchSet, requests.AclTokenBatchSet.make({ ...options, Tokens }));
  }

  policies(...policies: readonly Partial<AclPolicy>[]): string {
    const Policies = policies.map((policy) => AclPolicy.make(policy));
    return this.put(19, requests.AclPolicyBatchSet, requests.AclPolicyBatchSet.make({ Policies }));
  }

  roles(...roles: readonly Partial<AclRole>[]): string {
    const Roles = roles.map((role) => AclRole.make(role));
    return this.put(23, requests.AclRoleBatchSet, requests.AclRoleBatchSet.make({ Roles }));
  }

  method(Name: string, TokenLocality = ""): string {
    const method = {
      ...requests.AclAuthMethodSetRequest.make({}).AuthMethod,
      Name,
      Type: "jwt",
      TokenLocality,
    };
    const body = requests.AclAuthMethodBatchSet.make({ AuthMethods: [method] });
    return this.put(27, requests.AclAuthMethodBatchSet, body);
  }

  get tokenIds(): readonly string[] {
    return aclTokens.all(this.store).map(({ AccessorID }) => AccessorID);
  }
}

const link = (ID: string): AclLink => AclLink.make({ ID });
const a = { AccessorID: "a", SecretID: "secret-a" };
const b = { AccessorID: "b", SecretID: "secret-b" };
const deletion = requests.AclTokenBatchDelete;

test("a row keeps its CreateIndex across updates and can be deleted", () => {
  const applied = new Applied();
  applied.tokens([a, b]);
  applied.policies({ ID: "p", Name: "p" });
  applied.tokens([a]);
  const { CreateIndex, ModifyIndex } = aclTokens.get(applied.store, "a") as AclToken;
  expect([CreateIndex, ModifyIndex]).toEqual([1, 3]);
  applied.put(18, deletion, deletion.make({ TokenIDs: ["A", "zzz"] }));
  expect(applied.tokenIds).toEqual(["b"]);
  expect(aclTokens.byAlias(applied.store, "secret-a")).toBeUndefined();
  expect(aclTokens.index(applied.store)).toBe(4);
});

test("rows survive a snapshot and can be updated afterwards", () => {
  const before = new Applied();
  before.tokens([
    { ...a, ExpirationTime: exactOfMs(2000) },
    b,
    { AccessorID: "c", SecretID: "c", ExpirationTime: exactOfMs(1000) },
  ]);
  const after = new Applied();
  after.fsm.restore(Uint8Array.from(Buffer.concat([...before.fsm.snapshot()])));
  const ending = (): readonly string[] =>
    [...tokensByExpiry(after.store, false)].map((token) => token.get("AccessorID"));
  expect(ending()).toEqual(["c", "a"]);
  after.put(18, deletion, deletion.make({ TokenIDs: ["a"] }));
  expect(after.tokenIds).toEqual(["c", "b"]);
  expect(ending()).toEqual(["c"]);
});

test("an undecodable command changes nothing", () => {
  const applied = new Applied();
  const writer = new MsgpackWriter();
  writer.byte(17);
  writer.mapHeader(1);
  writer.text("Tokens");
  writer.arrayHeader(2);
  AclToken.encode(writer, AclToken.make(a));
  writer.mapHeader(1);
  writer.int(7);
  writer.int(7);
  applied.fsm.apply(1, writer.take());
  expect([...applied.fsm.gaps]).toEqual([[17, 1]]);
  expect(applied.tokenIds).toEqual([]);
});

test("policy and role names are unique, ignoring case", () => {
  const applied = new Applied();
  expect(applied.policies({ ID: "1", Name: "Web" })).toBe("");
  expect(applied.policies({ ID: "2", Name: "api" }, { ID: "3", Name: "web" })).toBe(
    'A policy with name "web" already exists',
  );
  // The batch is atomic.
  expect(aclPolicies.get(applied.store, "2")).toBeUndefined();
  expect(applied.policies({ ID: "1", Name: "WEB" })).toBe("");
  expect(applied.roles({ ID: "1", Name: "r" })).toBe("");
  expect(applied.roles({ ID: "2", Name: "R" })).toBe('A role with name "R" already exists');
});

test("a link to a missing policy or role is rejected unless AllowMissingLinks is set", () => {
  const applied = new Applied();
  applied.policies({ ID: "p", Name: "p" });
  expect(applied.roles({ ID: "r", Name: "r", Policies: [link("p"), link("q")] })).toBe(
    "No such policy with ID: q",
  );
  expect(applied.tokens([{ ...a, Policies: [link("q")] }])).toBe("No such policy with ID: q");
  expect(applied.tokens([{ ...a, Roles: [link("r")] }])).toBe("No such role with ID: r");
  const login = { AllowMissingLinks: true, ProhibitUnprivileged: true };
  expect(applied.tokens([{ ...a, Roles: [link("r")] }], login)).toBe("Token has no privileges");
  expect(applied.tokens([{ ...a, Roles: [link("r")], Policies: [link("p")] }], login)).toBe("");
  expect(aclRoles.all(applied.store)).toEqual([]);
});

test("a token's SecretID is immutable and unique", () => {
  const applied = new Applied();
  applied.tokens([a, b]);
  expect(applied.tokens([{ ...a, SecretID: "other" }])).toBe("The ACL Token SecretID field is immutable");
  expect(applied.tokens([{ AccessorID: "c" }])).toBe("Missing ACL Token SecretID");
  expect(applied.tokens([{ SecretID: "c" }])).toBe("Missing ACL Token AccessorID");
  applied.tokens([{ AccessorID: "c", SecretID: "secret-b" }]);
  expect(applied.tokenIds).toEqual(["a", "c"]);
});

test("ACL bootstrap succeeds once, and again only with the reset index", () => {
  const applied = new Applied();
  const start = (Token: typeof a, ResetIndex = 0): string =>
    applied.put(
      11,
      requests.AclTokenBootstrap,
      requests.AclTokenBootstrap.make({ Token: AclToken.make(Token), ResetIndex }),
    );
  expect(start(a)).toBe("");
  expect(start(b)).toBe("ACL bootstrap no longer allowed");
  expect(start(b, 7)).toBe("Invalid ACL bootstrap reset index");
  expect(start(b, 1)).toBe("");
  expect(applied.tokenIds).toEqual(["a", "b"]);
});

test("deleting an auth method deletes its binding rules and its tokens of matching locality", () => {
  const applied = new Applied();
  const rule = AclBindingRule.make({ ID: "1", AuthMethod: "Login" });
  const rules = requests.AclBindingRuleBatchSet.make({ BindingRules: [rule] });
  expect(applied.put(25, requests.AclBindingRuleBatchSet, rules)).toBe(
    "failed inserting acl binding rule: auth method not found",
  );
  expect(applied.tokens([{ ...a, AuthMethod: "login" }])).toBe("No such auth method with Name: login");
  expect(applied.method("login")).toBe("");
  expect(applied.put(25, requests.AclBindingRuleBatchSet, rules)).toBe("");
  applied.tokens([
    { ...a, AuthMethod: "login", Local: true },
    { ...b, AuthMethod: "login" },
  ]);
  const gone = requests.AclAuthMethodBatchDelete;
  applied.put(28, gone, gone.make({ AuthMethodNames: ["LOGIN"] }));
  expect(applied.tokenIds).toEqual(["b"]);
  expect(recordsOf(applied.store).map(({ type }) => type)).toEqual([17]);
});

test("ids are compared case-sensitively after lookup, and links store their target's name", () => {
  const applied = new Applied();
  applied.policies({ ID: "ab", Name: "p" });
  expect(applied.policies({ ID: "AB", Name: "p" })).toBe('A policy with name "p" already exists');
  applied.tokens([{ AccessorID: "cd", SecretID: "s", Policies: [AclLink.make({ ID: "ab" })] }]);
  expect(aclTokens.get(applied.store, "cd")?.Policies).toEqual([{ ID: "ab", Name: "p" }]);
  expect(applied.tokens([{ AccessorID: "CD", SecretID: "s" }])).toBe(
    "The ACL Token AccessorID field is immutable",
  );
});
