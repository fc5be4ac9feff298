/** The record of the newest verified backup. Proconsul only. */
import { durationText, str } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { queryMeta } from "./common.ts";

export const BackupReport = struct("BackupReport", { MaxAge: durationText });

export const BackupReportRequest = struct("BackupReportRequest", {
  Datacenter: str,
  MaxAge: durationText,
  Token: str,
});

/** Both fields are absent until a backup is reported. */
export const BackupStatus = struct("BackupStatus", {
  VerifiedAt: field(instantMs, { omitEmptyJson: true }),
  MaxAge: field(durationText, { omitEmptyJson: true }),
});

export const IndexedBackupStatus = struct("IndexedBackupStatus", { Backup: BackupStatus, ...queryMeta });
