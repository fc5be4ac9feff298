import * as wireResponses from "../../wire/api/responses.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { readWithHeaders } from "../http/indexed-read.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf } from "../json/derive.ts";

const toVersion = pickOf(wireResponses.AgentVersion, { HumanVersion: true });

/** Returns "Proconsul 1.2.3", or for Consul only its number: "1.16.4". */
export async function agentVersion(client: HttpClient, options: ReadOptions = {}): Promise<string> {
  const { value } = await readWithHeaders(client, apiRoute("GET /v1/agent/version"), {
    ...options,
    to: (json, reply) => {
      const own = reply.header("x-proconsul-version");
      return own === undefined ? toVersion(json).HumanVersion : `Proconsul ${own}`;
    },
  });
  return value;
}
