/** Wires an agent's web UI: its files and page settings. */
import type { Config } from "../../config/config.ts";
import { createUiHandler, type UiHandler } from "../../http/ui/handler.ts";
import { directorySite } from "../../http/ui/folder-site.ts";
import { createMetricsProxyRoutes } from "../../http/ui/metrics-proxy.ts";
import { builtInSite } from "../../http/ui/own-site.ts";
import type { PageData } from "../../http/ui/page-template.ts";
import type { Guard } from "../../http/table-routes.ts";
import type { Route } from "../../http/types.ts";
import type { Log } from "../../lib/log.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import { labelStyle } from "../../domain/ui/label.ts";
import type { UiPageConfig } from "../../domain/ui/page-config.ts";
import type { BuildInfo } from "../../runtime/build-info.ts";
import { builtInFiles } from "../../runtime/ui/built-in.ts";
import { folderFiles } from "../../runtime/ui/folder.ts";
import { queryMetricsServer } from "../../runtime/ui/metrics-server.ts";
import { providerScript, withProviderScripts } from "../../runtime/ui/provider-scripts.ts";

/** Returns the UI handler if the UI is enabled. `config` is called per page, but the UI's path is fixed at startup. */
export function openUi(
  config: () => Config,
  build: BuildInfo,
  { log, retention }: { readonly log: Log; readonly retention: Retention },
): UiHandler | undefined {
  const { enabled, dir, contentPath } = config().ui;
  const scripts = (): readonly string[] => config().ui.metricsProviderFiles;
  if (dir !== undefined) {
    const files = withProviderScripts(folderFiles(dir, log, retention), scripts, log);
    return createUiHandler(
      contentPath,
      directorySite(files, () => pageData(config())),
    );
  }
  if (!enabled) return undefined;
  const files = withProviderScripts(builtInFiles(), scripts, log);
  return createUiHandler(
    contentPath,
    builtInSite(files, () => pageConfig(config(), build)),
  );
}

export function openMetricsProxy(config: () => Config, log: Log, guard: Guard): readonly Route[] {
  const { enabled, dir } = config().ui;
  return createMetricsProxyRoutes({
    isUiOn: enabled || dir !== undefined,
    settings: () => {
      const { ui } = config();
      return {
        baseUrl: ui.metricsProxyBaseUrl,
        headers: ui.metricsProxyHeaders,
        pathAllowlist: ui.metricsProxyPathAllowlist,
      };
    },
    query: queryMetricsServer,
    log,
    guard,
  });
}

function pageConfig(config: Config, build: BuildInfo): UiPageConfig {
  const { ui, datacenter, primaryDatacenter } = config;
  const { metricsProvider: provider } = ui;
  return {
    contentPath: ui.contentPath,
    datacenter,
    primaryDatacenter,
    aclsEnabled: config.acl.enabled,
    version: build.version,
    ...(ui.label === undefined ? {} : { label: { text: ui.label.text, ...labelStyle(ui.label.color) } }),
    metrics: {
      ...(provider === undefined ? {} : { provider }),
      hasProxy: ui.metricsProxyBaseUrl !== undefined,
      ...providerOptions(config, "options"),
    },
    dashboardUrlTemplates: ui.dashboardUrlTemplates,
  };
}

/** Template data for custom UIs, under Consul's names. Omits the metrics proxy's headers, which are secrets. */
function pageData(config: Config): PageData {
  const { ui, datacenter, primaryDatacenter } = config;
  return {
    ACLsEnabled: config.acl.enabled,
    ContentPath: ui.contentPath,
    HCPEnabled: false,
    LocalDatacenter: datacenter,
    PeeringEnabled: config.peeringEnabled && config.connectEnabled,
    PrimaryDatacenter: primaryDatacenter,
    UIConfig: {
      dashboard_url_templates: ui.dashboardUrlTemplates,
      hcp_enabled: false,
      metrics_provider: ui.metricsProvider ?? "",
      ...providerOptions(config, "metrics_provider_options"),
      metrics_proxy_enabled: ui.metricsProxyBaseUrl !== undefined,
    },
    ...(ui.metricsProviderFiles.length === 0 ? {} : { ExtraScripts: [`${ui.contentPath}${providerScript}`] }),
  };
}

function providerOptions({ ui }: Config, name: string): Readonly<Record<string, unknown>> {
  const { metricsProviderOptionsJson: json } = ui;
  return json === undefined ? {} : { [name]: JSON.parse(json) as unknown };
}
