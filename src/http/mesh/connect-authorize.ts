/** `/v1/agent/connect/authorize`. Source: Consul's connect_auth.go. */
import { allowsUnmatched } from "../../acl/access.ts";
import { requireOn } from "../../acl/qualified-permissions.ts";
import type { Agent } from "../../agent/agent.ts";
import { localName, namespacePart, qualify } from "../../domain/qualified-name.ts";
import { DecodeError } from "../../lib/errors.ts";
import { parseSpiffeId, SpiffeError, type SpiffeId } from "../../domain/spiffe.ts";
import { decide, describeIntention, hasPermissions } from "../../mesh/intentions/decide.ts";
import { TrustBundleListRequest } from "../../wire/peering/requests.ts";
import { isPeeringUnavailable } from "../../wire/peering/unavailable.ts";
import type { PeeringTrustBundle } from "../../wire/peering/structs.ts";
import { connectCaRootsCache, intentionMatchCache, trustBundlesCache } from "../../wire/rpc/cache-types.ts";
import { cacheTypeIn } from "../../wire/rpc/namespaces.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import {
  ConnectAuthorizeRequest,
  ConnectAuthorizeResponse,
  IntentionQueryRequest,
} from "../../wire/structs/intention.ts";
import { requestAuthorizer } from "../agent/agent-acl.ts";
import { cacheHeaders } from "../cache-headers.ts";
import { agentNamespace } from "../namespaces/agent-namespace.ts";
import { type Addressed, takeNamespace } from "../namespaces/tenancy.ts";
import { tokenOf } from "../read-params.ts";
import { jsonResponse, parseJson, renderJson } from "../respond.ts";
import { HttpError, type Route, type RoutedRequest } from "../types.ts";

const problem = (text: string): HttpError => new HttpError(400, text);

/** Throws `HttpError` 400. */
async function parseAuthorizeRequest(request: RoutedRequest): Promise<Addressed<ConnectAuthorizeRequest>> {
  try {
    return takeNamespace(request, parseJson(await request.body())).map((json) =>
      fromJsonValue(ConnectAuthorizeRequest, json),
    );
  } catch (error) {
    if (error instanceof DecodeError) throw problem(`Request decode failed: ${error.message}`);
    throw error;
  }
}

/** Parses the client's SPIFFE ID from its certificate URI. Throws `HttpError` 400. */
function parseClientId(uri: string): Extract<SpiffeId, { readonly kind: "service" }> {
  let client: SpiffeId;
  try {
    client = parseSpiffeId(uri);
  } catch (error) {
    if (error instanceof SpiffeError) throw problem("ClientCertURI not a valid Connect identifier");
    throw error;
  }
  if (client.kind !== "service") throw problem("ClientCertURI not a valid Service identifier");
  return client;
}

/**
 * Returns the peer that owns the client's trust domain, or "" for the local cluster. An unknown trust domain counts as
 * local, because the caller has already verified the certificate.
 */
async function peerOf(
  agent: Agent,
  { host, Target, Token }: { readonly host: string; readonly Target: string; readonly Token: string },
  signal: AbortSignal,
): Promise<string> {
  const { datacenter: Datacenter } = agent.settings;
  const roots = DCSpecificRequest.make({ Datacenter });
  const { reply: localRoots } = await agent.cache.get(connectCaRootsCache, roots, signal);
  if (localRoots.TrustDomain.toLowerCase() === host.toLowerCase()) return "";
  try {
    const args = TrustBundleListRequest.make({
      ServiceName: localName(Target),
      Namespace: namespacePart(Target),
      Token,
    });
    const { reply } = await agent.cache.get(trustBundlesCache, args, signal);
    const isOf = ({ TrustDomain }: PeeringTrustBundle): boolean =>
      TrustDomain.toLowerCase() === host.toLowerCase();
    return (reply.Bundles ?? []).find(isOf)?.PeerName ?? "";
  } catch (error) {
    if (isPeeringUnavailable(error)) return "";
    throw error;
  }
}

/** Authorizes a connection from the target's intentions in the agent cache. */
export function authorizeRoute(agent: Agent): Route["handle"] {
  return async (received) => {
    const { request, value } = await parseAuthorizeRequest(received);
    const { Target, ClientCertURI } = value;
    if (Target === "") throw problem("Target service must be specified");
    const client = parseClientId(ClientCertURI);

    const namespace = await agentNamespace(agent, request);
    requireOn(await requestAuthorizer(agent, request), "service:write", qualify(namespace, Target));

    const respond = (Authorized: boolean, Reason: string): string =>
      renderJson(ConnectAuthorizeResponse, { Authorized, Reason });
    if (client.partition !== "default") {
      return jsonResponse(
        request,
        respond(false, `Mismatched partitions: "${client.partition}" != "default"`),
      );
    }

    const args = IntentionQueryRequest.make({
      Datacenter: agent.settings.datacenter,
      Match: {
        Type: "destination",
        Entries: [{ Partition: "", Namespace: namespace || "default", Name: Target }],
        WithSamenessGroups: false,
      },
      Token: tokenOf(request),
    });
    const { reply, isHit, ageMs } = await agent.cache.get(
      cacheTypeIn(intentionMatchCache, namespace),
      args,
      request.signal,
    );

    const peer = await peerOf(
      agent,
      { host: client.host, Target: qualify(namespace, Target), Token: args.Token },
      request.signal,
    );
    const { isAllowed, by } = decide(
      reply.Matches?.[0] ?? [],
      { side: "source", party: { name: qualify(client.namespace, client.service), peer } },
      { isAllowedByDefault: allowsUnmatched(agent.settings, agent.access), mayHavePermissions: false },
    );

    const reason =
      by === undefined
        ? `Default behavior configured by ${agent.settings.intentionPolicy === undefined ? "ACLs" : "default_intention_policy"}`
        : `Matched ${hasPermissions(by) ? "L7" : "L4"} intention: ${describeIntention(by)}`;
    return jsonResponse(request, respond(isAllowed, reason), cacheHeaders(isHit, ageMs));
  };
}
