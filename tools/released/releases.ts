/** The last release, and those of its tests that must fail against the working tree. */
import type { Release } from "./verdict.ts";

/** The changelog has the upgrade step for each of these defaults. */
const changedDefaults: Release["failures"] = [
  ...["src/sdk/high-level", "src/sdk/high-level+new-library"].map((suite) => ({
    suite,
    reason: "The key history kept deleted values without a rule.",
    tests: { "kv > history lists versions, and revert restores a deleted key": '-     "set",' },
  })),
  {
    suite: "test/agent/remote-exec",
    reason: "exec exited with 0 although no node ran the command.",
    tests: { "an agent runs remote commands only if its config enables them": "+   2," },
  },
  {
    suite: "test/cli/json-output",
    reason: "Keys with a .. segment were accepted, which operator security reported.",
    tests: { "documents have the API's field names, base64 values and RFC 3339 times": "KV path traversal" },
  },
  {
    suite: "test/locks/lock",
    reason: "lock did not report the loss of its lock, and exited with 0.",
    tests: {
      "the loss of its session ends the child: with SIGTERM, and if need be with SIGKILL": "Lock lost: ",
      "lock terminates its child when the agent dies": "Lock lost: ",
    },
  },
];

export const lastRelease: Release = { commit: "70876bf3", tests: 1001, failures: changedDefaults };
