/** Detects the API of lock queues and barriers, which also brings counters, sequences and claims. */
import { UnsupportedError } from "../http/errors.ts";
import {
  readRequest,
  readText,
  type ApiReply,
  type HttpClient,
  type ReadOptions,
} from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";

export const noFeatureText = "this feature requires the agent and all servers to run a current Proconsul";

/** Reports whether the agent and all servers have the coordination API. */
export async function hasCoordination(
  client: HttpClient,
  options: Pick<ReadOptions, "signal"> = {},
): Promise<boolean> {
  return (await probeCoordination(client, options)).isSupported;
}

/** Like `hasCoordination`, with the headers of the response. */
export async function probeCoordination(
  client: HttpClient,
  options: Pick<ReadOptions, "signal"> = {},
): Promise<Pick<ApiReply, "header"> & { readonly isSupported: boolean }> {
  const reply = await client.request({
    ...apiRoute("GET /v1/status/coordination"),
    // A proxy or `block_endpoints` may refuse the route.
    accept: [200, 403, 404, 501],
    ...readRequest(options),
  });
  return {
    header: (name) => reply.header(name),
    isSupported: (await readText(reply.body)).trim() === "true",
  };
}

/** Must precede a write that uses the API, because Consul would overwrite the key instead. */
export async function requireCoordination(
  client: HttpClient,
  options: Pick<ReadOptions, "signal"> = {},
): Promise<void> {
  if (!(await hasCoordination(client, options))) throw new UnsupportedError(noFeatureText);
}
