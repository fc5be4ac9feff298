import { deadLetter, everywhere, keys, mirror, pausedMirror, queue } from "../seeds.ts";
import { there, type CommandRow } from "./command.ts";

export const keyRows: readonly CommandRow[] = [
  {
    run: `kv put ${there} NAME/a 9`,
    seed: keys,
    changes: { "dc2 key team/NAME/a": { Flags: null, Value: "9", ExpiresAt: null } },
  },
  {
    run: `kv put ${there} -flags=8 -ttl=2h NAME/a 9`,
    seed: keys,
    changes: { "dc2 key team/NAME/a": { Flags: 8, Value: "9", ExpiresAt: "in 2h" } },
  },
  { run: `kv put ${there} -cas -modify-index=ID NAME/a 9`, seed: keys, error: "CAS failed", changes: {} },
  { run: `kv add ${there} NAME/a 5`, seed: keys, changes: { "dc2 key team/NAME/a": { Value: "7" } } },
  {
    run: `kv renew ${there} -ttl=2h NAME/a`,
    seed: keys,
    changes: { "dc2 key team/NAME/a": { ExpiresAt: "in 2h" } },
  },
  {
    run: `kv revert ${there} -version=ID NAME/a`,
    seed: keys,
    changes: { "dc2 key team/NAME/a": { Flags: 3, Value: "1" } },
  },
  { run: `kv delete ${there} NAME/a`, seed: keys, changes: { "dc2 key team/NAME/a": "deleted" } },
  {
    run: `kv delete ${there} -recurse NAME/`,
    seed: keys,
    changes: { "dc2 key team/NAME/a": "deleted", "dc2 key team/NAME/ab": "deleted" },
  },
  // Purging leaves the keys, and takes the version that a revert needs.
  { run: `kv purge ${there} NAME/a`, seed: keys, warning: "a mirror keeps its own history", changes: {} },
  {
    run: `kv revert ${there} -version=ID -- NAME/a`,
    seed: keys,
    before: [`kv purge ${there} NAME/a`],
    error: "version",
    changes: {},
  },
  {
    run: `kv import ${there} @DIR/keys.json`,
    seed: keys,
    files: { "keys.json": [{ key: "NAME/a", flags: 8, value: "OQ==" }] },
    changes: { "dc2 key team/NAME/a": { Flags: 8, Value: "9", ExpiresAt: null } },
  },
  {
    run: `kv sync ${there} -prune DIR NAME/`,
    seed: keys,
    files: { a: "9" },
    changes: { "dc2 key team/NAME/a": { Value: "9", ExpiresAt: null }, "dc2 key team/NAME/ab": "deleted" },
  },
  {
    run: `snapshot restore ${there} -prefix=NAME/ -yes DIR/saved`,
    seed: keys,
    before: [
      "snapshot save -datacenter=dc2 DIR/saved",
      `kv delete ${there} NAME/a`,
      "kv delete -datacenter=dc2 NAME/a",
    ],
    changes: { "dc2 key team/NAME/a": { created: { Flags: 7, Value: "2", ExpiresAt: "in 1h" } } },
  },
  {
    run: `lock ${there} NAME true`,
    seed: (world) => everywhere(world, "PUT /v1/kv/NAME/.lock?flags=3304740253564472344"),
    changes: { "dc2 key team/NAME/.lock": "deleted" },
  },
  {
    run: `barrier ${there} -count=1 NAME/gate`,
    seed: keys,
    changes: { "dc2 key team/NAME/gate": { created: { Value: "1" } } },
  },
  {
    run: `queue push ${there} -delay=2h NAME/ 9`,
    seed: queue,
    changes: {
      "dc2 key team/NAME/SEQUENCE": {
        created: { Value: "9", "Item.State": "delayed", "Item.DueAt": "in 2h" },
      },
    },
  },
  {
    run: `queue configure ${there} -max-attempts=5 NAME/`,
    seed: queue,
    changes: { "dc2 queue-settings team/NAME/": { MaxAttempts: 5 } },
  },
  {
    run: `queue configure ${there} -reset NAME/`,
    seed: queue,
    changes: { "dc2 queue-settings team/NAME/": "deleted" },
  },
  { run: `queue run ${there} NAME/ true`, seed: queue, changes: { "dc2 key team/NAME/SEQUENCE": "deleted" } },
  {
    run: `queue retry ${there} -all NAME/`,
    seed: deadLetter,
    changes: { "dc2 key team/NAME/SEQUENCE": { LockIndex: null, "Item.State": null } },
  },
  {
    run: `queue discard ${there} -all NAME/`,
    seed: deadLetter,
    changes: { "dc2 key team/NAME/SEQUENCE": "deleted" },
  },
  {
    run: `mirror create ${there} -name=NAME-new -from=AGENT -prefix=NAME-source/ -target-prefix=NAME-new/`,
    seed: mirror,
    warning: "cannot copy yet",
    changes: {
      "dc2 mirror team/NAME-new": {
        created: {
          Name: "NAME-new",
          "From.0": "AGENT",
          Prefix: "NAME-source/",
          TargetPrefix: "NAME-new/",
          MaxDeletePercent: 50,
        },
      },
    },
  },
  {
    run: `mirror create ${there} -name=NAME -from=AGENT -prefix=NAME-source/`,
    seed: mirror,
    error: "exists",
    changes: {},
  },
  {
    run: `mirror update ${there} -delay=2m NAME`,
    seed: mirror,
    warning: "cannot copy yet",
    changes: { "dc2 mirror team/NAME": { Delay: "2m0s" } },
  },
  {
    run: `mirror pause ${there} NAME`,
    seed: mirror,
    changes: { "dc2 mirror team/NAME": { PausedAt: "now" } },
  },
  {
    run: `mirror resume ${there} NAME`,
    seed: pausedMirror,
    warning: "cannot copy yet",
    changes: { "dc2 mirror team/NAME": { PausedAt: null } },
  },
  { run: `mirror delete ${there} NAME`, seed: mirror, changes: { "dc2 mirror team/NAME": "deleted" } },
];
