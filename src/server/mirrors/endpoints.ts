/** The `Mirror.*` endpoints. */
import { enforce, permits } from "../../acl/declared-checks.ts";
import * as codes from "../../domain/errors/codes.ts";
import { mirrorCommand } from "../../fsm/mirrors/command.ts";
import { messageOf } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { SourceFeed } from "../../ports/mirror-source.ts";
import { chosenExclusions, mirrors } from "../../state/mirrors/mirrors.ts";
import { keyRead, treeWrite } from "../../wire/acl/row-checks.ts";
import * as methods from "../../wire/mirrors/methods.ts";
import {
  MirrorCommand,
  MirrorFeed,
  type Mirror,
  type MirrorRequest,
  type MirrorWriteRequest,
  type StoredMirror,
} from "../../wire/mirrors/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { blockingRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext, type Tenant } from "../context.ts";
import { concatLists } from "../namespaces/wildcard.ts";
import { unlessRefused } from "../refused.ts";
import { sourceSettings, toStoredMirror } from "./definition.ts";
import { copiedFeeds, feedsOf, haltedFeeds, loopProblem } from "./feeds.ts";
import { proposeKeyWrite } from "../kv/key-write.ts";
import { requireDiskSpace } from "../space/admission.ts";

/** Longest wait of a write for the source. The running mirror checks again. */
const loopCheckMs = 2_000;

/** Names each field, so that a new secret of the row stays out of replies. */
function show({ server, caller }: Tenant, row: StoredMirror): Mirror {
  const { scope, authorizer } = caller;
  const { CACert, ClientCert, ServerName } = row.TLS;
  const status = server.mirrorStatuses.of(scope, row, server.clock.wallMs());
  const Deletion = status.Deletion && {
    ...status.Deletion,
    Keys: (status.Deletion.Keys ?? []).filter((key) => permits(authorizer, keyRead, key)),
  };
  return scope.own<Mirror>({
    Name: row.Name,
    From: row.From,
    Prefix: row.Prefix,
    TargetPrefix: row.TargetPrefix,
    Exclude: chosenExclusions(row),
    SourceNamespace: row.SourceNamespace,
    Delay: row.Delay,
    MaxDeletePercent: row.MaxDeletePercent,
    HasToken: row.Token !== "",
    TLS: { CACert, ClientCert, ServerName },
    Status: { ...status, Deletion },
    CreateIndex: row.CreateIndex,
    ModifyIndex: row.ModifyIndex,
  });
}

function notFound(name: string): RpcError {
  return new RpcError(`${codes.mirrorNotFound.text}: ${quoteGo(name)}`);
}

async function write(server: ServerContext, request: MirrorWriteRequest, caller: Caller): Promise<Mirror> {
  const { Name } = request.Mirror;
  const existing = mirrors.get(caller.scope, Name);
  const ModifyIndex = existing?.ModifyIndex ?? 0;
  const conflict = (text: string): RpcError => new RpcError(`${codes.mirrorConflict.text}: ${text}`);
  if (request.CAS && request.ModifyIndex !== ModifyIndex) {
    if (existing === undefined) throw notFound(Name);
    throw conflict(
      `${quoteGo(Name)} ${request.ModifyIndex === 0 ? "already exists" : "has changed meanwhile"}`,
    );
  }
  const Mirror = toStoredMirror(request.Mirror, existing);
  for (const { TargetPrefix } of [Mirror, existing ?? Mirror]) {
    enforce(caller.authorizer, treeWrite, TargetPrefix);
  }
  requireDiskSpace(server.consensus, () => true);
  const problem = loopProblem(caller.scope, Mirror, copiedFeeds(Mirror, await askFeeds(server, Mirror)));
  if (problem !== undefined) throw conflict(problem);
  const command = MirrorCommand.make({ Op: "put", Name, ModifyIndex, Mirror });
  return proposeChange({ server, caller }, command);
}

/** Returns the first reply of any address, or no feeds if none replies in time. */
async function askFeeds(server: ServerContext, mirror: StoredMirror): Promise<readonly SourceFeed[]> {
  const { mirrorSources, clock, log } = server;
  if (mirrorSources === undefined) return [];
  const ending = new AbortController();
  const timer = clock.after(loopCheckMs, () => ending.abort());
  const ask = async (address: string): Promise<readonly SourceFeed[]> => {
    using source = mirrorSources(sourceSettings(mirror, address));
    return await source.feeds(ending.signal);
  };
  try {
    return await Promise.any((mirror.From ?? []).map(ask));
  } catch (error) {
    log.debug("the source of a mirror did not list its feeds", {
      mirror: mirror.Name,
      error: messageOf(error),
    });
    return [];
  } finally {
    timer[Symbol.dispose]();
    ending.abort();
  }
}

async function control(
  { server, caller }: Tenant,
  Op: "pause" | "resume" | "delete",
  { Name, Confirm }: MirrorRequest,
): Promise<Mirror> {
  const existing = mirrors.get(caller.scope, Name);
  if (existing === undefined) throw notFound(Name);
  enforce(caller.authorizer, treeWrite, existing.TargetPrefix);
  const { ModifyIndex } = existing;
  const command = MirrorCommand.make({ Op, Name, ModifyIndex, Confirm, Time: server.clock.wallMs() });
  return proposeChange({ server, caller }, command);
}

async function proposeChange({ server, caller }: Tenant, body: MirrorCommand): Promise<Mirror> {
  const stored = await proposeKeyWrite(
    { server, scope: caller.scope },
    { command: mirrorCommand, body, author: { kind: "caller", caller } },
  );
  return show({ server, caller }, unlessRefused(stored));
}

export const mirrorEndpoints: readonly AnyEndpoint[] = [
  endpoint({
    method: methods.mirrorList,
    merge: concatLists,
    handle: async (server, request, caller) => {
      const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
        const rows = mirrors
          .all(scope, request.Name)
          .filter(({ Name }) => request.Name === "" || Name === request.Name);
        return { index: mirrors.lastIndex(scope), value: rows.map((row) => show({ server, caller }, row)) };
      });
      return { Mirrors: value, ...meta };
    },
  }),
  endpoint({
    method: methods.mirrorFeeds,
    handle: async (server, { Prefix, RequireConsistent }, caller) => {
      if (RequireConsistent) await server.consensus.verifyLeader();
      const isReadable = ({ Path }: SourceFeed): boolean =>
        permits(caller.authorizer, keyRead, Prefix + Path);
      const halted = haltedFeeds(caller.scope, Prefix, (mirror) =>
        server.mirrorStatuses.of(caller.scope, mirror, server.clock.wallMs()),
      );
      const feeds = [...feedsOf(caller.scope, Prefix), ...halted].filter(isReadable);
      return { Feeds: feeds.map((feed) => MirrorFeed.make(feed)) };
    },
  }),
  endpoint({ method: methods.mirrorWrite, handle: write }),
  endpoint({
    method: methods.mirrorPause,
    handle: (server, request, caller) => control({ server, caller }, "pause", request),
  }),
  endpoint({
    method: methods.mirrorResume,
    handle: (server, request, caller) => control({ server, caller }, "resume", request),
  }),
  endpoint({
    method: methods.mirrorDelete,
    handle: (server, request, caller) => control({ server, caller }, "delete", request).then(() => true),
  }),
];
