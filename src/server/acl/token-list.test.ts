import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { aclPolicies, aclTokens } from "../../state/acl/tables.ts";
import { StateStore } from "../../state/store/store.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { Encoded } from "../../wire/schema/encoded.ts";
import type { StructCodec } from "../../wire/schema/struct.ts";
import { AclTokenListRequest } from "../../wire/structs/acl-requests.ts";
import { AclPolicy, AclToken } from "../../wire/structs/acl.ts";
import { stoppedClock } from "../testing/kit.ts";
import { listedTokens } from "./token-list.ts";

const encoded = <T>(codec: StructCodec<T>, row: T): Encoded<T> =>
  new Encoded(codec, encodeMsgpack(codec, row));

test.each(["", "team"])(
  "a long list has the tokens and policy names of its first step, in the namespace %j",
  (name) => {
    const scope = new StateStore().in(name);
    const ID = "aaaaaaaa-0000-4000-8000-000000000001";
    const namePolicy = (Name: string): void =>
      aclPolicies.table.put(scope, 1, encoded(AclPolicy, AclPolicy.make({ ID, Name })));
    namePolicy("before");
    for (let at = 100; at < 400; at += 1) {
      const token = AclToken.make({ AccessorID: `a${at}`, SecretID: `s${at}`, Policies: [{ ID, Name: "" }] });
      aclTokens.table.put(scope, 1, encoded(AclToken, token));
    }
    const work = listedTokens({ clock: stoppedClock }, AclTokenListRequest.zero, scope);
    expect(work.next().done).toBe(false);
    namePolicy("after");
    aclTokens.table.delete(scope, 2, "a399");
    expect(completeWork(work).map(({ Policies }) => Policies?.[0]?.Name)).toEqual(Array(300).fill("before"));
  },
);
