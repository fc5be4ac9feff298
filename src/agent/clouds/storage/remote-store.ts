import { isAwsThrottling } from "../../../aws/replies.ts";
import { unreachable } from "../../../lib/assert.ts";
import type { RetryPolicy } from "../../../lib/http-retry.ts";
import type { BackupStore, RemoteDestination } from "../../../ports/backup-store.ts";
import { withCallRetries } from "../host.ts";
import { AzureBlobStore } from "./azure-blob.ts";
import { GoogleStore } from "./google-storage.ts";
import { S3Store } from "./s3.ts";
import { storageRetries, type StorageHost } from "./transfer.ts";

/** For requests that fetch credentials. A network error is final: it may mean that a metadata service is absent. */
const credentialRetries: RetryPolicy = {
  ...storageRetries,
  isTransient: (reply) => storageRetries.isTransient(reply) || isAwsThrottling(reply),
};

/** Sends no request yet. Throws a `ProconsulError` for invalid settings. */
export function openRemoteStore(destination: RemoteDestination, plain: StorageHost): BackupStore {
  const host = withCallRetries(plain, credentialRetries);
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
