/**
 * Settings that an agent passes to its web UI.
 *
 * Embedded as JSON in `<meta name="proconsul-config" content="…">` of `index.html`. An inline script would violate the
 * CSP, and a separate file would delay rendering by a request. Anyone who can reach the agent can read it.
 */
export interface UiPageConfig {
  /** Path of the UI; starts and ends with "/". */
  readonly contentPath: string;
  readonly datacenter: string;
  readonly primaryDatacenter: string;
  /** True if the agent enforces ACLs. */
  readonly aclsEnabled: boolean;
  /** Proconsul's version. */
  readonly version: string;
  /** Name of the environment, with CSS colors. */
  readonly label?: { readonly text: string; readonly background: string; readonly color: string };
  readonly metrics: {
    /** `prometheus` or the name of a custom provider. Absent disables charts. */
    readonly provider?: string;
    /** True if `/v1/internal/ui/metrics-proxy/` is configured. */
    readonly hasProxy: boolean;
    /** Provider options: any JSON object. */
    readonly options?: unknown;
  };
  /** Dashboard URL templates by name, with placeholders such as `{{Service.Name}}` and `{{Datacenter}}`. */
  readonly dashboardUrlTemplates: Readonly<Record<string, string>>;
}
