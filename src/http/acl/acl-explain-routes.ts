/**
 * `/v1/acl/explain`: reports whether a token has a permission, which rule of which policy decides, and which rules are
 * missing. A Proconsul extension.
 *
 * It reads the expanded token, like `GET /v1/acl/token/ID?expanded`, so it also works with Consul servers.
 */
import * as codes from "../../domain/errors/codes.ts";
import { normalizeSecret, type Access } from "../../acl/access.ts";
import { isStranger } from "../../acl/authorizer.ts";
import { needs, ruleAuthorizerSliced, type RuleAuthorizerInput } from "../../acl/rules/authorizer.ts";
import { isPlain } from "../../acl/rules/blocks.ts";
import { explainIn } from "../../acl/rules/explain.ts";
import type { PolicyRules } from "../../acl/rules/rule-set.ts";
import { expandedLookup, policiesOf } from "../../acl/token-authorizer.ts";
import type { Agent } from "../../agent/agent.ts";
import { foldNamespace, namespaceOf } from "../../domain/namespaces.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { suggestWord } from "../../lib/text/near-word.ts";
import type { Permission } from "../../wire/acl/permission.ts";
import { AclExplainRequest, aclExplainApi } from "../../wire/api/acl-explain.ts";
import { aclTokenRead } from "../../wire/rpc/acl-methods.ts";
import type { Infer } from "../../wire/schema/codec.ts";
import { list } from "../../wire/schema/collections.ts";
import { AclExplanation, type AclVerdict } from "../../wire/structs/acl-explanation.ts";
import type { AclTokenGetRequest, AclTokenResponse } from "../../wire/structs/acl-requests.ts";
import { requiredPermissions, type AclAlternatives } from "./required-permissions.ts";
import { readParams } from "../read-params.ts";
import { jsonResponse, parseJson, renderJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";
import { allSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";

const bodyBytesMax = 64 * 1024;
/** Same limit as Consul's `/v1/internal/acl/authorize`. */
const requestsMax = 64;
const requestsJson = list(AclExplainRequest);
const explanationsJson = list(AclExplanation);

type ExplainRequest = Infer<typeof AclExplainRequest>;
type TokenRead = Infer<typeof AclTokenGetRequest>;
/** The parts of the agent that these routes use. */
type RouteAgent = Pick<Agent, "settings" | "state" | "access">;

export function createAclExplainRoutes(agent: RouteAgent): readonly Route[] {
  return routesOf(aclExplainApi, {
    "/v1/acl/explain": {
      GET: async (request, context) => {
        const { query } = request;
        const requested = AclExplainRequest.make({
          Right: query.get("right"),
          Name: query.get("name"),
          Prefix: query.has("prefix"),
          Method: query.get("method"),
          Path: query.get("path"),
          TargetNamespace: query.get("target-ns"),
        });
        const read = tokenRead(request, context);
        const access = accessOf(agent);

        const reply = await context.rpc.call(aclTokenRead, read);
        const ruleInput = await context.slicer.run(authorizerInput(access, read, reply));

        return jsonResponse(
          request,
          renderJson(
            AclExplanation,
            await context.slicer.run(
              explainOne(agent, { ruleInput, namespace: request.namespace }, requested),
            ),
          ),
        );
      },
      POST: (request, context) => explainMany(agent, request, context),
    },
  });
}

async function explainMany(
  agent: RouteAgent,
  request: RoutedRequest,
  context: HttpContext,
): Promise<HttpResponse> {
  const read = tokenRead(request, context);
  const access = accessOf(agent);
  const requested = parseRequests(await request.body(bodyBytesMax));
  if (requested.length > requestsMax) throw new HttpError(400, `More than ${requestsMax} questions`);
  const reply = await context.rpc.call(aclTokenRead, read);
  const ruleInput = await context.slicer.run(authorizerInput(access, read, reply));
  const explanations = await context.slicer.run(
    allSliced(requested.map((one) => explainOne(agent, { ruleInput, namespace: request.namespace }, one))),
  );
  return jsonResponse(request, renderJson(explanationsJson, explanations));
}

function accessOf({ access }: RouteAgent): Access {
  if (access === undefined) throw new HttpError(codes.aclDisabled.status, codes.aclDisabled.text);
  return access;
}

function parseRequests(body: Uint8Array): readonly ExplainRequest[] {
  return requestsJson.fromJson(parseJson(body), "") ?? [];
}

/** Returns the permission checks that a request to explain needs. Throws `HttpError` 400. */
function* alternativesOf(
  agent: RouteAgent,
  { Right: permission, Name, Prefix, Method, Path }: ExplainRequest,
  { ruleInput, target }: { readonly ruleInput: RuleAuthorizerInput; readonly target: string },
): SlicedWork<AclAlternatives> {
  if (permission !== "") {
    if (!isPermission(permission)) throw new HttpError(400, unknownPermission(permission));
    const { resource } = needs[permission];
    if (resource !== "intention" && isPlain(resource)) return [[{ permission, name: "", names: "one" }]];
    const name = resource === "key" ? utf8ByteString(Name) : Name;
    return [[{ permission, name, names: Prefix || Name === "" ? "all" : "one" }]];
  }

  if (Method === "" || Path === "") {
    throw new HttpError(
      400,
      "Specify what to explain: ?right=key:write&name=app/x, or ?method=PUT&path=/v1/kv/app/x",
    );
  }

  // As in the registrar, a stranger finds nothing in a namespace, and every namespace finds the node's checks.
  const { state } = agent;
  const visible = isStranger(yield* ruleAuthorizerSliced(ruleInput, target), target) ? undefined : state;
  const ways = requiredPermissions({
    method: Method.toUpperCase(),
    path: Path,
    name: Name,
    nodeName: agent.settings.nodeName,
    keyListPolicy: agent.access?.settings.keyListPolicy ?? false,
    serviceName: (id) => visible?.service(qualifiedId(target, id))?.Service,
    checkService: (id) =>
      visible?.check(qualifiedId(target, id))?.ServiceName ??
      (state.check(id)?.ServiceID === "" ? "" : undefined),
  });
  if (ways === undefined) throw new HttpError(400, `No such request: ${Method} ${Path}`);
  return ways;
}

function isPermission(text: string): text is Permission {
  return Object.hasOwn(needs, text);
}

function unknownPermission(permission: string): string {
  const near = suggestWord(permission, Object.keys(needs));
  const hint = near === undefined ? `one of ${Object.keys(needs).join(", ")}` : `did you mean ${near}?`;
  return `Unknown right ${quoteGo(permission)}: ${hint}`;
}

/** Builds the request for the expanded token, including its policies. */
function tokenRead(request: RoutedRequest, context: HttpContext): TokenRead {
  const accessor = request.query.get("accessor");
  const params = readParams(request, context);
  return {
    ...params,
    TokenID: accessor === "" ? normalizeSecret(params.Token) : accessor,
    TokenIDType: accessor === "" ? "secret" : "accessor",
    Expanded: true,
    KnowsNamespaces: true,
  };
}

function* authorizerInput(
  { settings }: Access,
  { Datacenter }: Pick<TokenRead, "Datacenter">,
  reply: AclTokenResponse,
): SlicedWork<RuleAuthorizerInput> {
  if (reply.Token === null) throw new HttpError(404, "Supplied token does not exist");
  return {
    accessor: reply.Token.AccessorID,
    tokenNamespace: namespaceOf(reply.Token),
    policies: (yield* policiesOf(reply.Token, expandedLookup(reply), Datacenter)).map(withShownName),
    defaultPolicy: reply.AgentACLDefaultPolicy === "allow" ? "allow" : "deny",
    keyListPolicy: settings.keyListPolicy,
  };
}

/** The synthetic policy of an identity or a template cannot be edited, so it has no ID. */
function withShownName(policy: PolicyRules): PolicyRules {
  if (policy.description === undefined) return policy;
  return {
    ...policy,
    id: "",
    name: policy.description.replace(/^synthetic policy (?:for|generated from) /u, ""),
  };
}

/** Explains the first alternative that is allowed, or else the first one. */
function* explainOne(
  agent: RouteAgent,
  {
    ruleInput,
    namespace,
  }: { readonly ruleInput: RuleAuthorizerInput; readonly namespace: string | undefined },
  requested: ExplainRequest,
): SlicedWork<AclExplanation> {
  const inPath = /[?&](?:ns|namespace)=([^&]+)/u.exec(requested.Path)?.[1];
  const target = foldNamespace(
    requested.TargetNamespace || inPath || namespace || ruleInput.tokenNamespace || "",
  );

  const ways = yield* alternativesOf(agent, requested, { ruleInput, target });
  const evaluated = yield* allSliced(
    ways.map((way) => allSliced(way.map((permissionQuery) => explainIn(ruleInput, permissionQuery, target)))),
  );
  const allowedAt = evaluated.findIndex((way) => way.every(({ Allowed }) => Allowed === "yes"));
  const at = Math.max(allowedAt, 0);
  const verdicts = evaluated[at] ?? [];

  return {
    AccessorID: ruleInput.accessor,
    Asked:
      requested.Right === ""
        ? `${requested.Method} ${requested.Path}`
        : `${requested.Right} ${requested.Name}`.trim(),
    Allowed: combineVerdicts(ways[at] ?? [], verdicts),
    DefaultPolicy: ruleInput.defaultPolicy,
    Rights: verdicts,
  };
}

function combineVerdicts(needed: AclAlternatives[number], verdicts: readonly AclVerdict[]): string {
  if (verdicts.some(({ Allowed }, at) => Allowed !== "yes" && needed[at]?.isRequired === true)) return "no";
  const [only = "yes", ...others] = new Set(verdicts.map(({ Allowed }) => Allowed));
  return others.length > 0 ? "partly" : only;
}
