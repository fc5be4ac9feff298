/** Writes a tree of keys as JSON, for `kv import`. */
import { renderKeyFile } from "../../../client/kv/key-file.ts";
import { kvReadItems } from "../../../client/kv/withheld-item.ts";
import { clientFlags, serverFlags, staleOption, tenancyFlags } from "../../client-flags.ts";
import { connectForList } from "../../list-client.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { longWork } from "../../output/long-work.ts";
import { isJsonWanted, jsonOnlyFormatFlag } from "../../output/format.ts";
import { countOmitted, countWithheld, describeWithheld } from "../../../client/queues/item-copies.ts";
import { messageOf } from "../../../lib/errors.ts";

export const kvExportCommand = defineCommand({
  usage: "kv export [KEY_OR_PREFIX]",
  about: `Writes all keys that start with the prefix to standard output, as JSON that "{program} kv import" reads.

    $ {program} kv export vault/ > vault.json

A key with a TTL has its expiry time in "expiresAt". A delayed queue item or a dead letter has its state
in "item". A counter has "isCounter". The settings of queues are not exported.`,
  flags: { ...clientFlags, ...serverFlags, ...tenancyFlags, format: jsonOnlyFormatFlag },
  run: async (context) => {
    isJsonWanted(context.flags);
    const prefix = takeArgument(context.args, "at-most-one").replace(/^\//u, "");

    const client = await connectForList(context, { isBackup: true });
    const { found: pairs } = await longWork(
      context.host,
      ({ progress, stop }) => {
        progress.begin("Exporting", "bytes");
        const onBytes = (count: number, total: number | undefined): void => progress.add(count, total);
        return orFail(
          kvReadItems(client, prefix, {
            ...staleOption(context.flags),
            signal: stop,
            onBytes,
            recurse: true,
          }),
          (reason) => `Error querying Consul agent: ${reason}`,
        );
      },
      () => "no key was exported",
    );

    const kept = describeWithheld(countWithheld(pairs.map(({ Item }) => Item)));
    if (kept !== "") {
      context.err(
        `Note: the export has ${kept}. The "kv import" of Consul or Proconsul 0.3 makes such items ready.`,
      );
    }

    const omitted = await countOmitted(client, prefix, pairs).then(
      describeWithheld,
      (error: unknown) => `any delayed items and dead letters (failed to count them: ${messageOf(error)})`,
    );
    if (omitted !== "") {
      context.err(
        `Warning: this agent cannot export the state of ${omitted}. An import makes such items ready.`,
      );
    }

    context.out(renderKeyFile(pairs));
    return 0;
  },
});
