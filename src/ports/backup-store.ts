/** Interface to the places that hold backups: a directory, or a bucket of an object store. */
import { ProconsulError } from "../lib/errors.ts";

/** The settings have the names of the configuration keys. "" means unset. */
export interface LocalDestination {
  readonly kind: "local_storage";
  readonly path: string;
}

export interface S3Destination {
  readonly kind: "aws_storage";
  readonly access_key_id: string;
  readonly secret_access_key: string;
  readonly session_token: string;
  readonly sts_endpoint: string;
  readonly role_arn: string;
  readonly role_session_name: string;
  readonly web_identity_token_file: string;
  readonly s3_region: string;
  readonly s3_bucket: string;
  readonly s3_endpoint: string;
  readonly s3_key_prefix: string;
  readonly s3_server_side_encryption: boolean;
  readonly s3_static_snapshot_name: string;
  readonly s3_force_path_style: boolean;
  readonly s3_enable_kms: boolean;
  readonly s3_kms_key: string;
}

export interface AzureDestination {
  readonly kind: "azure_blob_storage";
  readonly account_name: string;
  readonly account_key: string;
  readonly container_name: string;
  readonly environment: string;
  readonly service_principal_id: string;
  readonly service_principal_secret: string;
  readonly tenant_id: string;
  readonly endpoint: string;
}

export interface GoogleDestination {
  readonly kind: "google_storage";
  readonly bucket: string;
  readonly endpoint: string;
}

export type RemoteDestination = S3Destination | AzureDestination | GoogleDestination;
export type Destination = LocalDestination | RemoteDestination;

/** `id` is a Unix time in nanoseconds. */
export function backupName(id: string): string {
  return `consul-${id}.snap`;
}

/** Requires exactly 19 digits, so that a file such as `consul-20260101.snap` is not taken for one of ours. */
export function isBackupName(name: string): boolean {
  return /^consul-\d{19}\.snap$/u.test(name);
}

/** Names are relative to the destination, and have no directory. Methods reject with a `ProconsulError`. */
export interface BackupStore {
  /** Stores an object durably. It appears whole or not at all. */
  write(name: string, bytes: Uint8Array): Promise<void>;
  read(name: string): Promise<Uint8Array>;
  /** Lists the names that start with `prefix`, in any order. */
  list(prefix: string): Promise<readonly string[]>;
  /** Succeeds for an absent object too. */
  remove(name: string): Promise<void>;
}

/** A destination refused a request, or a backup failed its verification. The message never holds a secret. */
export class BackupError extends ProconsulError {
  readonly code = "backup";
}

/** A listed backup cannot be read, since it was deleted meanwhile or has moved to an archive tier. */
export class UnavailableBackup extends BackupError {
  readonly reason: "absent" | "archived";

  constructor(reason: "absent" | "archived", message: string) {
    super(message);
    this.reason = reason;
  }
}

/** A backup was not deleted, since that would also delete the blob snapshots that somebody took of it. */
export class SnapshottedBackup extends BackupError {}
