/** `/v1/mirror` and `/v1/mirrors`. */
import * as codes from "../../domain/errors/codes.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { mirrorApi } from "../../wire/api/mirrors.ts";
import { MirrorDefinition, type MirrorWriteRequest } from "../../wire/mirrors/structs.ts";
import { refuseBlockedKey } from "../guards/blocked-endpoints.ts";
import { takeNamespace, Addressed } from "../namespaces/tenancy.ts";
import { decodeStrictly, pathSuffix } from "../request-fields.ts";
import { parseJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type Route, type RoutedRequest } from "../types.ts";
import { targetOf } from "./target.ts";

const bodyBytesMax = 512 * 1024;

async function parseWrite(received: RoutedRequest): Promise<Addressed<Partial<MirrorWriteRequest>>> {
  const { request, value } = takeNamespace(received, parseJson(await received.body(bodyBytesMax)));
  const given = decodeStrictly(MirrorDefinition, value);
  const Name = pathSuffix(request);
  const { status, text } = codes.invalidMirror;
  if (given.Name !== "" && given.Name !== Name) {
    throw new HttpError(status, `${text}: the names in the URL and in the body differ`);
  }
  refuseBlockedKey(request.context, targetOf(given), true);
  const [CAS, cas] = [request.query.has("cas"), request.query.get("cas")];
  if (CAS && !/^\d{1,15}$/u.test(cas)) throw new HttpError(400, `Invalid cas ${JSON.stringify(cas)}`);
  return new Addressed(request, { Mirror: { ...given, Name }, CAS, ModifyIndex: Number(cas) });
}

export const mirrorRoutes: readonly Route[] = routesOf(mirrorApi, {
  "/v1/mirrors/feeds": { GET: { parse: ({ query }) => ({ Prefix: utf8ByteString(query.get("folder")) }) } },
  "/v1/mirror/{name}": { PUT: { parse: parseWrite } },
});
