import { expect, test } from "bun:test";
import { reservedIdPrefix } from "../../domain/well-known-names.ts";
import { builtInPolicies, nodeIdentityPolicy, serviceIdentityPolicy } from "./built-in.ts";

test("the built-in policies are byte-identical to Consul's", () => {
  const rules = `
acl = "LEVEL"
agent_prefix "" {
	policy = "LEVEL"
}
event_prefix "" {
	policy = "LEVEL"
}
key_prefix "" {
	policy = "LEVEL"
}
keyring = "LEVEL"
node_prefix "" {
	policy = "LEVEL"
}
operator = "LEVEL"
mesh = "LEVEL"
peering = "LEVEL"
query_prefix "" {
	policy = "LEVEL"
}
service_prefix "" {
	policy = "LEVEL"
	intentions = "LEVEL"
}
session_prefix "" {
	policy = "LEVEL"
}`;
  expect(builtInPolicies.map((policy) => policy.rules)).toEqual([
    rules.replaceAll("LEVEL", "write"),
    rules.replaceAll("LEVEL", "read"),
  ]);
  expect(builtInPolicies.every((policy) => policy.id.startsWith(reservedIdPrefix))).toBe(true);
});

// The IDs contain the hex-encoded rules. Recorded from Consul 1.16.4.
test("identities yield Consul's synthetic policies", () => {
  expect(serviceIdentityPolicy("web")).toMatchObject({
    id: "0a73657276696365202277656222207b0a09706f6c696379203d20227772697465220a7d0a7365727669636520227765622d736964656361722d70726f787922207b0a09706f6c696379203d20227772697465220a7d0a736572766963655f707265666978202222207b0a09706f6c696379203d202272656164220a7d0a6e6f64655f707265666978202222207b0a09706f6c696379203d202272656164220a7d6c62272e07bb014262b821756295c58d",
    description: 'synthetic policy for service identity "web"',
  });
  expect(nodeIdentityPolicy("n1")).toMatchObject({
    name: "synthetic-policy-0a6e6f646520226e3122207b0a09706f6c696379203d20227772697465220a7d0a736572766963655f707265666978202222207b0a09706f6c696379203d202272656164220a7d6c62272e07bb014262b821756295c58d",
    description: 'synthetic policy for node identity "n1"',
  });
});
