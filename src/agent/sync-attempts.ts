/** Log messages and counters for anti-entropy operations. */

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
export const serviceAttempt: Attempt = {
  done: "Synced service",
  blocked: "Service registration blocked by ACLs",
  counter: "acl.blocked.service.registration",
};
export const checkAttempt: Attempt = {
  done: "Synced check",
  blocked: "Check registration blocked by ACLs",
  counter: "acl.blocked.check.registration",
};
export const serviceRemoval: Attempt = {
  done: "Deregistered service",
  blocked: "Service deregistration blocked by ACLs",
  counter: "acl.blocked.service.deregistration",
};
export const checkRemoval: Attempt = {
  done: "Deregistered check",
  blocked: "Check deregistration blocked by ACLs",
  counter: "acl.blocked.check.deregistration",
};
