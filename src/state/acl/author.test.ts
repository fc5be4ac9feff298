import { expect, test } from "bun:test";
import { AclNodeIdentity, AclServiceIdentity, AclToken } from "../../wire/structs/acl.ts";
import { labelOfToken } from "./author.ts";

const NodeIdentities = [AclNodeIdentity.make({ NodeName: "n1" })];

test.each<[string, Partial<AclToken>]>([
  ["deploys", { Description: "deploys", NodeIdentities }],
  ["node n1", { NodeIdentities }],
  ["service web", { ServiceIdentities: [AclServiceIdentity.make({ ServiceName: "web" })] }],
  ["", {}],
])("a token has the label '%s'", (label, token) => {
  expect(labelOfToken(AclToken.make(token))).toBe(label);
});
