/** `/v1/operator/keyring`: manages the gossip encryption keys of all pools. Source: Consul's HTTP API. */
import { parseGoBool } from "../../lib/go/bool.ts";
import { keyringApi } from "../../wire/api/cluster.ts";
import { internalKeyringOperation } from "../../wire/rpc/gossip-methods.ts";
import { list, ptr } from "../../wire/schema/collections.ts";
import { KeyringBody, KeyringOperationRequest, KeyringResponse } from "../../wire/structs/gossip.ts";
import { tokenOf } from "../read-params.ts";
import { decodeStrictly } from "../request-fields.ts";
import { jsonResponse, parseJson, plainResponse, renderJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

const bodyBytesMax = 64 * 1024;
const relayFactorMax = 5;

type KeyringOperation = "list" | "install" | "use" | "remove";

async function keyring(
  request: RoutedRequest,
  context: HttpContext,
  operation: KeyringOperation,
): Promise<HttpResponse> {
  const body =
    operation === "list"
      ? KeyringBody.zero
      : decodeStrictly(KeyringBody, parseJson(await request.body(bodyBytesMax)));
  const args = KeyringOperationRequest.make({
    Operation: operation,
    Key: body.Key,
    RelayFactor: relayFactorOf(request) ?? body.RelayFactor,
    LocalOnly: localOnlyOf(request, operation) ?? body.LocalOnly,
    Token: tokenOf(request) || body.Token,
  });
  const { Responses } = await context.rpc.call(internalKeyringOperation, args, request.signal);
  const problems = (Responses ?? []).flatMap((one) => (one === null ? [] : problemsOf(one)));
  if (problems.length > 0) throw new HttpError(500, renderProblems(problems));
  if (operation !== "list") return plainResponse(200, "");
  return jsonResponse(request, renderJson(list(ptr(KeyringResponse)), Responses));
}

function relayFactorOf({ query }: RoutedRequest): number | undefined {
  const text = query.get("relay-factor");
  if (text === "") return undefined;
  if (!/^[+-]?\d+$/.test(text)) {
    const reason = `strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`;
    throw new HttpError(400, `Error parsing relay factor: ${reason}`);
  }
  const factor = Number(text);
  if (factor < 0 || factor > relayFactorMax) {
    throw new HttpError(400, `Invalid relay-factor: Relay factor must be in range: [0, ${relayFactorMax}]`);
  }
  return factor;
}

function localOnlyOf({ query }: RoutedRequest, operation: KeyringOperation): boolean | undefined {
  const text = query.get("local-only");
  if (text === "") return undefined;
  const isTrue = parseGoBool(text);
  if (isTrue === undefined) {
    const reason = `strconv.ParseBool: parsing ${JSON.stringify(text)}: invalid syntax`;
    throw new HttpError(400, `Error parsing local-only: ${reason}`);
  }
  if (isTrue && operation !== "list") {
    throw new HttpError(400, "Invalid use of local-only: local-only can only be set for list requests");
  }
  return isTrue;
}

/** Returns one pool's error, followed by its per-node messages. */
function problemsOf({ Error: problem, WAN: wan, Datacenter, Segment, Messages }: KeyringResponse): string[] {
  if (problem === "") return [];
  const pool = wan ? "WAN" : `${Datacenter} (LAN)`;
  const segment = Segment === "" ? "" : ` [segment: ${Segment}]`;
  return [
    `${pool}${segment} error: ${problem}`,
    ...Object.entries(Messages ?? {}).map(([node, message]) => `${node}: ${message}`),
  ];
}

/** Formats errors as go-multierror does, which Consul clients expect. */
function renderProblems(problems: readonly string[]): string {
  const count = problems.length === 1 ? "1 error" : `${problems.length} errors`;
  return `${count} occurred:\n${problems.map((one) => `\t* ${one}\n`).join("")}\n`;
}

export const keyringRoutes: readonly Route[] = routesOf(keyringApi, {
  "/v1/operator/keyring": {
    GET: (request, context) => keyring(request, context, "list"),
    POST: (request, context) => keyring(request, context, "install"),
    PUT: (request, context) => keyring(request, context, "use"),
    DELETE: (request, context) => keyring(request, context, "remove"),
  },
});
