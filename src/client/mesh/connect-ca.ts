/** Connect CA configuration endpoints. */
import { readQuery, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { toRecord, type JsonRecord } from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";

/** Reads the provider with its config and state. */
export async function caConfiguration(client: HttpClient, options: ReadOptions = {}): Promise<JsonRecord> {
  return toRecord(
    await client.exactJson({ ...apiRoute("GET /v1/connect/ca/configuration"), query: readQuery(options) }),
  );
}

/** Replaces the CA configuration. Resolves once it is in effect. */
export async function setCaConfiguration(client: HttpClient, configuration: JsonRecord): Promise<void> {
  await client.send({ ...apiRoute("PUT /v1/connect/ca/configuration"), json: configuration });
}
