import { unreachable } from "../../../lib/assert.ts";
import type { BackupStore, RemoteDestination } from "../../../ports/backup-store.ts";
import { AzureBlobStore } from "./azure-blob.ts";
import { GoogleStore } from "./google-storage.ts";
import { S3Store } from "./s3.ts";
import type { StorageHost } from "./transfer.ts";

/** Sends no request yet. Throws a `ProconsulError` for invalid settings. */
export function openRemoteStore(destination: RemoteDestination, host: StorageHost): BackupStore {
  switch (destination.kind) {
    case "aws_storage":
      return new S3Store(destination, host);
    case "azure_blob_storage":
      return new AzureBlobStore(destination, host);
    case "google_storage":
      return new GoogleStore(destination, host);
    default:
      return unreachable(destination);
  }
}
