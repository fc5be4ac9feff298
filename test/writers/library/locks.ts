import { keys } from "../seeds.ts";
import type { LibraryRow } from "./row.ts";

export const lockRows: readonly LibraryRow[] = [
  {
    writer: "Consul.lock",
    seed: keys,
    run: ({ consul, name }) => consul.lock(`${name}/lock`, { name, value: "mine" }),
    changes: {
      "dc2 session team/NAME": {
        created: {
          ID: "UUID",
          Name: "NAME",
          Node: "host-1",
          LockDelay: 15000000000,
          Behavior: "release",
          TTL: "15s",
          "NodeChecks.0": "serfHealth",
        },
      },
      "dc2 key team/NAME/lock": {
        created: { LockIndex: 1, Flags: "3304740253564472344", Value: "mine", Session: "UUID" },
      },
    },
  },
  {
    writer: "Consul.withLock",
    seed: keys,
    run: ({ consul, name }) => consul.withLock(`${name}/lock`, () => undefined),
    changes: { "dc2 key team/NAME/lock": { created: { LockIndex: 1, Flags: "3304740253564472344" } } },
  },
  {
    writer: "Consul.lead",
    seed: keys,
    run: async ({ consul, name }) => {
      const terms = consul.lead(`${name}/lock`, { value: "mine" });
      await terms.next();
      await terms.return();
    },
    changes: {
      "dc2 key team/NAME/lock": { created: { LockIndex: 1, Flags: "3304740253564472344", Value: "mine" } },
    },
  },
  {
    writer: "Consul.semaphore",
    seed: keys,
    run: ({ consul, name }) => consul.semaphore(`${name}/slots`, 2, { name }),
    changes: {
      "dc2 session team/NAME": {
        created: {
          ID: "UUID",
          Name: "NAME",
          Node: "host-1",
          LockDelay: 15000000000,
          Behavior: "delete",
          TTL: "15s",
        },
      },
      "dc2 key team/NAME/slots/.lock": {
        created: { Flags: "16210313421097356768", Value: '{"Limit":2,"Holders":{"UUID":true}}' },
      },
      "dc2 key team/NAME/slots/UUID": {
        created: { LockIndex: 1, Flags: "16210313421097356768", Session: "UUID" },
      },
    },
  },
  {
    writer: "Consul.barrier",
    seed: keys,
    run: ({ consul, name }) => consul.barrier(`${name}/gate`, 1),
    changes: { "dc2 key team/NAME/gate": { created: { Value: "1" } } },
  },
  {
    writer: "SemaphoreSlot.release",
    seed: keys,
    prepare: async ({ consul, name }) => {
      const lock = await consul.lock(`${name}/lock`, { name });
      return () => lock.release();
    },
    changes: { "dc2 session team/NAME": "deleted", "dc2 key team/NAME/lock": { Session: null } },
  },
  {
    writer: "Consul.close",
    seed: keys,
    prepare: async ({ consul, name }) => {
      await consul.lock(`${name}/lock`, { name });
      return () => consul.close();
    },
    changes: { "dc2 session team/NAME": "deleted", "dc2 key team/NAME/lock": { Session: null } },
  },
];
