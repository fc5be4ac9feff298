/** `?filter` on the agent's own lists. */
import type { Authorizer } from "../../acl/authorizer.ts";
import type { RowFilter } from "../../acl/visible.ts";
import type { Clock } from "../../lib/clock.ts";
import { compileSinglePassFilter, isSlowToCompile } from "../../wire/filter/request-filter.ts";
import { AgentService } from "../../wire/definitions/agent-service.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import { Member } from "../../wire/structs/gossip.ts";
import { HttpError, type RoutedRequest } from "../types.ts";

/** Compiles a filter expression for a kind of row. Throws `RpcError` if it is invalid. */
export type FilterCompiler = (
  expression: string,
  kind: keyof typeof codecs,
  tokenNamespace?: string,
) => (value: object) => boolean;

/** Compiles the filter of a request, for `matchingRows`. */
export async function filterOf(
  request: RoutedRequest,
  compile: FilterCompiler | undefined,
  { kind, authorizer }: { readonly kind: keyof typeof codecs; readonly authorizer: Authorizer },
): Promise<RowFilter<object>> {
  const expression = request.query.get("filter");
  if (expression === "") return undefined;
  if (compile === undefined) {
    throw new HttpError(400, "Failed to create filter: filtering is disabled");
  }

  if (isSlowToCompile(expression)) await request.job.checkpoint("requests");
  return compile(expression, kind, authorizer.tokenNamespace);
}

/** Filter compiler for the agent's services, checks and members. */
export function agentFilterCompiler(clock: Clock): FilterCompiler {
  // The cast is safe: `kind` selects the codec of the list's rows.
  return (expression, kind, tokenNamespace = "") =>
    compileSinglePassFilter(expression, codecs[kind] as Codec<object>, { clock, tokenNamespace });
}

const codecs = { service: AgentService, check: HealthCheck, member: Member } as const;
