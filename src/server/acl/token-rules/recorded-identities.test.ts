import { expect, test } from "bun:test";
import { recordCases } from "../../../lib/testing/recorded.ts";
import { runIdentityCase } from "../testing/identity-cases.ts";

test("seeded identities give the recorded results and errors", async () => {
  expect(await recordCases(1_000, runIdentityCase)).toMatchInlineSnapshot(`
    "33 Namespace quota exceeded: a token outside the default namespace may have 131072
    128 Node identity has an invalid name. Only lowercase alphanumeric characters, _ and
    21 Node identity is missing the datacenter field on this role
    54 Node identity is missing the datacenter field on this token
    22 Node identity is missing the node name field on this role
    44 Node identity is missing the node name field on this token
    166 Service identity _ cannot specify a list of datacenters on a local token
    90 Service identity _ has an invalid name. Only lowercase alphanumeric characters,
    28 Service identity is missing the service name field on this role
    39 Service identity is missing the service name field on this token
    191 The synthetic policy for node identity _ has permissions on the whole cluster, s
    117 The synthetic policy generated from templated policy: builtin/dns has permission
    108 The synthetic policy generated from templated policy: builtin/node has permissio
    108 The synthetic policy generated from templated policy: builtin/nomad-server has p
    1000 grants
    443 grants fit
    1000 identities
    731 nodes accepted
    677 services accepted
    36a4368f5c7a4e63"
  `);
});
