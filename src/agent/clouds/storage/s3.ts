/**
 * Backups in Amazon S3 and compatible stores.
 *
 * Source: the S3 API reference (PutObject, the multipart upload, GetObject, ListObjectsV2, DeleteObject).
 */
import { createHash } from "node:crypto";
import { SigningClock } from "../../../aws/clock-skew.ts";
import { awsProblem, xmlText } from "../../../aws/replies.ts";
import { signAwsRequest } from "../../../aws/signature.ts";
import { percentEncode } from "../../../lib/text/percent-encode.ts";
import type { BackupStore, S3Destination } from "../../../ports/backup-store.ts";
import type { HttpReply, RetryPolicy } from "../../../lib/http-retry.ts";
import { allPages, bestEffort } from "../host.ts";
import { below, escapeXml, textBelow } from "../xml.ts";
import { bucketUrl, loadS3Access, type S3Access } from "./s3-access.ts";
import {
  cachedCredentials,
  contentMd5,
  download,
  isCommitted,
  isStored,
  isSuccess,
  noBody,
  partsOf,
  queryOf,
  send,
  storageRetries,
  transferError,
  xmlReply,
  type StorageHost,
  type StorageReply,
  type Transfer,
} from "./transfer.ts";

/** CompleteMultipartUpload sends status 200 first, and may still fail. */
function isLateError({ status, body }: HttpReply): boolean {
  return status === 200 && body.includes("<Error>");
}

const s3Retries: RetryPolicy = {
  ...storageRetries,
  isTransient: (reply) =>
    storageRetries.isTransient(reply) ||
    (reply.status === 400 && ["RequestTimeout", "BadDigest"].includes(xmlText(reply.body, "Code"))),
};
const completionRetries: RetryPolicy = {
  ...s3Retries,
  isTransient: (reply) => s3Retries.isTransient(reply) || isLateError(reply),
};

export class S3Store implements BackupStore {
  readonly #settings: S3Destination;
  readonly #host: StorageHost;
  /** "" or a key prefix with a trailing slash. */
  readonly #folder: string;
  readonly #access: () => Promise<S3Access>;
  readonly #clock: SigningClock;

