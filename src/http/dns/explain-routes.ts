/** `GET /v1/agent/dns/explain`. A Proconsul extension. */
import { requirePermission, type Authorizer } from "../../acl/authorizer.ts";
import type { Agent } from "../../agent/agent.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { dnsApi } from "../../wire/api/catalog.ts";
import { DnsExplanation } from "../../wire/dns/explanation.ts";
import { dnsType } from "../../wire/dns/message.ts";
import { diagnosisAuthorizer } from "../agent/agent-acl.ts";
import { tokenOf } from "../read-params.ts";
import { valueResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

/** Returns a reason instead if the agent does not answer the name from the catalog. */
export type ExplainDns = (request: {
  readonly name: string;
  readonly type: number;
  readonly token: string;
  readonly authorizer: Authorizer;
}) => Promise<DnsExplanation | string>;

const types = ["A", "AAAA", "SRV", "TXT", "ANY"] as const;

export function createDnsRoutes(agent: Agent, explain: ExplainDns): readonly Route[] {
  const handle = async (request: RoutedRequest): Promise<HttpResponse> => {
    const authorizer = await diagnosisAuthorizer(agent, request);
    requirePermission(authorizer, "agent:read", agent.settings.nodeName);

    const name = request.query.get("name");
    const given = request.query.get("type") || (name.startsWith("_") ? "SRV" : "A");
    const type = types.find((one) => one === given.toUpperCase());
    if (name === "") throw new HttpError(400, "Missing name");
    if (type === undefined) {
      throw new HttpError(400, `Invalid type ${quoteGo(given)}: use one of ${types.join(", ")}`);
    }

    const explanation = await explain({ name, type: dnsType[type], token: tokenOf(request), authorizer });
    if (typeof explanation === "string") throw new HttpError(400, explanation);
    return valueResponse(request, [DnsExplanation, explanation]);
  };
  return routesOf(dnsApi, { "/v1/agent/dns/explain": { GET: handle } });
}
