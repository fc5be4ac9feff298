/** Shows and changes the settings and the dead letters of work queues. */
import * as queues from "../../../client/queues/queues.ts";
import { queuePrefix } from "../../../client/queues/queue-claim.ts";
import { parentOfSequenceKey } from "../../../domain/sequence-keys.ts";
import { renderGoDurationMs } from "../../../lib/go/duration.ts";
import { boolFlag, optionalDurationFlag, optionalIntFlag } from "../../../lib/go/flag-table.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type Command } from "../../command.ts";
import { formatFlag, isJsonWanted, jsonTime, printJson } from "../../output/format.ts";
import { connectForCoordination, keyFlags, optionalMs } from "../locks/options.ts";

const listFlags = { ...keyFlags, format: formatFlag };
const filteredNote = "ACLs may have hidden some results.";

function renderSettings({ MaxAttempts, MaxStalls, Backoff, MaxBackoff }: queues.QueueSettings): string {
  const attempts = MaxAttempts === 0 ? "unlimited" : MaxAttempts;
  const stalls = MaxStalls === 0 ? "" : ` max-stalls=${MaxStalls}`;
  return `max-attempts=${attempts}${stalls} backoff=${renderGoDurationMs(Backoff)} max-backoff=${renderGoDurationMs(MaxBackoff)}`;
}

export const queueStatusCommand = defineCommand({
  usage: "queue status [options] [PREFIX]",
  writes: "nothing",
  about: `Lists the work queues at and below a KV prefix, with their items by state and their settings.

    $ {program} queue status

Oldest is the time for which the oldest ready or claimed item has waited. Requires Proconsul servers.`,
  flags: listFlags,
  run: async (context) => {
    const prefix = queuePrefix(takeArgument(context.args, "at-most-one", "PREFIX"));
    const isJson = isJsonWanted(context.flags);

    const client = await connectForCoordination(context);
    const { value: rows, isFiltered } = await orFail(
      queues.listQueues(client, prefix, { stale: context.flags.stale === true }),
      (reason) => `Error listing the queues: ${reason}`,
    );

    const nowMs = context.host.clock.wallMs();
    const ageOf = (ms: number): string =>
      renderGoDurationMs(Math.max(0, Math.floor((nowMs - ms) / 1000)) * 1000);
    if (isJson) {
      printJson(
        context,
        rows.map(({ OldestAt, Settings, ...counts }) => ({
          ...counts,
          OldestAt: jsonTime(OldestAt),
          Settings: Settings && {
            ...Settings,
            Backoff: renderGoDurationMs(Settings.Backoff),
            MaxBackoff: renderGoDurationMs(Settings.MaxBackoff),
          },
        })),
      );
    } else if (rows.length === 0) {
      context.err(`No queue ${prefix === "" ? "" : `at or below ${prefix} `}has items or settings.`);
    } else {
      context.table([
        ["Queue", "Ready", "Claimed", "Delayed", "Dead", "Oldest", "Settings"],
        ...rows.map(({ Prefix, Ready, Claimed, Delayed, Dead, OldestAt, Settings }) => [
          Prefix,
          ...[Ready, Claimed, Delayed, Dead].map(String),
          OldestAt === undefined ? "-" : ageOf(OldestAt),
          Settings === undefined ? "-" : renderSettings(Settings),
        ]),
      ]);
    }

    if (isFiltered === true) context.err(filteredNote);
    return 0;
  },
});

export const queueConfigureCommand = defineCommand({
  usage: "queue configure [options] PREFIX",
  writes: "cluster",
  about: `Sets the attempts, the stalls and the backoff of a work queue, for all its workers.

    $ {program} queue configure -max-attempts=5 -max-stalls=10 -backoff=10s images

An omitted setting keeps its value. A change applies when an attempt next fails. Requires Proconsul servers.`,
  flags: {
    ...keyFlags,
    "max-attempts": optionalIntFlag(
      "Failed attempts that make an item a dead letter. A new queue has 0, which is no limit.",
      "int",
    ),
    "max-stalls": optionalIntFlag(
      "Claims that may end with their session, as in a crash, without using an attempt. One more makes the item a dead letter. A new queue has 0, which counts each as a failed attempt.",
      "int",
    ),
    backoff: optionalDurationFlag(
      "Delay after the first failed attempt. It doubles with each further one. A new queue has 1s.",
      "duration",
    ),
    "max-backoff": optionalDurationFlag("Limit of the doubling. A new queue has 5m.", "duration"),
    reset: boolFlag("Delete the settings. Items, delays and dead letters stay."),
  },
  run: async (context) => {
    const prefix = queuePrefix(takeArgument(context.args, "one", "PREFIX"));
    const {
      reset,
      "max-attempts": maxAttempts,
      "max-stalls": maxStalls,
      backoff,
      "max-backoff": maxBackoff,
    } = context.flags;

    const given = [maxAttempts, maxStalls, backoff, maxBackoff].filter((value) => value !== undefined);
    if (reset === given.length > 0) {
      throw new CommandFailure(
        "Expected either -reset, or any of -max-attempts, -max-stalls, -backoff and -max-backoff",
      );
    }
    if (given.some((value) => value < 0)) throw new CommandFailure("A setting must not be negative");

    const client = await connectForCoordination(context);
    const explain = (reason: string): string => `Error configuring the queue: ${reason}`;
    const name = context.inline(prefix);

    if (reset) {
      const wasSet = await orFail(queues.resetQueue(client, prefix), explain);
      context.out(wasSet ? `Deleted the settings of ${name}` : `${name} has no settings`);
      return 0;
    }

    const change = {
      maxAttempts,
      maxStalls,
      backoffMs: optionalMs(backoff),
      maxBackoffMs: optionalMs(maxBackoff),
    };
    const settings = await orFail(queues.configureQueue(client, prefix, change), explain);
    context.out(`Configured ${name}: ${renderSettings(settings)}`);
    return 0;
  },
});

