/** Mock Kubernetes API server that lists pods, for `provider=k8s`. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export interface MockPodsApi extends Disposable {
  /** Auto-join string that points to the mock, so no other server is contacted. */
  readonly joinQuery: string;
}

/** Starts the mock. Each pod is an IP address and its join port. */
export function startMockPodsApi(...pods: readonly (readonly [string, number])[]): MockPodsApi {
  const items = pods.map(([podIP, port]) => ({
    metadata: { annotations: { "consul.hashicorp.com/auto-join-port": String(port) } },
    status: { phase: "Running", podIP },
  }));
  const api = Bun.serve({ port: 0, hostname: "127.0.0.1", fetch: () => Response.json({ items }) });
  const folder = mkdtempSync(join(tmpdir(), "pods-"));
  const path = join(folder, "kubeconfig");
  const file = {
    "current-context": "x",
    contexts: [{ name: "x", context: { cluster: "c" } }],
    clusters: [{ name: "c", cluster: { server: `http://127.0.0.1:${api.port}` } }],
  };
  writeFileSync(path, JSON.stringify(file));
  return {
    joinQuery: `provider=k8s kubeconfig=${path}`,
    [Symbol.dispose]: () => {
      void api.stop(true);
      rmSync(folder, { recursive: true });
    },
  };
}
