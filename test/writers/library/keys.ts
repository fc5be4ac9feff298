import { keys, mirror, pausedMirror } from "../seeds.ts";
import type { LibraryRow } from "./row.ts";

export const keyRows: readonly LibraryRow[] = [
  {
    writer: "Kv.put",
    seed: keys,
    run: ({ consul, name }) => consul.kv.put(`${name}/a`, "9"),
    changes: { "dc2 key team/NAME/a": { Flags: null, Value: "9", ExpiresAt: null } },
  },
  {
    writer: "Kv.update",
    seed: keys,
    run: ({ consul, name }) => consul.kv.update(`${name}/a`, (value) => `${value}0`),
    changes: { "dc2 key team/NAME/a": { Value: "20" } },
  },
  {
    writer: "Kv.sequence",
    seed: keys,
    run: ({ consul, name }) => consul.kv.sequence(`${name}/`, "9"),
    changes: { "dc2 key team/NAME/SEQUENCE": { created: { Value: "9" } } },
  },
  {
    writer: "Kv.renew",
    seed: keys,
    run: ({ consul, name }) => consul.kv.renew(`${name}/a`, 7_200_000),
    changes: { "dc2 key team/NAME/a": { ExpiresAt: "in 2h" } },
  },
  {
    writer: "Kv.revert",
    seed: keys,
    run: ({ consul, name, id }) => consul.kv.revert(`${name}/a`, Number(id)),
    changes: { "dc2 key team/NAME/a": { Flags: 3, Value: "1" } },
  },
  {
    writer: "Kv.delete",
    seed: keys,
    run: ({ consul, name }) => consul.kv.delete(`${name}/a`),
    changes: { "dc2 key team/NAME/a": "deleted" },
  },
  {
    writer: "Kv.deletePrefix",
    seed: keys,
    run: ({ consul, name }) => consul.kv.deletePrefix(`${name}/`),
    changes: { "dc2 key team/NAME/a": "deleted", "dc2 key team/NAME/ab": "deleted" },
  },
  {
    writer: "Counter.add",
    seed: keys,
    run: ({ consul, name }) => consul.counter(`${name}/a`).add(5),
    changes: { "dc2 key team/NAME/a": { Value: "7" } },
  },
  {
    writer: "Consul.txn",
    seed: keys,
    run: ({ consul, name }) =>
      consul.txn([
        { verb: "set", key: `${name}/a`, value: "9" },
        { verb: "delete", key: `${name}/ab`, namespace: "default" },
      ]),
    changes: {
      "dc2 key default/NAME/ab": "deleted",
      "dc2 key team/NAME/a": { Flags: null, Value: "9", ExpiresAt: null },
    },
  },
  {
    writer: "Consul.delete",
    seed: keys,
    run: ({ consul, name }) => consul.delete("/v1/kv/{key}", { key: `${name}/a` }),
    changes: { "dc2 key team/NAME/a": "deleted" },
  },
  {
    writer: "Mirrors.create",
    seed: mirror,
    run: ({ consul, name, agent }) =>
      consul.mirrors.create(`${name}-new`, {
        From: [agent],
        Prefix: `${name}-source/`,
        TargetPrefix: `${name}-new/`,
      }),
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
    writer: "Mirrors.update",
    seed: mirror,
    run: ({ consul, name }) => consul.mirrors.update(name, { Delay: "2m" }),
    changes: { "dc2 mirror team/NAME": { Delay: "2m0s" } },
  },
  {
    writer: "Mirrors.pause",
    seed: mirror,
    run: ({ consul, name }) => consul.mirrors.pause(name),
    changes: { "dc2 mirror team/NAME": { PausedAt: "now" } },
  },
  {
    writer: "Mirrors.resume",
    seed: pausedMirror,
    run: ({ consul, name }) => consul.mirrors.resume(name),
    changes: { "dc2 mirror team/NAME": { PausedAt: null } },
  },
  {
    writer: "Mirrors.delete",
    seed: mirror,
    run: ({ consul, name }) => consul.mirrors.delete(name),
    changes: { "dc2 mirror team/NAME": "deleted" },
  },
];
