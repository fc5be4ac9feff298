/** The last release, and those of its tests that must fail against the working tree. */
import type { Release } from "./verdict.ts";

export const lastRelease: Release = {
  commit: "27299f661",
  tests: 1008,
  failures: [
    {
      suite: "src/cli/help/hints",
      reason: "The overview named five first steps. It now names seven.",
      tests: { "--help names first steps that exist": "Received length: 7" },
    },
    {
      suite: "src/cli/run",
      reason: "The overview listed the commands by name. It now groups them by task.",
      tests: {
        "without a command to run > no arguments prints the overview to stderr and exits 127":
          "Available commands are",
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
      suite: "test/listeners/limits",
      reason:
        "The refusal of a dot segment named neither the key nor the setting, which now follow its text.",
      tests: {
        "keys with dot segments cannot be written, but can be read and deleted": "reject_kv_path_traversal",
      },
    },
  ],
};
