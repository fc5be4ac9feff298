/** Injected bugs that prove that the simulation detects failures. Each is a bug that the agent once had. */
import { CommandQueue, type Command } from "../../../src/agent/registry/command-queue.ts";
import { DefinitionFiles } from "../../../src/agent/registry/definition-files.ts";
import { configurationKey } from "../../../src/agent/registry/keys.ts";
import { sameCheck, sameService } from "../../../src/agent/same.ts";
import { UpdateSequencer } from "../../../src/agent/update-sequencer.ts";
import { UpdateOrder } from "../../../src/server/catalog/update-order.ts";
import { Agent } from "../../../src/agent/agent.ts";
import type { Rpc } from "../../../src/wire/rpc/method.ts";
import type { NodeService } from "../../../src/wire/definitions/service.ts";
import type { HealthCheck } from "../../../src/wire/structs/catalog.ts";
import { patched, type Mutation } from "../scenario.ts";
import { FaultyLink } from "./link.ts";

export const registryMutations: readonly Mutation[] = [
  {
    name: "a service's file is written only after those of its checks have been waited for",
    harm: /restart: service/,
    seed: 5,
    patch: lateServiceFiles,
  },
  {
    name: "a call overtakes an earlier one whose token is still being resolved",
    harm: /in memory/,
    seed: 3,
    patch: () => reordered(() => []),
  },
  {
    name: "reloads that overlap have no order",
    harm: /in memory.*configured/,
    seed: 16,
    patch: () => reordered((keys) => keys.filter((key) => key !== configurationKey && !key.includes("cfg-"))),
  },
  {
    name: "a call that changes nothing is acknowledged before the earlier one is on disk",
    harm: /after a restart/,
    seed: 14,
    patch: () =>
      patched(
        DefinitionFiles.prototype,
        "commit",
        (commit) =>
          function (this: DefinitionFiles) {
            return commit.call(this, []);
          },
      ),
  },
  {
    name: "the leader ignores sequence numbers",
    harm: /abandoned .* lands after a later update/,
    seed: 5,
    patch: () => patched(UpdateOrder.prototype, "admit", () => () => undefined),
  },
  {
    name: "each run of the agent begins a sequence of its own",
    harm: /abandoned .* lands after a later update/,
    seed: 7,
    patch: () => patched(UpdateSequencer, "open", (open) => (deps) => open({ ...deps, file: undefined })),
  },
  {
    name: "a lagging server's answer marks a changed check as in sync",
    harm: /in the catalog.*(check|status)/,
    seed: 3,
    patch: () =>
      afterStaleReads(({ state }, { HealthChecks }) => {
        for (const remote of HealthChecks ?? []) {
          const row = state.checks.get(remote.CheckID);
          if (row?.value !== undefined && !row.deleted) row.inSync = sameCheck(row.value, remote);
        }
      }),
  },
  {
    name: "a lagging server's answer marks a changed service as in sync",
    harm: /in the catalog.*: service/,
    seed: 21,
    patch: () =>
      afterStaleReads(({ state }, { NodeServices }) => {
        for (const remote of NodeServices?.Services ?? []) {
          const row = state.services.get(remote.ID);
          if (row?.value !== undefined && !row.deleted) row.inSync = sameService(row.value, remote);
        }
      }),
  },
];

/** The call still waits for all its files, but a later call may change the service's file in between. */
function lateServiceFiles(): Disposable {
  const { prototype } = DefinitionFiles;
  let held: (() => void)[] = [];
  const patches = new DisposableStack();
  patches.use(
    patched(
      prototype,
      "write",
      (write) =>
        function (this: DefinitionFiles, file, text) {
          if (file.kind === "services") held.push(() => write.call(this, file, text));
          else write.call(this, file, text);
        },
    ),
  );
  patches.use(
    patched(
      prototype,
      "commit",
      (commit) =>
        async function (this: DefinitionFiles, keys) {
          const writes = held;
          held = [];
          await commit.call(this, keys);
          for (const write of writes) write();
          await commit.call(this, keys);
        },
    ),
  );
  return patches;
}

function reordered(change: (keys: readonly string[]) => readonly string[]): Disposable {
  return patched(
    CommandQueue.prototype,
    "submit",
    (submit) =>
      function <Input, Result>(this: CommandQueue, command: Command<Input, Result>) {
        return (submit<Input, Result>).call(this, { ...command, keys: change(command.keys) });
      },
  );
}

interface ComparedReply {
  readonly HealthChecks?: readonly HealthCheck[] | null;
  readonly NodeServices?: { readonly Services: readonly NodeService[] | null };
}

function afterStaleReads(compare: (agent: Agent, reply: ComparedReply) => void): Disposable {
  const clients: Agent[] = [];
  const observed = (rpc: Rpc): Rpc => {
    let replies: ComparedReply = {};
    return {
      call: async (method, request, signal) => {
        const reply = await rpc.call(method, request, signal);
        if ((request as { readonly AllowStale?: boolean }).AllowStale !== true) return reply;
        replies = { ...replies, ...reply };
        // The second of the comparison's two reads.
        if (method.name === "Health.NodeChecks" && clients[0] !== undefined) compare(clients[0], replies);
        return reply;
      },
    };
  };
  const patches = new DisposableStack();
  patches.use(
    patched(
      Agent.prototype,
      "start",
      (start) =>
        function (this: Agent) {
          if (!this.settings.server) clients[0] = this;
          return start.call(this);
        },
    ),
  );
  patches.use(
    patched(
      FaultyLink.prototype,
      "connect",
      (connect) =>
        function (this: FaultyLink, rpc, clock) {
          return observed(connect.call(this, rpc, clock));
        },
    ),
  );
  return patches;
}
