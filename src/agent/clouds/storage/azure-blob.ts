/**
 * Backups in Azure Blob Storage.
 *
 * Source: the Blob service REST API (Put Blob, Put Block, Put Block List, Get Blob, List Blobs, Delete Blob), and
 * "Authorize with Shared Key".
 */
import { createHmac } from "node:crypto";
import {
  BackupError,
  SnapshottedBackup,
  type AzureDestination,
  type BackupStore,
} from "../../../ports/backup-store.ts";
import { azureCloud, azureToken } from "../azure/azure-access.ts";
import { allPages } from "../host.ts";
import { below, parseXml, textBelow } from "../xml.ts";
import {
  cachedCredentials,
  contentMd5,
  download,
  endpointUrl,
  isCommitted,
  isSuccess,
  noBody,
  partsOf,
  queryOf,
  send,
  transferError,
  withVariables,
  xmlReply,
  type StorageHost,
  type StorageReply,
  type Transfer,
} from "./transfer.ts";

const apiVersion = "2020-10-02";
/** Audience of storage tokens in every Azure cloud. */
const storageResource = "https://storage.azure.com";

type BlobRequest = Pick<Transfer, "method" | "url"> & Partial<Transfer>;

export class AzureBlobStore implements BackupStore {
  readonly #settings: AzureDestination;
  readonly #host: StorageHost;
  readonly #containerUrl: string;
  readonly #token: () => Promise<string>;

  /** Throws a `ProconsulError` for an invalid key, environment or endpoint. */
  constructor(settings: AzureDestination, host: StorageHost) {
    if (!/^[A-Za-z\d+/]*={0,2}$/u.test(settings.account_key)) {
      throw new BackupError("account_key is not base64");
    }
    this.#settings = settings;
    this.#host = host;
    const cloud = azureCloud(withVariables(host, { AZURE_ENVIRONMENT: settings.environment }));
    const base = endpointUrl(settings.endpoint || `${settings.account_name}.blob.${cloud.storageSuffix}`);
    this.#containerUrl = `${base}/${encodeURIComponent(settings.container_name)}`;
    const principal: Readonly<Record<string, string>> = {
      tenant_id: settings.tenant_id,
      client_id: settings.service_principal_id,
      secret_access_key: settings.service_principal_secret,
    };
    const audience = { loginUrl: cloud.loginUrl, resource: storageResource };
    this.#token = cachedCredentials(host, () => azureToken((name) => principal[name] ?? "", audience, host));
  }

  async write(name: string, bytes: Uint8Array): Promise<void> {
    const reply = await this.#upload(this.#blobUrl(name), bytes);
    if (!(await isCommitted(reply, bytes, () => this.read(name)))) throw azureError(reply);
  }

  /** Returns the reply to the request that commits the blob. */
  async #upload(url: string, bytes: Uint8Array): Promise<StorageReply> {
    if (bytes.length <= this.#host.partBytes) {
      return this.#send({ method: "PUT", url, headers: { "x-ms-blob-type": "BlockBlob" }, body: bytes });
    }
    // Azure discards uncommitted blocks after a week.
    let blocks = "";
    for (const [at, body] of partsOf(this.#host, bytes).entries()) {
      // All block IDs of a blob must have the same length.
      const blockid = btoa(String(at).padStart(6, "0"));
      await this.#call({ method: "PUT", url: url + queryOf({ comp: "block", blockid }), body });
      blocks += `<Latest>${blockid}</Latest>`;
    }
    const body = new TextEncoder().encode(
      `<?xml version="1.0" encoding="utf-8"?><BlockList>${blocks}</BlockList>`,
    );
    return this.#send({ method: "PUT", url: url + queryOf({ comp: "blocklist" }), body });
  }

  read(name: string): Promise<Uint8Array> {
    const url = this.#blobUrl(name);
    return download(
      this.#host,
      (range) => this.#send({ method: "GET", url, headers: { "x-ms-range": range } }),
      azureError,
    );
  }

  list(prefix: string): Promise<readonly string[]> {
    return allPages(async (marker) => {
      const url =
        this.#containerUrl + queryOf({ restype: "container", comp: "list", prefix, delimiter: "/", marker });
      const root = xmlReply(await this.#call({ method: "GET", url }), "EnumerationResults");
      const found = below(root, "Blobs", "Blob", "Name").map(({ textContent }) => textContent ?? "");
      return { found, next: textBelow(root, "NextMarker") };
    });
  }

  async remove(name: string): Promise<void> {
    const reply = await this.#send({ method: "DELETE", url: this.#blobUrl(name) });
    const code = reply.headers["x-ms-error-code"];
    if (code === "SnapshotsPresent") throw new SnapshottedBackup(azureError(reply).message);
    if (!isSuccess(reply) && code !== "BlobNotFound") throw azureError(reply);
  }

  #blobUrl(name: string): string {
    return `${this.#containerUrl}/${encodeURIComponent(name)}`;
  }

  async #call(request: BlobRequest): Promise<StorageReply> {
    const reply = await this.#send(request);
    if (!isSuccess(reply)) throw azureError(reply);
    return reply;
  }

  #send({ method, url, headers: given, body = noBody }: BlobRequest): Promise<StorageReply> {
    const { account_name, account_key } = this.#settings;
    return send(this.#host, async () => {
      const headers = {
        ...given,
        "x-ms-date": new Date(this.#host.wallMs()).toUTCString(),
        "x-ms-version": apiVersion,
        ...(method === "PUT" && { "content-md5": contentMd5(body) }),
      };
      const request = { method, url, headers, body };
      const authorization =
        account_key === ""
          ? `Bearer ${await this.#token()}`
          : `SharedKey ${account_name}:${sign(account_key, stringToSign(account_name, request))}`;
      return { ...request, headers: { ...headers, authorization } };
    });
  }
}

function sign(key: string, text: string): string {
  return createHmac("sha256", Buffer.from(key, "base64")).update(text).digest("base64");
}

const signedHeaders = [
  "content-encoding",
  "content-language",
  "content-length",
  "content-md5",
  "content-type",
  "date",
  "if-modified-since",
  "if-match",
  "if-none-match",
  "if-unmodified-since",
  "range",
] as const;

/** Returns the text that Shared Key signs. The names of the headers must be lower case. */
export function stringToSign(account: string, { method, url, headers, body }: Transfer): string {
  const all: Transfer["headers"] = {
    ...headers,
    "content-length": body.length === 0 ? "" : String(body.length),
  };
  const lines = (pairs: Iterable<readonly [string, string]>): readonly string[] =>
    [...pairs].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([name, value]) => `${name}:${value}`);
  const { pathname, searchParams } = new URL(url);
  return [
    method,
    ...signedHeaders.map((name) => all[name] ?? ""),
    ...lines(Object.entries(headers).filter(([name]) => name.startsWith("x-ms-"))),
    `/${account}${pathname}`,
    ...lines(searchParams),
  ].join("\n");
}

function azureError(reply: StorageReply): Error {
  const root = parseXml(reply.body);
  const code = reply.headers["x-ms-error-code"] ?? (root === undefined ? "" : textBelow(root, "Code"));
  // The further lines hold the request's ID and time.
  const [message = ""] = (root === undefined ? "" : textBelow(root, "Message")).split("\n");
  return transferError(reply, [code, message].filter((part) => part !== "").join(": "));
}
