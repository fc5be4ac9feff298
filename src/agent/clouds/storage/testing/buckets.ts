/** In-memory object stores that answer as the vendors' references describe. No request reaches the network. */
import { joinBytes } from "../../../../lib/bytes/join-bytes.ts";
import { fakeCloudHost, type CloudWorld, type FakeCloudHost } from "../../testing/kit.ts";
import type { StorageHost, Transfer, TransferReply } from "../transfer.ts";

const pageSize = 2;
const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

export function reply(
  status: number,
  body: string | Uint8Array = "",
  headers: TransferReply["headers"] = {},
): TransferReply {
  return { status, headers, body: typeof body === "string" ? new TextEncoder().encode(body) : body };
}

/** One bucket, named `bucket`. Lists have two names per page, and parts ten bytes. */
export class Bucket {
  readonly objects = new Map<string, Uint8Array>();
  readonly requests: Transfer[] = [];
  readonly host: StorageHost & FakeCloudHost;
  /** Answers in place of the store, unless it returns `undefined`. */
  intercept: (request: Transfer) => TransferReply | undefined = () => undefined;
  readonly #parts = new Map<string, Uint8Array>();
  #upload: Uint8Array = new Uint8Array(0);

  constructor(vendor: "s3" | "azure" | "google", world: CloudWorld = {}) {
    const transfer = async (request: Transfer): Promise<TransferReply> => {
      this.requests.push(request);
      const url = new URL(request.url);
      const serve = { s3: this.#s3, azure: this.#azure, google: this.#google }[vendor];
      return this.intercept(request) ?? serve.call(this, request, url);
    };
    this.host = { ...fakeCloudHost(world), partBytes: 10, transfer };
  }

  #s3({ method, headers, body }: Transfer, { pathname, searchParams: query }: URL): TransferReply {
    const name = decodeURIComponent(pathname.slice(1));
    if (query.has("list-type")) {
      const { names, next } = this.#page(query.get("prefix"), query.get("continuation-token"));
      const isEncoded = query.get("encoding-type") === "url";
      const keys = names.map((key) => (isEncoded ? encodeURIComponent(key).replaceAll("%20", "+") : key));
      const rest = `${isEncoded ? "<EncodingType>url</EncodingType>" : ""}<IsTruncated>${next !== ""}</IsTruncated><NextContinuationToken>${next}</NextContinuationToken>`;
      return reply(
        200,
        `<ListBucketResult>${keys.map((key) => `<Contents><Key>${key}</Key></Contents>`).join("")}${rest}</ListBucketResult>`,
      );
    }

    if (query.has("uploads")) {
      return reply(
        200,
        "<InitiateMultipartUploadResult><UploadId>u+1</UploadId></InitiateMultipartUploadResult>",
      );
    }
    if (query.has("partNumber")) {
      const etag = `"tag${query.get("partNumber")}"`;
      this.#parts.set(etag, body);
      return reply(200, "", { etag });
    }
    if (query.get("uploadId") === "u+1") {
      if (method !== "POST") return reply(204);
      this.#join(name, body, /<ETag>(.*?)</gu);
      return reply(200, "<CompleteMultipartUploadResult/>");
    }

    return (
      this.#object(name, { method, body, range: headers["range"] }) ??
      (method === "DELETE" ? reply(204) : reply(404))
    );
  }

  #azure({ method, headers, body }: Transfer, { pathname, searchParams: query }: URL): TransferReply {
    const name = decodeURIComponent(pathname.replace("/bucket/", ""));
    if (query.get("comp") === "list") {
      const { names, next } = this.#page(query.get("prefix"), query.get("marker"));
      const blobs = names.map((one) => `<Blob><Name>${one}</Name></Blob>`).join("");
      return reply(
        200,
        `\ufeff<?xml version="1.0" encoding="utf-8"?><EnumerationResults><Blobs>${blobs}</Blobs><NextMarker>${next}</NextMarker></EnumerationResults>`,
      );
    }
    if (query.get("comp") === "blocklist") return this.#join(name, body, /<Latest>(.*?)</gu);
    if (query.get("comp") === "block") {
      this.#parts.set(query.get("blockid") ?? "", body);
      return reply(201);
    }
    return (
      this.#object(name, { method, body, range: headers["x-ms-range"] }) ??
      reply(404, "", { "x-ms-error-code": "BlobNotFound" })
    );
  }

  #google(
    { method, headers, body }: Transfer,
    { origin, pathname, searchParams: query }: URL,
  ): TransferReply {
    const name = query.get("name") ?? decodeURIComponent(pathname.split("/o/")[1] ?? "");
    if (query.get("uploadType") === "resumable") {
      return reply(200, "", { location: `${origin}/session?name=${name}` });
    }

    if (pathname === "/session") {
      const [, first, total] = /^bytes (\d+)-\d+\/(\d+)$/u.exec(headers["content-range"] ?? "") ?? [];
      // Stores less than it was sent, as the service may.
      this.#upload = joinBytes([this.#upload.subarray(0, Number(first)), body.subarray(0, 7)]);
      if (this.#upload.length < Number(total)) {
        return reply(308, "", { range: `bytes=0-${this.#upload.length - 1}` });
      }
      this.objects.set(name, this.#upload);
      return reply(200);
    }

    if (name !== "") return this.#object(name, { method, body, range: headers["range"] }) ?? reply(404);
    const { names, next } = this.#page(query.get("prefix"), query.get("pageToken"));
    return reply(
      200,
      JSON.stringify({ items: names.map((one) => ({ name: one })), nextPageToken: next || undefined }),
    );
  }

  /** Returns `undefined` for an absent object. */
  #object(
    name: string,
    { method, body, range = "" }: Pick<Transfer, "method" | "body"> & { readonly range: string | undefined },
  ): TransferReply | undefined {
    if (method === "DELETE") return this.objects.delete(name) ? reply(204) : undefined;
    if (method !== "GET") {
      this.objects.set(name, body);
      return reply(200);
    }
    const full = this.objects.get(name);
    if (full === undefined) return undefined;
    if (full.length === 0) return reply(416);
    const [first = 0, last = 0] = range.replace("bytes=", "").split("-").map(Number);
    const part = full.subarray(first, last + 1);
    return reply(206, part, { "content-range": `bytes ${first}-${first + part.length - 1}/${full.length}` });
  }

  #join(name: string, list: Uint8Array, ids: RegExp): TransferReply {
    this.objects.set(
      name,
      joinBytes([...textOf(list).matchAll(ids)].flatMap(([, id = ""]) => this.#parts.get(id) ?? [])),
    );
    return reply(200);
  }

  #page(
    prefix: string | null,
    token: string | null,
  ): { readonly names: readonly string[]; readonly next: string } {
    const all = [...this.objects.keys()].filter((name) => name.startsWith(prefix ?? "")).sort();
    const from = token === null ? 0 : Number(/^a\+b\/=(\d+)$/u.exec(token)?.[1]);
    const to = from + pageSize;
    return { names: all.slice(from, to), next: to < all.length ? `a+b/=${to}` : "" };
  }
}
