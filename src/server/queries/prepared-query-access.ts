/** ACL checks for prepared queries. Source: Consul's ACL rules for prepared queries. */
import { probing, type Authorizer } from "../../acl/authorizer.ts";
import type { PreparedQuery } from "../../wire/structs/prepared-query.ts";
import { enforce, permits } from "../../acl/declared-checks.ts";
import { queryRead, queryWrite } from "../../wire/acl/row-checks.ts";
import { redactedToken } from "../../wire/queries/query-rules.ts";

/** A token's permissions on queries. */
export interface QueryAccess {
  mayRead(query: PreparedQuery): boolean;
  /** Throws `PermissionDeniedError` unless it may write the query. */
  demandWrite(query: PreparedQuery): void;
  /** Redacts the query's token unless the caller has `acl:write`. */
  redacted(query: PreparedQuery): PreparedQuery;
}

/** A template always has a name, which may be the empty prefix. */
export function hasName({ Name, Template }: PreparedQuery): boolean {
  return Name !== "" || Template.Type !== "";
}

/** ACL rules match query names. Unnamed queries are accessible with `acl:write` or by knowing their ID. */
export function queryAccess(authorizer: Authorizer): QueryAccess {
  return {
    mayRead: (query) =>
      hasName(query) ? permits(authorizer, queryRead, query.Name) : authorizer.may("acl:write"),
    demandWrite: (query) => {
      if (hasName(query)) enforce(authorizer, queryWrite, query.Name);
    },
    redacted: (query) =>
      query.Token === "" || probing(authorizer).may("acl:write") ? query : { ...query, Token: redactedToken },
  };
}
