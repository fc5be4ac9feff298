import { foldNamespace } from "../../domain/namespaces.ts";
import { recordDefaults } from "../../state/activity/acl-record.ts";
import { recordLeader } from "../../state/activity/record.ts";
import { getNamespace } from "../../state/namespaces/table.ts";
import { LeaderAnnouncement } from "../../wire/structs/activity/records.ts";
import { commandType, type Command } from "../command.ts";
import { namespaceCommand } from "../namespaces/namespace-command.ts";

/** Log command 53. Servers that keep no activity log skip it. */
export const leaderCommand: Command<LeaderAnnouncement, void> = {
  type: commandType.leaderAnnouncement,
  codec: LeaderAnnouncement,
  isOptional: true,
  apply: recordLeader,
};

/** Log command 57, which also records a change of the namespace's defaults. Only an `upsert` has a stamp. */
export const recordedNamespaceCommand: typeof namespaceCommand = {
  ...namespaceCommand,
  apply: (store, index, body) => {
    const {
      Namespace: { Name },
      Stamp,
    } = body;
    if (!Stamp) return namespaceCommand.apply(store, index, body);

    const before = getNamespace(store, Name);
    const result = namespaceCommand.apply(store, index, body);
    const own = store.in(foldNamespace(Name));
    const change = { index, before, after: getNamespace(store, Name) };
    own.withStamp({ stamp: Stamp }, () => recordDefaults(own, change));
    return result;
  },
};
