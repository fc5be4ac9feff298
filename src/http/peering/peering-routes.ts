/** `/v1/peering…`. Source: Consul's peering_endpoint.go. */
import { peeringApi } from "../../wire/api/peerings.ts";
import * as requests from "../../wire/peering/requests.ts";
import type { JsonValue } from "../../wire/schema/codec.ts";
import { fromJsonValue, type StructCodec } from "../../wire/schema/struct.ts";
import { assertKnownFields } from "../known-fields.ts";
import { tokenOf } from "../read-params.ts";
import { parseBody } from "../request-fields.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type Route, type RoutedRequest } from "../types.ts";

async function parseTokenRequest(request: RoutedRequest): Promise<requests.GenerateTokenRequest> {
  const given = await bodyOf(request, requests.GenerateTokenRequest);
  if (given.PeerName === "") {
    throw new HttpError(400, "PeerName is required in the payload when generating a new peering token.");
  }
  return given;
}

async function parseEstablishment(request: RoutedRequest): Promise<requests.EstablishRequest> {
  const given = await bodyOf(request, requests.EstablishRequest);
  for (const name of ["PeerName", "PeeringToken"] as const) {
    if (given[name] === "") {
      throw new HttpError(400, `${name} is required in the payload when establishing a peering.`);
    }
  }
  return given;
}

/** Throws `HttpError` 400. */
async function bodyOf<T>(request: RoutedRequest, struct: StructCodec<T>): Promise<T> {
  const decode = (json: JsonValue): T => {
    assertKnownFields(json, { names: struct.fieldNames.filter((name) => name !== "Token") });
    return fromJsonValue(struct, json);
  };
  return {
    ...(await parseBody(request, decode, { prefix: "Body decoding failed" })),
    Token: tokenOf(request),
  };
}

export const peeringRoutes: readonly Route[] = routesOf(peeringApi, {
  "/v1/peering/token": { POST: { parse: parseTokenRequest } },
  "/v1/peering/establish": { POST: { parse: parseEstablishment } },
});
