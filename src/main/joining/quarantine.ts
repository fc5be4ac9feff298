/** Quarantines a server that awaits its restore from other agents and applications: its cluster may still exist. */
import * as codes from "../../domain/errors/codes.ts";
import { awaitsRestoreRemedies, awaitsRestoreText } from "../../domain/joining/remedies.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import type { Log } from "../../lib/log.ts";
import { hostPort, type Net } from "../../lib/net.ts";
import {
  readRestoreMarker,
  removeRestoreMarker,
  restoreMarkerPath,
} from "../../runtime/joining/restore-marker.ts";
import { RpcError, type Rpc } from "../../wire/rpc/method.ts";
import { retainOrCall } from "../../wire/rpc/retained.ts";
import type { AgentCore } from "../agent-core.ts";
import { requireNoOtherLog, type RestoreGuardDeps } from "./restore-guard.ts";
import type { SnapshotService } from "../../ports/snapshots.ts";

interface QuarantineDeps extends RestoreGuardDeps {
  readonly log: Log;
}

/** Begins as the error of a leaderless server, so that clients try another agent. */
function refuse(): Promise<never> {
  return Promise.reject(new RpcError(`${codes.noLeader.text}: ${awaitsRestoreText}`));
}

/** Binds its ports as usual, so that the quarantine can end without a restart. */
function gatedNet(net: Net, isOpen: () => boolean): Net {
  return {
    resolve: (host) => net.resolve(host),
    connect: async (to, options) => {
      if (isOpen()) return net.connect(to, options);
      throw new NetworkError(awaitsRestoreText, { errno: "", address: hostPort(to), cause: undefined });
    },
    listen: (at, accept) =>
      net.listen(at, (connection) => (isOpen() ? accept(connection) : connection.destroy())),
    bindUdp: async (at, receive) => {
      const socket = await net.bindUdp(at, (bytes, from) => {
        if (isOpen()) receive(bytes, from);
      });
      return {
        address: socket.address,
        send: (to, bytes, node) => {
          if (isOpen()) socket.send(to, bytes, node);
        },
        close: () => socket.close(),
      };
    },
  };
}

function gatedRpc(rpc: Rpc, allows: (method: string) => boolean): Rpc {
  return {
    call: (method, request, signal) => (allows(method.name) ? rpc.call(method, request, signal) : refuse()),
    retain: async (method, request, signal) =>
      allows(method.name) ? retainOrCall(rpc, { method, request }, signal) : refuse(),
  };
}

/** Starts a server's core. Wraps it only if the data directory has the marker. */
export async function withQuarantine<Deps extends QuarantineDeps>(
  deps: Deps,
  start: (deps: Deps) => Promise<AgentCore>,
): Promise<AgentCore> {
  const { config, log } = deps;
  const { dataDir } = config;
  const marker = dataDir === undefined ? undefined : await readRestoreMarker(dataDir);
  if (dataDir === undefined || marker === undefined) return start(deps);
  log.warn(awaitsRestoreText, { suggested_action: awaitsRestoreRemedies(config.nodeName).join(" ") });

  // `cluster init` creates tokens, and removes the marker itself once all its steps are done.
  const isSetup = config.addresses.http.some((at) => at.kind === "unix" && at.path === marker.setupSocket);
  const allowed = isSetup ? /^(?:Status|ACL)\./u : /^Status\.|^Operator\.RaftGetConfiguration$/u;
  const restored = Promise.withResolvers<void>();
  let isOpen = false;
  const allows = (method: string): boolean => isOpen || allowed.test(method);
  const core = await start({ ...deps, net: gatedNet(deps.net, () => isOpen) });

  const snapshots: SnapshotService = {
    // Scheduled backups of the empty state would replace the good ones.
    save: (target) => (isOpen ? core.snapshots.save(target) : refuse()),
    authorize: (target) => core.snapshots.authorize(target),
    restore: async (archive, target, onReport) => {
      let warning = "";
      let report = { absent: "", warning: "" };
      const checkServers = async (named: readonly string[]): Promise<void> => {
        // `cluster init` has looked for survivors itself.
        if (isOpen || isSetup) return;
        // Read again, since a refusal tells the operator how to edit it.
        const remembered = (await readRestoreMarker(dataDir))?.formerServers ?? [];
        warning = await requireNoOtherLog(deps, {
          named,
          remembered,
          markerPath: restoreMarkerPath(dataDir),
        });
      };
      const raise = await core.snapshots.restore(
        archive,
        { ...target, isAwaited: !isOpen, checkServers },
        (given) => {
          report = given;
        },
      );

      if (warning !== "") log.warn(warning);
      onReport?.({ ...report, warning: `${report.warning} ${warning}`.trim() });
      if (isOpen || isSetup) return raise;

      // No write is acknowledged while the marker says that the log may be replaced.
      await removeRestoreMarker(dataDir);
      isOpen = true;
      restored.resolve();
      log.info("restored a snapshot: this server now serves agents and applications");
      return raise;
    },
  };

  return {
    ...core,
    rpc: gatedRpc(core.rpc, allows),
    ...(core.admission && { admission: { ...core.admission, rpc: gatedRpc(core.admission.rpc, allows) } }),
    snapshots,
    pendingRestore: () => (isOpen ? undefined : restored.promise),
  };
}
