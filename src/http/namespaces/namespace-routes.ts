/** `/v1/namespace` and `/v1/namespaces`. */
import * as codes from "../../domain/errors/codes.ts";
import { namespaceApi } from "../../wire/api/namespaces.ts";
import { Namespace, type NamespaceWriteRequest } from "../../wire/namespaces/structs.ts";
import { decodeStrictly, pathSuffix } from "../request-fields.ts";
import { parseJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { type Route, type RoutedRequest, HttpError } from "../types.ts";
import { Addressed, takeNamespace } from "./tenancy.ts";

async function parse(received: RoutedRequest): Promise<Addressed<Partial<NamespaceWriteRequest>>> {
  const { request, value } = takeNamespace(received, parseJson(await received.body()));
  const given = decodeStrictly(Namespace, value);
  const Name = pathSuffix(request) || given.Name;
  if (given.Name !== "" && given.Name.toLowerCase() !== Name.toLowerCase()) {
    throw new HttpError(
      codes.invalidNamespace.status,
      `${codes.invalidNamespace.text}: the names in the URL and in the body differ`,
    );
  }
  return new Addressed(request, { Namespace: { ...given, Name } });
}

export const namespaceRoutes: readonly Route[] = routesOf(namespaceApi, {
  "/v1/namespace": { PUT: { parse } },
  "/v1/namespace/{name}": { PUT: { parse } },
});
