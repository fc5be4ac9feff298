/** Test fixture: an agent with fixed responses, for the writers. */
import { HttpClient, replay } from "../../../client/http/http-client.ts";
import type { HttpReply, HttpRequest } from "../../../client/http/transport.ts";
import { testSettings } from "../../../client/testing/fake-agent.ts";
import { RefusedWrite, type WriteAgent } from "../../writes/writer.ts";

/** Responses by the start of `METHOD target`; the first match wins. A value is sent as JSON, by default `true`. */
export type Script = Readonly<Record<string, unknown>>;

interface Response {
  readonly status: number;
  readonly text: string;
  readonly isFiltered: boolean;
}

const responseKey = Symbol("response");
const scripted = (response: Response): object => ({ [responseKey]: response });

export const absent = scripted({ status: 404, text: "", isFiltered: false });

/** Returns a response from which ACLs have removed rows. */
export function filtered(value: unknown): object {
  return scripted({ status: 200, text: JSON.stringify(value), isFiltered: true });
}

export class ScriptedAgent {
  /** Method and target of each request but the reads. */
  readonly writes: string[] = [];
  readonly client: WriteAgent;

  constructor(script: Script) {
    const send = async ({ method, target }: HttpRequest): Promise<HttpReply> => {
      const line = `${method} ${target}`;
      if (method !== "GET") this.writes.push(line);

      const [, value = true] = Object.entries(script).find(([start]) => line.startsWith(start)) ?? [];
      const given = (value as { readonly [responseKey]?: Response } | null)?.[responseKey];
      const { status, text, isFiltered } = given ?? {
        status: 200,
        text: JSON.stringify(value),
        isFiltered: false,
      };
      const headers: Readonly<Record<string, string | undefined>> = {
        "x-consul-index": "1",
        "x-consul-results-filtered-by-acls": isFiltered ? "true" : undefined,
      };
      return { status, header: (name) => headers[name], body: replay([new TextEncoder().encode(text)]) };
    };
    this.client = new HttpClient({ send, close: () => undefined }, testSettings) as unknown as WriteAgent;
  }
}

/** Returns `written`, `skipped`, or the reason of a refusal, followed by `, sent` if a write request preceded it. */
export async function outcomeOf(
  script: Script,
  write: (agent: WriteAgent) => Promise<unknown>,
): Promise<string> {
  const agent = new ScriptedAgent(script);
  try {
    await write(agent.client);
    return agent.writes.length > 0 ? "written" : "skipped";
  } catch (error) {
    if (!(error instanceof RefusedWrite)) throw error;
    return agent.writes.length > 0 ? `${error.reason}, sent` : error.reason;
  }
}
