/** `/v1/namespace` and `/v1/namespaces`. */
import * as codes from "../../domain/errors/codes.ts";
import { namespaceApi } from "../../wire/api/namespaces.ts";
import { Namespace, type NamespaceWriteRequest } from "../../wire/namespaces/structs.ts";
import { decodeStrictly, pathSuffix } from "../request-fields.ts";
import { parseJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { type Route, type RoutedRequest, HttpError } from "../types.ts";
import { takeNamespace } from "./tenancy.ts";

async function parse(request: RoutedRequest): Promise<Partial<NamespaceWriteRequest>> {
  const given = decodeStrictly(Namespace, takeNamespace(request, parseJson(await request.body())));
  const Name = pathSuffix(request) || given.Name;
  if (given.Name !== "" && given.Name.toLowerCase() !== Name.toLowerCase())
    throw new HttpError(
      codes.invalidNamespace.status,
      `${codes.invalidNamespace.text}: the names in the URL and in the body differ`,
    );
  return { Namespace: { ...given, Name } };
}

export const namespaceRoutes: readonly Route[] = routesOf(namespaceApi, {
  "/v1/namespace": { PUT: { parse } },
  "/v1/namespace/{name}": { PUT: { parse } },
});
