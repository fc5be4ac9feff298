import { recordLeader } from "../../state/activity/record.ts";
import { LeaderAnnouncement } from "../../wire/structs/activity/records.ts";
import { commandType, type Command } from "../command.ts";

/** Log command 53. Servers that keep no activity log skip it. */
export const leaderCommand: Command<LeaderAnnouncement, void> = {
  type: commandType.leaderAnnouncement,
  codec: LeaderAnnouncement,
  isOptional: true,
  apply: recordLeader,
};
