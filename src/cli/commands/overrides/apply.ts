/** Sends the write of `services drain`, `undrain` or `weight`, and reports its outcome. */
import type { HttpClient } from "../../../client/http/http-client.ts";
import { listOverrides, type Override, type OverrideTarget } from "../../../client/overrides/overrides.ts";
import { invalidFilter } from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { clientOf, clientSettings } from "../../client-flags.ts";
import { CommandFailure } from "../../command.ts";
import { isJsonWanted, printJson } from "../../output/format.ts";
import { failureText, isNoMatch, orNoAdvice } from "./failures.ts";
import { overrideJson, renderTarget, type OverrideKind } from "./output.ts";
import { findUnknownName, parseTarget, type TargetContext } from "./target.ts";

interface Change {
  /** Continues "Error". */
  readonly action: string;
  /** The setting that the change removes. */
  readonly ends?: OverrideKind;
  readonly send: (client: HttpClient, target: OverrideTarget) => Promise<readonly Override[]>;
  readonly render: (row: Override) => string;
}

const filterAdvice = `\nFields start with Node, Service or Checks, as in -filter='"canary" in Service.Tags'.`;

const nouns = { Drain: "drain", Weight: "weight override" } as const;

export async function applyChange(
  context: TargetContext,
  { action, ends, send, render }: Change,
): Promise<number> {
  const isJson = isJsonWanted(context.flags);
  const target = parseTarget(context);
  const settings = await clientSettings(context);
  const client = clientOf(context, settings);
  const requireKnownNames = async (): Promise<void> => {
    const problem = await findUnknownName(context, settings, target);
    if (problem !== undefined) throw new CommandFailure(`Error ${action}: ${problem}`);
  };

  let changed: readonly Override[];
  try {
    changed = await send(client, target);
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    if (isNoMatch(error)) await requireKnownNames();
    if (isNoMatch(error) && target.filter !== undefined) {
      throw new CommandFailure(`Error ${action}: -filter matches no instance that the token may read.`);
    }
    const text = failureText(error);
    throw new CommandFailure(`Error ${action}: ${text}${hasCode(text, invalidFilter) ? filterAdvice : ""}`);
  }

  // Ending an override twice succeeds, but a misspelled name must not.
  if (changed.length === 0) await requireKnownNames();
  if (isJson) printJson(context, changed.map(overrideJson));
  else for (const row of changed) context.out(context.inline(render(row)));

  if (ends === undefined) return 0;
  if (changed.length === 0) context.err(`Nothing changed: the selection has no ${nouns[ends]} of its own.`);
  for (const row of await overlapping(client, target, changed)) {
    if (row[ends] === undefined) continue;
    const flag = row.ServiceID === "" ? "-all" : "-id";
    context.err(`The ${nouns[ends]} of ${renderTarget(row)} remains. End it with -node and ${flag}.`);
  }
  return 0;
}

/** Returns the records of a selected node's instances, or of the selected instances' nodes. */
async function overlapping(
  client: HttpClient,
  target: OverrideTarget,
  changed: readonly Override[],
): Promise<readonly Override[]> {
  // The filter of a write has other fields than that of the list.
  const rows = (await orNoAdvice(listOverrides(client, { ...target, filter: undefined })))?.value ?? [];
  if (target.all === true) return rows;
  const nodes = new Set(changed.map(({ Node }) => Node));
  return rows.filter(
    ({ Node, ServiceID }) => ServiceID === "" && (target.filter === undefined || nodes.has(Node)),
  );
}
