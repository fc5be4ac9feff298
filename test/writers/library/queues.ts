import { deadLetter, queue } from "../seeds.ts";
import type { LibraryRow } from "./row.ts";

export const queueRows: readonly LibraryRow[] = [
  {
    writer: "Queue.push",
    seed: queue,
    run: ({ consul, name }) => consul.queue(name).push(9, { delayMs: 7_200_000 }),
    changes: {
      "dc2 key team/NAME/SEQUENCE": {
        created: { Value: "9", "Item.State": "delayed", "Item.DueAt": "in 2h" },
      },
    },
  },
  {
    writer: "Queue.pushAll",
    seed: queue,
    run: ({ consul, name }) => consul.queue(name).pushAll([9], { delayMs: 7_200_000 }),
    changes: {
      "dc2 key team/NAME/SEQUENCE": {
        created: { Value: "9", "Item.State": "delayed", "Item.DueAt": "in 2h" },
      },
    },
  },
  {
    writer: "Queue.claim",
    seed: queue,
    run: ({ consul, name }) => consul.queue(name).claim({ name }),
    changes: {
      "dc2 key team/NAME/SEQUENCE": { LockIndex: 1, Session: "UUID" },
      "dc2 session team/NAME": {
        created: {
          ID: "UUID",
          Name: "NAME",
          Node: "host-1",
          LockDelay: 15000000000,
          Behavior: "release",
          TTL: "15s",
        },
      },
    },
  },
  {
    writer: "Queue.work",
    seed: queue,
    run: ({ consul, name }) =>
      new Promise((resolve) => {
        const worker = consul.queue(name).work(() => resolve(worker.stop()));
      }),
    changes: { "dc2 key team/NAME/SEQUENCE": "deleted" },
  },
  {
    writer: "QueueWorker.stop",
    seed: queue,
    prepare: async ({ consul, name }) => {
      const [started, finished] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
      const worker = consul.queue(name).work(
        () => {
          started.resolve();
          return finished.promise;
        },
        { name },
      );

      await started.promise;
      return () => {
        finished.resolve();
        return worker.stop();
      };
    },
    changes: { "dc2 session team/NAME": "deleted", "dc2 key team/NAME/SEQUENCE": "deleted" },
  },
  {
    writer: "QueueItem.ack",
    seed: queue,
    prepare: async ({ consul, name }) => {
      const item = await consul.queue(name).claim({ name });
      return () => item.ack();
    },
    changes: { "dc2 session team/NAME": "deleted", "dc2 key team/NAME/SEQUENCE": "deleted" },
  },
  {
    writer: "QueueItem.release",
    seed: queue,
    prepare: async ({ consul, name }) => {
      const item = await consul.queue(name).claim({ name });
      return () => item.release({ reason: "broken" });
    },
    changes: {
      "dc2 session team/NAME": "deleted",
      "dc2 key team/NAME/SEQUENCE": { Session: null, "Item.State": "dead", "Item.Reason": "broken" },
    },
  },
  {
    writer: "Queue.configure",
    seed: queue,
    run: ({ consul, name }) => consul.queue(name).configure({ maxAttempts: 5 }),
    changes: { "dc2 queue-settings team/NAME/": { MaxAttempts: 5 } },
  },
  {
    writer: "Queue.resetSettings",
    seed: queue,
    run: ({ consul, name }) => consul.queue(name).resetSettings(),
    changes: { "dc2 queue-settings team/NAME/": "deleted" },
  },
  {
    writer: "Queue.retry",
    seed: deadLetter,
    run: ({ consul, name }) => consul.queue(name).retry({ all: true }),
    changes: { "dc2 key team/NAME/SEQUENCE": { LockIndex: null, "Item.State": null } },
  },
  {
    writer: "Queue.discard",
    seed: deadLetter,
    run: ({ consul, name }) => consul.queue(name).discard({ all: true }),
    changes: { "dc2 key team/NAME/SEQUENCE": "deleted" },
  },
];
