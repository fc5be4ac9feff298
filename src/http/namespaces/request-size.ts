/**
 * Limits the requests of tokens outside the default namespace before they are parsed, since parsing cannot be sliced.
 * Only a request above a limit has its token resolved.
 */
import * as codes from "../../domain/errors/codes.ts";
import type { Agent } from "../../agent/agent.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { requestAuthorizer } from "../agent/agent-acl.ts";
import { HttpError, type HttpContext, type Route, type RoutedRequest } from "../types.ts";
import { probing, type Authorizer } from "../../acl/authorizer.ts";
import { resources } from "../../wire/acl/permission.ts";
import { aclTokenRead } from "../../wire/rpc/acl-methods.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import { AclTokenGetRequest } from "../../wire/structs/acl-requests.ts";
import { datacenterOf, givenTokenOf } from "../read-params.ts";
import { anonymousId } from "../../domain/well-known-names.ts";

type Servers = Pick<HttpContext, "rpc" | "datacenter">;

const urlLengthMax = 64 * 1024;
const valuesMax = 4096;
/** Fits the most operations that `limits.txn_max_ops` can allow. */
const txnValuesMax = 8 * valuesMax;
const rawBodyPatterns: readonly string[] = ["/v1/kv/", "/v1/kv-batch", "/v1/event/fire/", "/v1/snapshot"];

export function withTenantSizeLimits(agent: Agent, routes: readonly Route[]): readonly Route[] {
  if (agent.access === undefined) return routes;
  return routes.map((route): Route => {
    const countMax = route.pattern === "/v1/txn" ? txnValuesMax : valuesMax;
    const admitBody: Route["admitBody"] = (request, body, context) =>
      body.length > countMax && countJsonValues(body) > countMax
        ? refuseTenant(agent, request, `${countMax} JSON values`)
            .then(() => requireWriter(agent, request, context))
            .then(() => body)
        : body;
    return {
      ...route,
      ...(!rawBodyPatterns.includes(route.pattern) && { admitBody }),
      handle: (request, context) =>
        request.path.length + request.search.length > urlLengthMax
          ? refuseTenant(agent, request, `a URL of ${urlLengthMax} bytes`).then(() =>
              route.handle(request, context),
            )
          : route.handle(request, context),
    };
  });
}

async function refuseTenant(agent: Agent, request: RoutedRequest, limit: string): Promise<void> {
  try {
    if ((await requestAuthorizer(agent, request)).tokenNamespace === "") return;
  } catch (error) {
    // The route decides whether it needs a valid token.
    if (error instanceof ProconsulError) return;
    throw error;
  }
  throw new HttpError(
    codes.quotaExceeded.status,
    `${codes.quotaExceeded.text}: a token outside the default namespace may send ${limit}`,
  );
}

/** Keeps a tenant from avoiding the limit on bodies by sending no token, or an unknown one. */
async function requireWriter(agent: Agent, request: RoutedRequest, context: Servers): Promise<void> {
  let authorizer: Authorizer;
  try {
    authorizer = probing(await requestAuthorizer(agent, request));
  } catch (error) {
    if (error instanceof PermissionDeniedError && (await isRemoteToken(request, context))) return;
    throw error;
  }
  const mayWrite = resources.some((resource) => authorizer.mayAnywhere(`${resource}:write`));
  // `acl:read` allows batches of explanations.
  if (mayWrite || authorizer.mayAnywhere("acl:read") || (await isRemoteToken(request, context))) return;
  throw new PermissionDeniedError("a body with so many JSON values needs a token with a write permission");
}

/** Asks the datacenter that the request addresses, since a token or its policies may be valid only there. */
async function isRemoteToken(request: RoutedRequest, context: Servers): Promise<boolean> {
  const [Datacenter, secret] = [datacenterOf(request, context), givenTokenOf(request)];
  if (Datacenter === context.datacenter || secret === "") return false;
  const { Token } = await context.rpc.call(
    aclTokenRead,
    AclTokenGetRequest.make({
      Datacenter,
      Token: secret,
      TokenID: secret,
      TokenIDType: "secret",
      KnowsNamespaces: true,
    }),
  );
  return Token !== null && Token.AccessorID !== anonymousId && namespaceOf(Token) === "";
}

const ascii = { quote: 0x22, comma: 0x2c, bracket: 0x5b, backslash: 0x5c, brace: 0x7b } as const;

/** Counts the commas and opening brackets outside of strings, since one of them precedes each value. */
function countJsonValues(body: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < body.length; at += 1) {
    const byte = body[at];
    if (byte === ascii.backslash) at += 1;
    else if (byte === ascii.quote) at = closingQuoteAt(body, at);
    else if (byte === ascii.comma || byte === ascii.bracket || byte === ascii.brace) count += 1;
  }
  return count;
}

/** Finds the next quote that follows an even number of backslashes, or else the end of the body. */
function closingQuoteAt(body: Uint8Array, opening: number): number {
  for (let at = body.indexOf(ascii.quote, opening + 1); at >= 0; at = body.indexOf(ascii.quote, at + 1)) {
    let escapes = 0;
    while (body[at - escapes - 1] === ascii.backslash) escapes += 1;
    if (escapes % 2 === 0) return at;
  }
  return body.length;
}
