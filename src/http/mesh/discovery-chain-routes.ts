/** `/v1/discovery-chain/…`. Source: Consul's HTTP API. */
import { DecodeError } from "../../lib/errors.ts";
import { discoveryChainApi } from "../../wire/api/discovery-chain.ts";
import { asObject } from "../../wire/schema/collections.ts";
import { fromLooseJson } from "../../wire/schema/loose-json.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { DiscoveryChainOverrides, type DiscoveryChainRequest } from "../../wire/structs/discovery-chain.ts";
import { requiredPathName } from "../catalog/discovery.ts";
import { readParams } from "../read-params.ts";
import { parseJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type Route, type RoutedRequest } from "../types.ts";

async function parse(request: RoutedRequest, context: HttpContext): Promise<Partial<DiscoveryChainRequest>> {
  return {
    ...readParams(request, context),
    Name: requiredPathName(request, "Missing chain name"),
    EvaluateInDatacenter: request.query.get("compile-dc"),
    ...(await parseOverrides(request)),
  };
}

const gatewayModes: readonly string[] = ["", "none", "local", "remote"];

async function parseOverrides(request: RoutedRequest): Promise<DiscoveryChainOverrides> {
  const body = await request.body();
  const given = decoded(() => asObject(parseJson(body), "", "map[string]interface {}"));
  const loose = fromLooseJson(DiscoveryChainOverrides, given, { way: "", unknown: [] });
  let overrides = DiscoveryChainOverrides.zero;
  for (const [name, value] of Object.entries(asObject(loose, "", ""))) {
    const wrong = `1 error(s) decoding:\n\n* error decoding '${name}': `;
    const member = decoded(() => fromJsonValue(DiscoveryChainOverrides, { [name]: value }), wrong);
    overrides = { ...overrides, [name]: member[name as keyof DiscoveryChainOverrides] };
  }
  if (gatewayModes.includes(overrides.OverrideMeshGateway.Mode)) return overrides;
  throw new HttpError(400, "Invalid OverrideMeshGateway.Mode parameter");
}

/** Throws `HttpError` 400, with `wrong` as a prefix of the decoder's message. */
function decoded<T>(decode: () => T, wrong = ""): T {
  try {
    return decode();
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new HttpError(400, `Request decoding failed: ${wrong}${error.message}`);
  }
}

export const discoveryChainRoutes: readonly Route[] = routesOf(discoveryChainApi, {
  "/v1/discovery-chain/{service}": { POST: { parse } },
});
