/**
 * Validates a prepared query before it enters the log. The FSM validates the name and the template.
 *
 * Source of the rules, the messages and their precedence: Consul's prepared_query_endpoint.go.
 */
import { metaProblem } from "../../domain/metadata-rules.ts";
import { namespaceNameProblem } from "../../domain/namespaces.ts";
import { DecodeError } from "../../lib/errors.ts";
import { parseGoDuration } from "../../lib/go/duration.ts";
import { costOf, partsMax } from "../../lib/go/regexp.ts";
import type { Rule } from "../../lib/rules.ts";
import type { PreparedQuery } from "../structs/prepared-query.ts";

/** Placeholder for a query's redacted token. Clients must not send it back. */
export const redactedToken = "<hidden>";

export const queryRules: readonly Rule<PreparedQuery>[] = [
  ({ Name, Template, Session }) => !(Name || Template.Type || Session) && "Must be bound to a session",
  ({ Token }) =>
    Token === redactedToken &&
    `Bad Token '${Token}', it looks like a query definition with a redacted token was submitted`,
  ({ Template }) => {
    const cost = costOf(Template.Regexp);
    // Every server compiles the pattern. The FSM refuses one of infinite cost itself.
    return cost > partsMax && cost < Infinity && "Bad Regexp: expression too large";
  },
  ({ Service }) => Service.Service === "" && "Must provide a Service name to query",
  ({ Service: { Failover } }) => Failover.NearestN < 0 && `Bad NearestN '${Failover.NearestN}', must be >= 0`,
  ({ Service: { Failover } }) =>
    hasItems(Failover.Targets) &&
    (Failover.NearestN > 0 || hasItems(Failover.Datacenters)) &&
    "Targets cannot be populated with NearestN or Datacenters",
  ({ Service }) =>
    [Service, ...(Service.Failover.Targets ?? [])]
      // A template's namespace is known only once it is rendered.
      .filter(({ Namespace }) => Namespace !== "" && !Namespace.includes("${"))
      .map(({ Namespace }) => namespaceNameProblem(Namespace.toLowerCase()))
      .find((problem) => problem !== undefined),
  ({ Service }) => metaProblem(Service.NodeMeta, () => true),
  ({ Service }) => Service.SamenessGroup !== "" && "sameness-groups are an enterprise-only feature",
  ({ DNS }) => {
    try {
      const ttlNs = parseGoDuration(DNS.TTL || "0");
      return ttlNs < 0n && `DNS TTL '${ttlNs}', must be >=0`;
    } catch (error) {
      if (error instanceof DecodeError) return `Bad DNS TTL '${DNS.TTL}': ${error.message}`;
      throw error;
    }
  },
];

function hasItems(list: readonly unknown[] | null): boolean {
  return (list?.length ?? 0) > 0;
}
