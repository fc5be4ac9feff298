/** HTTPS clients for the servers. They run outside the guest, so they survive its power cut. */
import { field, managementToken, serverFields } from "./kubectl.ts";

/** Sends `METHOD PATH` below `/v1/` with the management token. Rejects for an error status. */
export type Api = (line: string, body?: string | Uint8Array<ArrayBuffer>) => Promise<Response>;

const requestMs = 60_000;

/** Returns a client that goes through the Service, and so through kube-proxy's rules. */
export async function serviceApi(): Promise<Api> {
  return apiAt(await field("service/proconsul", ".spec.clusterIP"));
}

/** Returns a client for each server's present pod. */
export async function serverApis(): Promise<readonly Api[]> {
  return Promise.all((await serverFields(".status.podIP")).map(apiAt));
}

async function apiAt(address: string): Promise<Api> {
  const headers = { "X-Consul-Token": await managementToken(), "Accept-Encoding": "identity" };
  const tls = {
    ca: atob(await field("secret/proconsul-tls", ".data.ca\\.crt")),
    serverName: "proconsul.infra.svc",
  };

  return async (line, body) => {
    const [method = "", path = ""] = line.split(" ");
    const signal = AbortSignal.timeout(requestMs);
    const response = await fetch(`https://${address}:8501/v1/${path}`, {
      method,
      headers,
      tls,
      signal,
      body: body ?? null,
    });
    if (!response.ok) throw new Error(`${line}: ${response.status} ${await response.text()}`);
    return response;
  };
}
