/** Token resolution: maps a secret to an authorizer. Every listener and server does this first. */
import * as codes from "../domain/errors/codes.ts";
import { PermissionDeniedError, RpcError } from "../wire/rpc/method.ts";
import type { Authorizer } from "./authorizer.ts";
import type { AclRecorder } from "./recorder.ts";
import type { Meter } from "../lib/metrics.ts";

/** The agent's ACL configuration. */
export interface AccessSettings {
  readonly datacenter: string;
  /** The datacenter that owns tokens, policies and roles. */
  readonly primaryDatacenter: string;
  readonly nodeName: string;
  /** Applies when no rule matches. */
  readonly defaultPolicy: "allow" | "deny";
  /** Applies while the servers that resolve a token are unreachable. */
  readonly downPolicy: "allow" | "deny" | "extend-cache" | "async-cache";
  /** Listing keys requires `key:list`. */
  readonly keyListPolicy: boolean;
  /** Replicates tokens from the primary datacenter and enables local tokens. */
  readonly tokenReplication: boolean;
  /** Cache TTLs for remotely resolved tokens. */
  readonly ttlMs: { readonly token: number; readonly policy: number; readonly role: number };
}

/** `urgent` compiles long rules without a break, for a caller that has no earlier permissions to use. */
export type Urgency = "urgent" | undefined;

/** Resolves token secrets; "" is the anonymous token. All methods throw or reject with `PermissionDeniedError`. */
export interface Access {
  readonly settings: AccessSettings;
  /** Records the permission checks of tokens; absent if recording is unsupported. */
  readonly recorder?: AclRecorder;
  /** Times the resolution of each RPC's token. */
  readonly meter?: Meter | undefined;
  /** Resolves synchronously from local state. Returns `undefined` if an RPC or a wait is needed. */
  authorizerNow(secret: string, urgency?: Urgency): Authorizer | undefined;
  authorizer(secret: string): Promise<Authorizer>;
  /** Ends the cache TTL of a namespace's tokens, except one that the servers have just accepted. */
  expire?(namespace: string, validSecret: string): void;
  /** Returns the resolver for a diagnosis, while this one depends on the leader whose absence that would explain. */
  forDiagnosis?(): Access | undefined;
}

/** The setting `default_intention_policy`. If it is unset, the default ACL policy applies. */
export interface IntentionSettings {
  readonly intentionPolicy?: "allow" | "deny" | undefined;
}

/** Reports whether a connection that no intention matches is allowed. `access` is absent if ACLs are disabled. */
export function allowsUnmatched({ intentionPolicy }: IntentionSettings, access: Access | undefined): boolean {
  return (intentionPolicy ?? access?.settings.defaultPolicy) !== "deny";
}

export const anonymousSecret = "anonymous";

/** Legacy authorizer names, never valid as secrets. Source: Consul's acl.RootAuthorizer. */
const rootNames: readonly string[] = ["allow", "deny", "manage"];

/** Maps "" to the anonymous secret. Throws `RpcError` for a root authorizer name. */
export function normalizeSecret(given: string): string {
  if (rootNames.includes(given)) throw new RpcError("Cannot resolve root ACL");
  return given === "" ? anonymousSecret : given;
}

export function unknownToken(): PermissionDeniedError {
  return PermissionDeniedError.relayed(codes.aclNotFound.text);
}
