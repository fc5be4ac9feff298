/**
 * `ACL.BootstrapTokens` creates a cluster's first management token, once.
 *
 * An operator who has lost all management tokens can bootstrap again by writing the reset index to a file on the
 * leader. Source: Consul's acl_endpoint.go.
 */
import * as codes from "../../domain/errors/codes.ts";
import { tokenHash } from "../../acl/hashes.ts";
import { globalManagement } from "../../acl/rules/built-in.ts";
import { bootstrapIndex, aclTokens } from "../../state/acl/tables.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { aclBootstrap } from "../../wire/rpc/acl-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { exactOfMs } from "../../wire/schema/time.ts";
import { AclToken } from "../../wire/structs/acl.ts";
import {
  endpoint,
  type AnyEndpoint,
  type BootstrapReset,
  type ServerContext,
  type ScopedContext,
} from "../context.ts";
import { unlessRefused } from "../refused.ts";
import { requireAcls, freshId, isPrimary, isUuid } from "./common.ts";
import { withTokenLinkNames } from "./links/links.ts";
import { isInUse } from "./token-writer.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { StateStore } from "../../state/store/store.ts";
import { WatchSet } from "../../state/store/watch.ts";
import type { Scope } from "../../state/store/scope.ts";
import { aclStamp } from "../change-stamp.ts";

/** Builds a token with the global-management policy. */
export function managementToken(
  server: ServerContext,
  given: Pick<AclToken, "AccessorID" | "SecretID" | "Description">,
): AclToken {
  const Policies = [{ ID: globalManagement.id, Name: "" }];
  const token = AclToken.make({ ...given, Policies, CreateTime: exactOfMs(server.clock.wallMs()) });
  return { ...token, Hash: tokenHash(token) };
}

const bootstrap = endpoint({
  method: aclBootstrap,
  handle: async (server, { BootstrapSecret }, { scope }) => {
    requireAcls(server);
    if (!isPrimary(server)) {
      throw new RpcError(`${codes.aclDisabled.text}: only the primary datacenter can be bootstrapped`);
    }
    const { consensus, log } = server;
    const ResetIndex = await resetIndex({ server, scope });
    const isTaken = (id: string): boolean => isInUse(scope, id);
    const SecretID =
      BootstrapSecret === "" ? freshId(server, isTaken) : checkedSecret(scope, BootstrapSecret);
    // Removed regardless of the outcome: it must not allow another bootstrap after an old snapshot is restored.
    await server.bootstrapReset?.remove();
    const Token = managementToken(server, {
      AccessorID: freshId(server, isTaken),
      SecretID,
      Description: "Bootstrap Token (Global Management)",
    });
    unlessRefused(
      await proposeAcl(consensus, aclWrites.bootstrap, { Token, ResetIndex, Stamp: aclStamp(server) }),
    );
    log.info("ACL bootstrap completed");
    return withTokenLinkNames(scope, aclTokens.get(scope, Token.AccessorID) ?? Token);
  },
});

/** Returns the reset index, or 0 for the first bootstrap. Throws `RpcError` if bootstrap is no longer allowed. */
async function resetIndex({ server, scope }: ScopedContext): Promise<number> {
  const { bootstrapReset, log } = server;
  const done = scope.maxIndex(bootstrapIndex);
  if (done === 0) return 0;
  const text = await bootstrapReset?.read();
  const given = parseIndex(text);
  if (given === done) return done;
  if (given !== 0) {
    throw new RpcError(`Invalid bootstrap reset index (specified ${given}, reset index: ${done})`);
  }
  if (text !== undefined) log.error("the ACL bootstrap reset file contains no index");
  throw new RpcError(`${codes.bootstrapDone.text} (reset index: ${done})`);
}

const parseIndex = (text = ""): number => Number(/^\s*\+?(\d+)/u.exec(text)?.[1] ?? 0);

/**
 * Removes this server's reset file after a later bootstrap. Operators copy it to followers too, where it would open the
 * bootstrap once an old snapshot is restored.
 */
export function removeUsedReset(
  deps: { readonly store: StateStore; readonly log: Log },
  file: BootstrapReset,
  seenIndex = 0,
): void {
  const { store, log } = deps;
  const index = store.maxIndex(bootstrapIndex);
  const watch = new WatchSet();
  watch.topic(aclTokens.table.topic);
  store.watches.watch(watch, () => removeUsedReset(deps, file, index));
  if (index === seenIndex) return;
  file
    .read()
    .then((text) => (text !== undefined && parseIndex(text) < index ? file.remove() : undefined))
    .catch((error: unknown) =>
      log.warn("failed to remove the ACL bootstrap reset file", { error: messageOf(error) }),
    );
}

function checkedSecret(scope: Scope, secret: string): string {
  if (secret.length !== 36) throw new RpcError("uuid string is wrong length");
  if (!isUuid(secret)) throw new RpcError("uuid is improperly formatted");
  if (isInUse(scope, secret)) {
    throw new RpcError("Provided token cannot be used because a token with that secret already exists.");
  }
  return secret;
}

export const aclBootstrapEndpoints: readonly AnyEndpoint[] = [bootstrap];
