/** `/v1/snapshot`: saves and restores snapshot archives. Source: Consul's HTTP API. */
import * as codes from "../../domain/errors/codes.ts";
import { raisedIndexMax } from "../../domain/index-raise.ts";
import type { RestoreReport } from "../../domain/joining/restore-report.ts";
import { snapshotApi } from "../../wire/api/cluster.ts";
import { withStatus } from "../errors/status.ts";
import { datacenterOf, tokenOf } from "../read-params.ts";
import { plainResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";
import {
  archiveBytesMax,
  transferStallMs,
  type SnapshotService,
  type SnapshotTarget,
} from "../../ports/snapshots.ts";
import { Upload } from "../../lib/bytes/upload.ts";
import { BodyTooLargeError } from "../../lib/errors.ts";

interface Target {
  readonly snapshots: SnapshotService;
  readonly target: SnapshotTarget;
}

function targetOf(request: RoutedRequest, context: HttpContext): Target {
  const { snapshots } = context;
  if (snapshots === undefined) throw new HttpError(500, "snapshots are taken by servers only");
  const datacenter = datacenterOf(request, context);
  const allowStale = request.query.has("stale");
  return { snapshots, target: { datacenter, allowStale, token: tokenOf(request) } };
}

async function restore(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const { snapshots, target } = targetOf(request, context);
  await snapshots.authorize(target);
  const options = { raisesIndex: request.query.has("raise-index"), raiseIndexBy: parseAmount(request) };
  if (Number(request.header("content-length")) > archiveBytesMax) {
    throw new BodyTooLargeError(archiveBytesMax);
  }

  const limits = { clock: context.clock, stallMs: transferStallMs, bytesMax: archiveBytesMax };
  const upload = new Upload(request.bodyParts(), limits);
  const headers: Record<string, string> = {};
  const onReport = ({ absent, warning }: RestoreReport): void => {
    if (absent !== "") headers["X-Proconsul-Absent-Machines"] = absent;
    if (warning !== "") headers["X-Proconsul-Restore-Warning"] = warning;
  };
  const raise = await snapshots
    .restore(upload, { ...target, ...options }, onReport)
    .catch(async (error: unknown) => {
      const cause = upload.failure ?? error;
      // A client that still awaits `100 Continue` sends nothing.
      if (upload.isStarted || request.header("expect") === undefined) await upload.drain();
      throw withStatus(cause, [codes.invalidIndexRaise]);
    });
  // Padding may follow the archive.
  await upload.drain();

  const response = plainResponse(200, "");
  if (raise !== undefined) {
    headers["X-Proconsul-Raised-From"] = String(raise.from);
    headers["X-Proconsul-Raised-To"] = String(raise.to);
  }
  return { ...response, headers: { ...response.headers, ...headers } };
}

function parseAmount({ query }: RoutedRequest): number | undefined {
  if (!query.has("raise-index-by")) return undefined;
  const text = query.get("raise-index-by");
  if (/^\d+$/u.test(text) && Number(text) <= raisedIndexMax) return Number(text);
  throw new HttpError(400, `${codes.invalidIndexRaise.text}: use an integer from 0 to ${raisedIndexMax}`);
}

async function save(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const { snapshots, target } = targetOf(request, context);
  const { archive, ...saved } = await snapshots.save({ ...target, signal: request.signal });
  return {
    status: 200,
    headers: {
      "Content-Type": "application/x-gzip",
      "X-Consul-Index": String(saved.index),
      "X-Consul-Knownleader": String(saved.knownLeader),
      "X-Consul-Lastcontact": String(Math.floor(saved.lastContactMs)),
    },
    body: archive,
    download: {
      sizeBytes: archive.sizeBytes,
      release: () => archive[Symbol.dispose](),
    },
  };
}

export const snapshotRoutes: readonly Route[] = routesOf(snapshotApi, {
  "/v1/snapshot": { GET: save, PUT: restore },
});
