import { expect, test } from "bun:test";
import type { ConfigSource } from "../../config/sources.ts";
import { conflictWarnings, lostAddressAdvice } from "./file-findings.ts";
import { renderSecurityFile } from "./settings.ts";

const file = (name: string, text: string): ConfigSource => ({
  name: `/etc/proconsul.d/${name}`,
  format: "hcl",
  text,
});
const own = [
  file("cluster-node.hcl", 'server = false\nbind_addr = "10.0.0.5"\nrejoin_after_leave = true'),
  file("cluster-security.hcl", renderSecurityFile({ "acl.tokens.agent": "secret-1" })),
];

test("a conflict names its file and keys, and no value", () => {
  const user = file(
    "agent.hcl",
    'bind_addr = "10.0.0.6"\nbootstrap = true\nacl { tokens { agent = "secret-2" } }',
  );
  const warning = conflictWarnings([user, ...own]).join();
  expect(warning).toStartWith(`${user.name}: bootstrap, bind_addr, acl.tokens.agent: conflicts`);
  expect(warning).not.toContain("secret-");
  expect(conflictWarnings([user])).toEqual([]);
});

test("the package's placeholders and overridden defaults are no conflicts", () => {
  const user = file("agent.hcl", 'server = true\nbind_addr = "127.0.0.1"\nrejoin_after_leave = false');
  expect(conflictWarnings([user, ...own])).toEqual([]);
});

test("only the node file's address gets the advice", () => {
  expect(lostAddressAdvice(own, "listen tcp 10.0.0.5:8301")).toMatch(/cluster-node\.hcl.*cluster join/u);
  expect(lostAddressAdvice(own, "listen tcp 10.0.0.9:8500")).toBeUndefined();
  expect(lostAddressAdvice([], "listen tcp 10.0.0.5:8301")).toBeUndefined();
});
