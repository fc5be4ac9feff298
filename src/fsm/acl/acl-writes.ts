/** Command types and codecs of ACL writes: tokens, policies, roles, binding rules and auth methods. */
import { Refusal } from "../../state/store/refusal.ts";
import type { StructCodec } from "../../wire/schema/struct.ts";
import * as requests from "../../wire/structs/acl-requests.ts";
import { proposeEncoded, type Proposer } from "../propose.ts";

interface Write<Body> {
  readonly type: number;
  readonly codec: StructCodec<Body>;
}

const write = <Body>(type: number, codec: StructCodec<Body>): Write<Body> => ({ type, codec });

export const aclWrites = {
  bootstrap: write(11, requests.AclTokenBootstrap),
  setTokens: write(17, requests.AclTokenBatchSet),
  deleteTokens: write(18, requests.AclTokenBatchDelete),
  setPolicies: write(19, requests.AclPolicyBatchSet),
  deletePolicies: write(20, requests.AclPolicyBatchDelete),
  setRoles: write(23, requests.AclRoleBatchSet),
  deleteRoles: write(24, requests.AclRoleBatchDelete),
  setBindingRules: write(25, requests.AclBindingRuleBatchSet),
  deleteBindingRules: write(26, requests.AclBindingRuleBatchDelete),
  setAuthMethods: write(27, requests.AclAuthMethodBatchSet),
  deleteAuthMethods: write(28, requests.AclAuthMethodBatchDelete),
} as const;

/** Proposes an ACL write. Resolves to the FSM's refusal, if any. Rejects like `Consensus.propose`. */
export async function proposeAcl<Body>(
  consensus: Proposer,
  { type, codec }: Write<Body>,
  body: Partial<NoInfer<Body>>,
): Promise<Refusal | undefined> {
  const result = await proposeEncoded(consensus, { type, codec }, codec.make(body));
  return result instanceof Refusal ? result : undefined;
}

/** Like `proposeAcl` for an upsert of policies, roles or binding rules, but resolves to its index on success. */
export async function proposeUpsert<Body>(
  consensus: Proposer,
  upsert: Write<Body>,
  body: Partial<NoInfer<Body>>,
): Promise<Refusal | number> {
  return (await proposeEncoded(consensus, upsert, upsert.codec.make(body))) as Refusal | number;
}
