/** Log messages, counters and ACL denials of anti-entropy operations. */
import { aclNotFound } from "../domain/errors/codes.ts";
import { hasCode } from "../domain/errors/match.ts";
import { PermissionDeniedError } from "../wire/rpc/method.ts";
import type { CheckTokens } from "./registry/registration-token.ts";

export type Denial = PermissionDeniedError | undefined;

/** As in Consul, an ACL denial counts as synced until the next full sync. */
export async function catchDenied(call: () => Promise<unknown>): Promise<Denial> {
  try {
    await call();
    return undefined;
  } catch (error) {
    if (error instanceof PermissionDeniedError) return error;
    throw error;
  }
}

/** Tries the first token, and then the fallback if it applies. Returns the result of the last attempt. */
export async function tryTokens(
  { first, fallback }: CheckTokens,
  attempt: (token: string) => Promise<Denial>,
): Promise<Denial> {
  const denial = await attempt(first);
  if (denial === undefined || fallback === undefined) return denial;
  return fallback.after === "any-denial" || hasCode(denial, aclNotFound) ? attempt(fallback.token) : denial;
}

/** Messages for success and for an ACL denial. */
export interface Attempt {
  readonly done: string;
  readonly blocked: string;
  /** Counts ACL denials. */
  readonly counter: `acl.blocked.${string}`;
}

export const nodeAttempt: Attempt = {
  done: "Synced node info",
  blocked: "Node info update blocked by ACLs",
  counter: "acl.blocked.node.registration",
};

export const rowAttempts: Readonly<Record<"service" | "check", Record<"register" | "remove", Attempt>>> = {
  service: {
    register: {
      done: "Synced service",
      blocked: "Service registration blocked by ACLs",
      counter: "acl.blocked.service.registration",
    },
    remove: {
      done: "Deregistered service",
      blocked: "Service deregistration blocked by ACLs",
      counter: "acl.blocked.service.deregistration",
    },
  },
  check: {
    register: {
      done: "Synced check",
      blocked: "Check registration blocked by ACLs",
      counter: "acl.blocked.check.registration",
    },
    remove: {
      done: "Deregistered check",
      blocked: "Check deregistration blocked by ACLs",
      counter: "acl.blocked.check.deregistration",
    },
  },
};
