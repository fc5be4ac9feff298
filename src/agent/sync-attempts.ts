/** Log messages, counters and ACL denials of anti-entropy operations. */
import { PermissionDeniedError } from "../wire/rpc/method.ts";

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

/** Tries tokens until one is not denied. Returns the last denial if all are. */
export async function tryTokens(
  tokens: readonly string[],
  attempt: (token: string) => Promise<Denial>,
): Promise<Denial> {
  let denial: Denial;
  for (const token of tokens) {
    denial = await attempt(token);
    if (denial === undefined) break;
  }
  return denial;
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
