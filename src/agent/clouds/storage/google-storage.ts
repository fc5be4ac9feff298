/**
 * Backups in Google Cloud Storage.
 *
 * Source: the JSON API (objects: insert, get, list, delete), and "Perform resumable uploads".
 */
import type { BackupStore, GoogleDestination } from "../../../ports/backup-store.ts";
import { listAt, textAt, tryParseJson } from "../../../lib/text/json-path.ts";
import { googleToken } from "../google/google-access.ts";
import { allPages } from "../host.ts";
import {
  cachedCredentials,
  download,
  endpointUrl,
  isCommitted,
  isSuccess,
  noBody,
  queryOf,
  send,
  storageRetries,
  transferError,
  type StorageHost,
  type StorageReply,
  type Transfer,
} from "./transfer.ts";

const storageScope = "https://www.googleapis.com/auth/devstorage.read_write";
const resumeIncomplete = 308;

type GoogleRequest = Pick<Transfer, "method" | "url"> & Partial<Transfer>;

export class GoogleStore implements BackupStore {
  readonly #host: StorageHost;
  readonly #objectsUrl: string;
  readonly #uploadUrl: string;
  /** Absent for an emulator. */
  readonly #token: (() => Promise<string>) | undefined;

  /** Throws `BackupError` for an invalid endpoint. */
  constructor({ bucket, endpoint }: GoogleDestination, host: StorageHost) {
    this.#host = host;
    // As in Google's libraries, the variable means plain HTTP by default, and no credentials.
    const emulator = endpoint === "" ? host.environment("STORAGE_EMULATOR_HOST") : "";
    const emulatorUrl = emulator === "" || emulator.includes("://") ? emulator : `http://${emulator}`;
    const base = endpointUrl(endpoint || emulatorUrl || "storage.googleapis.com");
    const objects = `storage/v1/b/${encodeURIComponent(bucket)}/o`;
    this.#objectsUrl = `${base}/${objects}`;
    this.#uploadUrl = `${base}/upload/${objects}`;
    this.#token =
      emulator === "" ? cachedCredentials(host, () => googleToken("", host, storageScope)) : undefined;
  }

  async write(name: string, bytes: Uint8Array): Promise<void> {
    const reply = await this.#upload(name, bytes);
    if (!(await isCommitted(reply, bytes, () => this.read(name)))) throw googleError(reply);
  }

  /** Returns the reply that ends the upload. */
  async #upload(name: string, bytes: Uint8Array): Promise<StorageReply> {
    const type = "application/octet-stream";
    if (bytes.length <= this.#host.partBytes) {
      const url = this.#uploadUrl + queryOf({ uploadType: "media", name });
      return this.#send({ method: "POST", url, headers: { "content-type": type }, body: bytes });
    }
    const started = await this.#call({
      method: "POST",
      url: this.#uploadUrl + queryOf({ uploadType: "resumable", name }),
      headers: {
        "content-type": "application/json",
        "x-upload-content-type": type,
        "x-upload-content-length": String(bytes.length),
      },
      body: new TextEncoder().encode(JSON.stringify({ name })),
    });
    const session = started.headers["location"] ?? "";
    if (!URL.canParse(session)) throw transferError(started, "the reply names no upload session");
    return this.#uploadChunks(session, bytes);
  }

  read(name: string): Promise<Uint8Array> {
    const url = `${this.#objectUrl(name)}?alt=media`;
    return download(
      this.#host,
      (range) => this.#send({ method: "GET", url, headers: { range } }),
      googleError,
    );
  }

  list(prefix: string): Promise<readonly string[]> {
    return allPages(async (pageToken) => {
      const reply = await this.#call({
        method: "GET",
        url: this.#objectsUrl + queryOf({ prefix, delimiter: "/", pageToken }),
      });
      const page = tryParseJson(reply.body);
      if (page === undefined) throw transferError(reply, "the reply is not JSON");
      return {
        found: listAt(page, "items").map((item) => textAt(item, "name")),
        next: textAt(page, "nextPageToken"),
      };
    });
  }

  async remove(name: string): Promise<void> {
    const reply = await this.#send({ method: "DELETE", url: this.#objectUrl(name) });
    if (!isSuccess(reply) && reply.status !== 404) throw googleError(reply);
  }

  /**
   * Continues from the offset that each reply confirms, which may be less than was sent. A retried chunk is safe:
   * Google ignores bytes that it has. The session's URL is its credential, so no token goes with it.
   */
  async #uploadChunks(url: string, bytes: Uint8Array): Promise<StorageReply> {
    for (let at = 0, stalls = 0; ;) {
      const body = bytes.subarray(at, at + this.#host.partBytes);
      const range = body.length === 0 ? "*" : `${at}-${at + body.length - 1}`;
      const headers = { "content-range": `bytes ${range}/${bytes.length}` };
      const reply = await send(this.#host, async () => ({ method: "PUT", url, headers, body }));
      if (reply.status !== resumeIncomplete) return reply;
      // No `Range` means that nothing is stored yet.
      const stored = Number(/^bytes=0-(\d+)$/u.exec(reply.headers["range"] ?? "")?.[1] ?? -1) + 1;
      if (stored <= at) stalls += 1;
      if (stalls > storageRetries.retriesMax) throw transferError(reply, "the upload makes no progress");
      at = stored;
    }
  }

  #objectUrl(name: string): string {
    return `${this.#objectsUrl}/${encodeURIComponent(name)}`;
  }

  async #call(request: GoogleRequest): Promise<StorageReply> {
    const reply = await this.#send(request);
    if (!isSuccess(reply)) throw googleError(reply);
    return reply;
  }

  #send({ method, url, headers, body = noBody }: GoogleRequest): Promise<StorageReply> {
    return send(this.#host, async () => {
      const token = await this.#token?.();
      return {
        method,
        url,
        body,
        headers: { ...headers, ...(token !== undefined && { authorization: `Bearer ${token}` }) },
      };
    });
  }
}

/** Downloads and uploads report errors in plain text, the other requests in JSON. */
function googleError(reply: StorageReply): Error {
  const json = tryParseJson(reply.body);
  return transferError(reply, json === undefined ? reply.body : textAt(json, "error", "message"));
}
