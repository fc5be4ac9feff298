/** The pinned release, and the tests of each release that must fail against the working tree. */
import type { Release } from "./verdict.ts";

export const lastRelease = "70876bf3";

const rollout = "test/cli/sites-rollout";
const history = "_rollouts/shop/.history";

/** Version 0.4 made each of these changes. */
const failuresOf03: Release["failures"] = [
  {
    suite: "test/queues/cli",
    reason: "A stopping worker used up an attempt of each unfinished item.",
    tests: {
      "queue run -follow > lets its children finish after Ctrl-C, and terminates them after another":
        "the worker was interrupted",
    },
  },
  {
    suite: rollout,
    reason: "The plan did not say who can read the earlier values.",
    tests: {
      "shows the plan, asks, changes wave by wave, and leaves nothing behind": "+ Until the end, readers of",
    },
  },
  {
    suite: rollout,
    reason: "A -grace above -soak was refused. It extends the soak.",
    tests: {
      "refuses -soak=1s -grace=2s dir shop": "Cancelled, nothing was changed",
    },
  },
  {
    suite: rollout,
    reason: "A finished roll-out left no record of its outcome.",
    tests: {
      "a bad value stops in the first wave, and every site ends with the old one": history,
      "a run with the good value that is cut off > after any write ends as an uninterrupted one": history,
      "a run with the bad value that is cut off > after any write ends as an uninterrupted one": history,
      "a site that is down at the start is named, and can be skipped": history,
      "a roll-out that races with one to shop/db does not interleave": history,
    },
  },
  {
    suite: rollout,
    reason: "The plan did not check write access. The tests mistake its trial transaction for the change.",
    tests: {
      "a site that does not answer stops the waves, and the next run keeps the gates": "Nothing was changed",
      "-revert names the sites at which the roll-out has already finished": "No roll-out to shop/",
      "a claim that gets no response may remain, and the refusal says so": "Nothing was changed",
      "-revert needs no files, and keeps the keys that somebody has written since": 'Received: "old old old"',
      "an unfinished roll-out keeps others from its prefix, until it is abandoned": 'Received: ""',
      "-grace lets a service restart": "-   2,",
    },
  },
  {
    suite: rollout,
    reason: "Each run has a random ID, but the tests give all runs the same random bytes.",
    tests: {
      "a roll-out that races with one to shop does not interleave": "_rollouts/shop/.rollout-",
      "a large change is reverted in a batch, and refused for Consul before any site changes": "Received: 1",
    },
  },
];

/** The changelog has the upgrade step for each of these defaults. */
const failuresOfRc4: Release["failures"] = [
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

export const releases: readonly Release[] = [
  { commit: lastRelease, tests: 1001, failures: failuresOfRc4 },
  { commit: "20e4dce9", tests: 1001, failures: [] },
  { commit: "04c3d9e4", tests: 1001, failures: [] },
  { commit: "d03580fe", tests: 1001, failures: [] },
  { commit: "7a711ed2", tests: 1001, failures: [] },
  { commit: "5ceca518", tests: 1001, failures: [] },
  { commit: "37659eba", tests: 1001, failures: [] },
  { commit: "07049ae6", tests: 1000, failures: [] },
  { commit: "9a9e86e4", tests: 994, failures: [] },
  {
    commit: "0dc25a9a",
    tests: 945,
    failures: [
      {
        suite: "test/cli/sites-rollout-evidence",
        reason: "-dry-run refused a token that only reads. It shows the plan with a warning.",
        tests: { "the plan finds the refusal Permission denied": "write access was not checked" },
      },
    ],
  },
  { commit: "5e14efca", tests: 721, failures: failuresOf03 },
];
