/** The shared cluster with ACLs, with a row of every kind. Most rows are named `vault`. */
import { once } from "../../../src/lib/once.ts";
import {
  createRows,
  registerSecret,
  storeMirror,
  storeSecret,
  type Ids,
  type Send,
} from "../../secret-reads/secrets.ts";
import { managementToken, sharedUiCluster, type UiCluster } from "../../support/ui-cluster.ts";

export const headers = { "X-Consul-Token": managementToken };

export const filledCluster = once(async (): Promise<{ cluster: UiCluster; ids: Ids; send: Send }> => {
  const cluster = await sharedUiCluster({ hasAcls: true });
  const send: Send = async (line, body = "") => {
    const [method = "", path = ""] = line.split(" ");
    const sent = typeof body === "string" ? body : JSON.stringify(body);
    const { status, text } = await cluster.client.send(`/v1/${path}`, { method, headers, body: sent });
    if (status !== 200) throw new Error(`${line}: ${status} ${text}`);
    return (text.startsWith("{") ? JSON.parse(text) : {}) as Record<string, string>;
  };

  const ids = await createRows(send);
  await storeSecret(send, ids, "value");
  await storeMirror(send, cluster.leader.url, "value");
  await registerSecret(send, "value");
  // These kinds are encoded unlike the others.
  await send("PUT config", { Kind: "mesh" });
  await send("PUT config", {
    Kind: "proxy-defaults",
    Name: "global",
    Config: { local_connect_timeout_ms: 1 },
  });
  await send("PUT config", {
    Kind: "exported-services",
    Name: "default",
    Services: [{ Name: "vault", Consumers: [{ Peer: "vault" }] }],
  });
  return { cluster, ids, send };
});