export const queueDeadCommand = defineCommand({
  usage: "queue dead [options] PREFIX",
  writes: "nothing",
  about: `Lists the dead letters of a work queue: the items that have failed their last attempt, or stalled too often.

    $ {program} queue dead images

"{program} kv get KEY" prints an item, and the JSON format has each in Base64. To correct one, write it with
"{program} kv put KEY DATA", and then run "{program} queue retry KEY". Requires Proconsul servers.`,
  flags: listFlags,
  run: async (context) => {
    const prefix = queuePrefix(takeArgument(context.args, "one", "PREFIX"));
    const isJson = isJsonWanted(context.flags);

    const client = await connectForCoordination(context);
    const { value: letters, isFiltered } = await orFail(
      queues.listDeadLetters(client, prefix, { stale: context.flags.stale === true }),
      (reason) => `Error listing the dead letters: ${reason}`,
    );

    const hasStalls = letters.some(({ Stalls }) => Stalls > 0);
    if (isJson) {
      printJson(
        context,
        letters.map((one) => ({
          ...one,
          Value: one.Value.toBase64(),
          Time: jsonTime(one.Time),
          ExpiresAt: jsonTime(one.ExpiresAt),
        })),
      );
    } else if (letters.length === 0) context.err(`${prefix} has no dead letters.`);
    else {
      context.table([
        ["Key", "Attempts", ...(hasStalls ? ["Stalls"] : []), "Failed", "Reason"],
        ...letters.map(({ Key, Attempts, Stalls, Time, Reason }) => [
          Key,
          String(Attempts),
          ...(hasStalls ? [String(Stalls)] : []),
          jsonTime(Time)?.replace(/\.\d+/u, "") ?? "-",
          // One row is one line, also in a pipe.
          Reason.replaceAll(/[\r\n]+/gu, " "),
        ]),
      ]);
    }

    if (isFiltered === true) context.err(filteredNote);
    return 0;
  },
});

interface Resolution {
  readonly name: string;
  readonly summary: string;
  /** Begins the line with the result. */
  readonly done: string;
  readonly send: typeof queues.retryDeadLetters;
}

function defineResolution({ name, summary, done, send }: Resolution): Command {
  return defineCommand({
    usage: `queue ${name} [options] KEY`,
    writes: "cluster",
    about: `${summary}

    $ {program} queue ${name} images/00000000000000000042
    $ {program} queue ${name} -all images

Fails if KEY is not a dead letter. Requires Proconsul servers.`,
    flags: { ...keyFlags, all: boolFlag("Take KEY as a queue's prefix, and handle all its dead letters.") },
    run: async (context) => {
      const { all } = context.flags;
      const key = takeArgument(context.args, "one", all ? "PREFIX" : "KEY").replace(/^\/+/u, "");
      if (!all && parentOfSequenceKey(key) === undefined) {
        throw new CommandFailure(
          `${key} is not the key of an item, as "queue dead" lists them. For a whole queue, use -all.`,
        );
      }
      const client = await connectForCoordination(context);
      const count = await orFail(
        send(client, all ? { prefix: queuePrefix(key) } : { key }),
        (reason) => `Error changing the dead letters: ${reason}`,
      );
      if (count === 0 && !all) throw new CommandFailure(`${key} is not a dead letter`);
      if (count === 0 && parentOfSequenceKey(key) !== undefined) {
        throw new CommandFailure(`${key} is the key of an item, not a queue. Omit -all.`);
      }
      context.out(`${done} ${count} dead ${count === 1 ? "letter" : "letters"}`);
      return 0;
    },
  });
}

export const queueRetryCommand = defineResolution({
  name: "retry",
  summary: "Returns a dead letter to its place in the queue, with no attempts.",
  done: "Retried",
  send: queues.retryDeadLetters,
});

export const queueDiscardCommand = defineResolution({
  name: "discard",
  summary: "Deletes a dead letter.",
  done: "Discarded",
  send: queues.discardDeadLetters,
});