  /** Throws `BackupError` for an invalid endpoint. */
  constructor(settings: S3Destination, host: StorageHost) {
    this.#settings = settings;
    this.#host = host;
    // Validates the endpoint at startup. The profile, which is read later, may still change it.
    bucketUrl(settings, settings.s3_region, host);
    this.#folder = settings.s3_key_prefix === "" ? "" : `${settings.s3_key_prefix}/`;
    this.#access = cachedCredentials(host, () => loadS3Access(settings, host));
    this.#clock = new SigningClock(
      () => host.wallMs(),
      (offsetMs) =>
        host.log.warn(
          "This host's clock differs from that of S3, so requests are signed with the time of S3",
          {
            offset_seconds: Math.round(offsetMs / 1_000),
          },
        ),
    );
  }

  async write(name: string, bytes: Uint8Array): Promise<void> {
    const path = this.#objectPath(name);
    const headers = { "content-type": "application/octet-stream", ...encryptionHeaders(this.#settings) };
    if (bytes.length <= this.#host.partBytes) {
      const reply = await this.#send({ method: "PUT", path, headers, body: bytes });
      if (!(await isCommitted(reply, bytes, () => this.read(name)))) throw s3Error(reply);
      return;
    }
    const started = await this.#call({ method: "POST", path: `${path}?uploads=`, headers });
    const uploadId = textBelow(xmlReply(started, "InitiateMultipartUploadResult"), "UploadId");
    try {
      await this.#uploadParts(name, uploadId, bytes);
    } catch (error) {
      // The parts of an unfinished upload are invisible, but billed.
      await bestEffort(this.#call({ method: "DELETE", path: path + queryOf({ uploadId }) }));
      throw error;
    }
  }

  read(name: string): Promise<Uint8Array> {
    const path = this.#objectPath(name);
    return download(this.#host, (range) => this.#send({ method: "GET", path, headers: { range } }), s3Error);
  }

  list(prefix: string): Promise<readonly string[]> {
    const wanted = this.#folder + prefix;
    return allPages(async (page) => {
      // XML cannot carry every key, so the keys come URL-encoded. The delimiter leaves out the folders below.
      const form = { "list-type": "2", "encoding-type": "url", delimiter: "/" };
      const query = queryOf({ ...form, prefix: wanted, "continuation-token": page });
      const root = xmlReply(await this.#call({ method: "GET", path: `/${query}` }), "ListBucketResult");
      const isEncoded = textBelow(root, "EncodingType") === "url";
      const keys = below(root, "Contents", "Key")
        .map(({ textContent }) => textContent ?? "")
        .map((key) => (isEncoded ? (new URLSearchParams(`key=${key}`).get("key") ?? "") : key));
      return {
        found: keys.filter((key) => key.startsWith(wanted)).map((key) => key.slice(this.#folder.length)),
        next: textBelow(root, "IsTruncated") === "true" ? textBelow(root, "NextContinuationToken") : "",
      };
    });
  }

  async remove(name: string): Promise<void> {
    const reply = await this.#send({ method: "DELETE", path: this.#objectPath(name) });
    if (!isSuccess(reply) && xmlText(reply.body, "Code") !== "NoSuchKey") throw s3Error(reply);
  }

  async #uploadParts(name: string, uploadId: string, bytes: Uint8Array): Promise<void> {
    const path = this.#objectPath(name);
    let parts = "";
    for (const [at, body] of partsOf(this.#host, bytes).entries()) {
      const partNumber = String(at + 1);
      const { headers } = await this.#call({
        method: "PUT",
        path: path + queryOf({ partNumber, uploadId }),
        body,
      });
      parts += `<Part><PartNumber>${partNumber}</PartNumber><ETag>${escapeXml(headers["etag"] ?? "")}</ETag></Part>`;
    }

    const body = new TextEncoder().encode(`<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`);
    const headers = { "content-type": "application/xml" };
    const reply = await this.#send(
      { method: "POST", path: path + queryOf({ uploadId }), headers, body },
      completionRetries,
    );
    if (isSuccess(reply) && reply.body.includes("<CompleteMultipartUploadResult")) return;

    // MinIO answers a repeated completion with NoSuchUpload. A proxy may have repeated it, or cut off the result.
    if (await isStored(bytes, () => this.read(name))) return;
    const lacksResult = isSuccess(reply) && !isLateError(reply);
    throw lacksResult ? transferError(reply, "the reply has no result") : s3Error(reply);
  }

  #objectPath(name: string): string {
    return `/${(this.#folder + name).split("/").map(percentEncode).join("/")}`;
  }

  async #call(request: S3Request): Promise<StorageReply> {
    const reply = await this.#send(request);
    if (!isSuccess(reply)) throw s3Error(reply);
    return reply;
  }

  #send({ method, path, headers, body = noBody }: S3Request, policy = s3Retries): Promise<StorageReply> {
    const unsigned = {
      ...headers,
      "x-amz-content-sha256": createHash("sha256").update(body).digest("hex"),
      // Buckets with Object Lock require it.
      ...(method === "PUT" && { "content-md5": contentMd5(body) }),
    };
    const build = async (nowMs: () => number): Promise<Transfer> => {
      const { region, authority, credentials, bucketUrl: base } = await this.#access();
      const request = { method, url: base + path, headers: unsigned, body: "", service: "s3", region };
      const signed = await signAwsRequest(request, credentials, nowMs());
      return { method, url: signed.url, headers: signed.headers, body, authority };
    };
    return this.#clock.send((nowMs) => send(this.#host, () => build(nowMs), policy));
  }
}

/** `path` is relative to the bucket's URL. */
type S3Request = Pick<Transfer, "method"> &
  Partial<Pick<Transfer, "headers" | "body">> & { readonly path: string };

function s3Error(reply: StorageReply): Error {
  const region = reply.headers["x-amz-bucket-region"];
  const isOtherRegion = region !== undefined && (reply.status === 301 || reply.status === 400);
  const problem = xmlText(reply.body, "Code") === "" ? "" : awsProblem(reply.status, reply.body);
  return transferError(reply, isOtherRegion ? `the bucket is in the region ${region}. ${problem}` : problem);
}

function encryptionHeaders(settings: S3Destination): Readonly<Record<string, string>> {
  const name = "x-amz-server-side-encryption";
  if (!settings.s3_enable_kms) return settings.s3_server_side_encryption ? { [name]: "AES256" } : {};
  return {
    [name]: "aws:kms",
    ...(settings.s3_kms_key !== "" && { [`${name}-aws-kms-key-id`]: settings.s3_kms_key }),
  };
}
