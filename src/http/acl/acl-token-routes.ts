/** `/v1/acl/token…`, ACL bootstrap, and authorization checks for the caller's token. Source: Consul's HTTP API. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import type { Agent } from "../../agent/agent.ts";
import { authorizeAll } from "../../acl/authorize-requests.ts";
import { withoutStandInLinks } from "../../acl/stand-in-policies.ts";
import { displayText } from "../../lib/bytes/byte-string.ts";
import { messageOf } from "../../lib/errors.ts";
import { AclBootstrapBody, aclTokenApi } from "../../wire/api/acl.ts";
import * as methods from "../../wire/rpc/acl-methods.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import type { JsonValue } from "../../wire/schema/codec.ts";
import { list } from "../../wire/schema/collections.ts";
import { AclBootstrapReply, AclToken } from "../../wire/structs/acl.ts";
import * as requests from "../../wire/structs/acl-requests.ts";
import { pathSuffix } from "../request-fields.ts";
import { decodeAclBody, parseAclBody } from "./acl-bodies.ts";
import { callServer, requiredPathName } from "../catalog/discovery.ts";
import { readHeaders } from "../read-headers.ts";
import { datacenterOf, readParams, tokenOf } from "../read-params.ts";
import { jsonResponse, parseJson, renderJson, valueResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import {
  decodePath,
  HttpError,
  type HttpContext,
  type HttpResponse,
  type Route,
  type RoutedRequest,
} from "../types.ts";
import { Addressed } from "../namespaces/tenancy.ts";

const requestsMax = 64;
const cloneEnd = "/clone";

async function bootstrap(received: RoutedRequest): Promise<HttpResponse> {
  const body = await received.body();
  const { request, value: given } =
    body.length === 0
      ? new Addressed(received, AclBootstrapBody.zero)
      : decodeAclBody({ request: received, body }, AclBootstrapBody, "Request decoding failed");
  const { context } = request;
  const args = requests.AclBootstrapRequest.make({ ...given, Datacenter: context.datacenter });
  try {
    const token = await context.rpc.call(methods.aclBootstrap, args, request.signal);
    return valueResponse(request, [AclBootstrapReply, { ID: token.SecretID, ...token }]);
  } catch (error) {
    const text = messageOf(error);
    throw hasCode(error, codes.bootstrapDone) ? new PermissionDeniedError(text) : error;
  }
}

function parseTokenFilter({ query }: RoutedRequest): Partial<typeof requests.AclTokenListRequest.zero> {
  return {
    IncludeLocal: true,
    IncludeGlobal: true,
    Policy: query.get("policy"),
    Role: query.get("role"),
    AuthMethod: query.get("authmethod"),
    AuthMethodNamespace: query.get("authmethod-ns"),
    ServiceName: query.get("servicename"),
  };
}

async function readSelf(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const TokenIDType = "secret";
  const args = requests.AclTokenGetRequest.make({
    ...params,
    TokenID: params.Token,
    TokenIDType,
    KnowsNamespaces: true,
  });
  const reply = await callServer(request, context, { method: methods.aclTokenRead, args });
  if (reply.Token === null) throw new HttpError(404, "Supplied token does not exist");
  return valueResponse(request, [AclToken, withoutStandInLinks(reply.Token)], readHeaders(reply));
}

async function read(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const Expanded = request.query.has("expanded");
  const args = requests.AclTokenGetRequest.make({
    ...readParams(request, context),
    TokenID: requiredPathName(request, "Missing token AccessorID"),
    TokenIDType: "accessor",
    Expanded,
  });
  const reply = await callServer(request, context, { method: methods.aclTokenRead, args });
  const { Token } = reply;
  if (Token === null) throw new HttpError(404, `Requested token ${codes.aclObjectMissing.text}`);
  return Expanded
    ? valueResponse(request, [requests.AclTokenExpanded, { ...reply, ...Token }], readHeaders(reply))
    : valueResponse(request, [AclToken, Token], readHeaders(reply));
}

const decodingFailed = "Token decoding failed";

type TokenChange = Partial<typeof requests.AclTokenSetRequest.zero>;

async function parseCreation(request: RoutedRequest): Promise<Addressed<TokenChange>> {
  return (await parseAclBody(request, AclToken, decodingFailed)).map((ACLToken) => ({
    ACLToken,
    Create: true,
  }));
}

async function parseUpdate(
  { access }: Pick<Agent, "access">,
  request: RoutedRequest,
): Promise<Addressed<TokenChange>> {
  const body = await request.body();
  const given = decodeAclBody({ request, body }, AclToken, decodingFailed);
  const AccessorID = pathSuffix(request);
  if (given.value.AccessorID !== "" && given.value.AccessorID !== AccessorID) {
    throw new HttpError(400, "Token Accessor ID in URL and payload do not match");
  }

  // The update ignores `?dc`, as in Consul. A secondary's copy of a global token may lag.
  const primary = given.value.Local ? undefined : access?.settings.primaryDatacenter;
  const RemoveName =
    given.value.Name === "" &&
    hasEmptyName(parseJson(body)) &&
    (await mayHaveName(given.request, AccessorID, primary));
  return given.map((token) => ({ ACLToken: { ...token, AccessorID }, Create: false, RemoveName }));
}

function hasEmptyName(json: JsonValue): boolean {
  return Object.entries(json ?? {}).some(([field, value]) => field.toLowerCase() === "name" && value === "");
}

/** Older servers refuse a removal, so a token without a name requests none. */
async function mayHaveName(request: RoutedRequest, TokenID: string, datacenter?: string): Promise<boolean> {
  const { context } = request;
  const args = requests.AclTokenGetRequest.make({
    Datacenter: datacenter ?? context.datacenter,
    Token: tokenOf(request),
    TokenID,
    TokenIDType: "accessor",
  });
  try {
    return (await context.rpc.call(methods.aclTokenRead, args)).Token?.Name !== "";
  } catch (error) {
    // The update reports these in its own words, or creates a token if the ID is empty.
    if (hasCode(error, codes.permissionDenied, codes.aclNotFound, codes.invalidUuid)) return false;
    throw error;
  }
}

