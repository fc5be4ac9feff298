import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { readLogId } from "../etcd/marker.ts";
import { readPasswordFile } from "../etcd/password-file.ts";
import { readKnownVoters } from "../raft-store/known-voters.ts";
import { openAgentFiles } from "./agent-files.ts";
import { checkDataFormat } from "./data-format.ts";
import { openSnapshotFile, readTextIfExists } from "./gossip-files.ts";
import { openPrivateFile } from "./private-file.ts";
import { openTempDirectory } from "./scratch-folder.ts";

// The system's error of a failed read, unlike that of a failed open, has no path.
test.each<[string, (dataDir: string, path: string) => unknown]>([
  ["data-format", checkDataFormat],
  ["known-voters", readKnownVoters],
  ["etcd-log-id", readLogId],
  ["acl-tokens.json", (dataDir) => openPrivateFile(dataDir, "acl-tokens.json").read()],
  ["local.snapshot", (_, path) => openSnapshotFile(path, () => undefined).read()],
  ["local.keyring", (_, path) => readTextIfExists(path)],
  ["password", (_, path) => readPasswordFile(path)],
  [
    "registrations-a.journal",
    (dataDir) => openAgentFiles({ dataDir, clock: new ManualClock(), log: silentLog }).replayJournal(),
  ],
])("a failed read of %s names the file", async (name, read) => {
  using folder = openTempDirectory("own-file-");
  const path = join(folder.path, name);
  mkdirSync(path);
  expect(await rejection(Promise.try(read, folder.path, path))).toThrow(`read ${path}: is a directory`);
});
