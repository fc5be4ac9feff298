/** The last release, and those of its tests that must fail against the working tree. */
import type { Release } from "./verdict.ts";

export const lastRelease: Release = {
  commit: "27299f661",
  tests: 1008,
  failures: [
    {
      suite: "test/kv/sync-limits",
      reason: "A mistyped exclusion only caused a warning, and -prune deleted what it should have kept.",
      tests: {
        "neither uploads nor prunes what is excluded, and names a pattern without a match":
          "Nothing was written",
      },
    },
    {
      suite: "test/cli/json-output",
      reason: "A cluster could go back to 1.0.0-rc.4, which is two releases behind.",
      tests: {
        "operator rollback check -to=1.0.0-rc.4 prints JSON, with no secret that its text hides":
          "Unknown release",
      },
    },
    {
      suite: "test/queues/cli",
      reason: "An option after the prefix became the item.",
      tests: { "queue push q -delay=5s explains its result": "an option would be ignored" },
    },
    {
      suite: "test/listeners/limits",
      reason:
        "The refusal of a dot segment named neither the key nor the setting, which now follow its text.",
      tests: {
        "keys with dot segments cannot be written, but can be read and deleted": "reject_kv_path_traversal",
      },
    },
  ],
};