async function parseClone(request: RoutedRequest): Promise<Addressed<TokenChange>> {
  const given = await parseAclBody(request, AclToken, decodingFailed);
  const AccessorID = displayText(decodePath(request.rest.slice(0, -cloneEnd.length)));
  return given.map((token) => ({ ACLToken: { ...token, AccessorID }, Create: true }));
}

async function authorize(
  { access }: Pick<Agent, "access">,
  request: RoutedRequest,
  context: HttpContext,
): Promise<HttpResponse> {
  const RequestList = list(requests.AclAuthorizationRequest);
  const Requests = (await parseAclBody(request, RequestList, "Failed to decode request body")).value ?? [];
  if (Requests.length > requestsMax) {
    throw new HttpError(400, `Refusing to process more than ${requestsMax} authorizations at once`);
  }

  const Datacenter = datacenterOf(request, context);
  const Token = tokenOf(request);
  let decisions: readonly requests.AclAuthorizationResponse[] = [];
  if (Requests.length > 0 && Datacenter !== context.datacenter) {
    // The token may be local to that datacenter.
    const args = requests.RemoteAclAuthorizationRequest.make({
      Requests,
      Datacenter,
      Token,
      AllowStale: true,
    });
    decisions = (await context.rpc.call(methods.aclAuthorize, args, request.signal)) ?? [];
  } else if (Requests.length > 0 && access !== undefined) {
    const caller = await access.authorizer(Token);
    const authorizer = caller.in(request.namespace || caller.tokenNamespace);
    try {
      decisions = authorizeAll(authorizer, Requests);
    } catch (error) {
      throw error instanceof RpcError ? new HttpError(400, error.message) : error;
    }
  }

  return jsonResponse(request, renderJson(list(requests.AclAuthorizationResponse), decisions));
}

export function createAclTokenRoutes(agent: Pick<Agent, "access">): readonly Route[] {
  const routes = routesOf(aclTokenApi, {
    "/v1/acl/bootstrap": { PUT: bootstrap },
    "/v1/acl/tokens": { GET: { parse: parseTokenFilter } },
    "/v1/acl/token": { PUT: { parse: parseCreation } },
    "/v1/acl/token/self": { GET: readSelf },
    "/v1/acl/token/{accessor}": { GET: read, PUT: { parse: (request) => parseUpdate(agent, request) } },
    "/v1/acl/token/{accessor}/clone": { PUT: { parse: parseClone } },
    "/v1/internal/acl/authorize": { POST: (request, context) => authorize(agent, request, context) },
  });
  // Consul allows the same methods regardless of the path's suffix.
  return routes.map((route) =>
    route.pattern === "/v1/acl/token/" ? { ...route, methods: ["GET", "PUT", "DELETE"] } : route,
  );
}
