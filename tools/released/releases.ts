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

const accessor = "4be56c77-8244-4c7d-b08c-667b8c71baed";

/** The changelog has the successor of each removed name. */
const removedNames: Release["failures"] = [
  {
    suite: "test/cli/former-names",
    reason: "Commands and flags worked under their former names.",
    tests: {
      "health floor -percent=50 web runs as health min-healthy -percent=50 web": "has no command",
      "health floor runs as health min-healthy": "has no command",
      [`acl record start -for 30m ${accessor} runs as acl record start -duration 30m ${accessor}`]:
        "not defined: -for",
      [`acl record show -join=3 ${accessor} runs as acl record show -merge-threshold=3 ${accessor}`]:
        "not defined: -join",
      "operator recover look runs as operator recover inspect": "has no command",
      "help and completion show no former name": "Usage: proconsul health <subcommand>",
    },
  },
  {
    suite: "src/sdk/high-level+new-library",
    reason: "An error had a kind.",
    tests: { "errors > name the system error and the agent's address": 'kind: "silent"' },
  },
  {
    suite: "src/sdk/testing+new-library",
    reason: "An error had a kind, and a lock a fence.",
    tests: {
      "locks are exclusive, signal their loss and have increasing fencing tokens": 'kind: "timeout"',
      "a paused leader learns of its loss and has the lower fencing token": "must be numbers or bigints",
    },
  },
  {
    suite: "test/client/transports+new-library",
    reason: "An error had a kind, and a lock a fence. The tour's other results must stay.",
    tests: Object.fromEntries(
      ["node", "bun"].flatMap((runtime) =>
        ["plain", "tls", "unix", "nginx"].map((transport) => [
          `${runtime} > ${transport}`,
          '["blaß",null,null,"watched blaß","watched red","put","ready",false,true,"TimeoutError",1,80]',
        ]),
      ),
    ),
  },
  {
    suite: "test/cli/json-output",
    reason: "A cluster could go back by more than one release.",
    tests: {
      "operator rollback check -to=0.2 prints JSON, with no secret that its text hides": "Unknown release",
    },
  },
  {
    suite: "test/queues/cli",
    reason: "The CLI detected an agent with queues but without delays, which no supported release is.",
    tests: { "a delayed push sends nothing to an agent that would ignore the delay": "response code: 404" },
  },
  {
    suite: "test/queues/client+new-library",
    reason:
      "The library detected an agent with queues but without delays or stalls, which no supported release is.",
    tests: {
      "max-stalls is stored, and fails if the agent ignores it": 'Received: "BAD_REQUEST"',
      "with an older agent > a delay fails and changes nothing, and a worker pauses instead":
        'Received: "client-older-agent/',
    },
  },
];

const changedTiming: Release["failures"] = [
  {
    suite: "test/queues/client+new-library",
    reason:
      "The test takes an empty queue for the recovery of all slots, but one slot may acknowledge all items.",
    tests: {
      "a worker > reports an outage once for all slots, and again after another error or a recovery":
        '-   "no leader",',
    },
    isRace: true,
  },
];

export const lastRelease: Release = {
  commit: "70876bf3",
  tests: 1001,
  failures: [...changedDefaults, ...removedNames, ...changedTiming],
};
