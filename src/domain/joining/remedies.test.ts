import { expect, test } from "bun:test";
import { agentTokenRemedy, awaitsRestoreRemedies, joinRemedy, survivorRemedy } from "./remedies.ts";

test.each([
  ["connection refused; No installed keys could decrypt the message", "keyring -list"],
  ["Remote state is encrypted and encryption is not configured", "keyring -list"],
  ["Encryption is configured but remote state is not encrypted", "keyring -list"],
  ["Member 'a' part of wrong datacenter 'dc1'", "Set datacenter"],
  ["Failed to resolve servers.example", "retry_join"],
  ["connect: connection refused", "gossip port"],
])("%s", (problem, remedy) => {
  expect(joinRemedy(problem)).toContain(remedy);
});

test("advised commands quote the node name", () => {
  for (const text of [
    agentTokenRemedy("a b", "dc1"),
    survivorRemedy("a b"),
    awaitsRestoreRemedies("a b")[0],
  ]) {
    expect(text).toContain("='a b'");
  }
});
