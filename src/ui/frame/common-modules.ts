/**
 * Pulls widely used modules into the main bundle. Otherwise the bundler splits them into many small chunks, each
 * costing a request.
 */
import "../../lib/text/exact-json.ts";
import "../data/sources/health.ts";
import "../data/sources/login.ts";
import "../data/sources/peers.ts";
import "../data/sources/permissions.ts";
import "../model/commands.ts";
import "../model/count-values.ts";
import "../model/health/health.ts";
import "../model/metrics-provider.ts";
import "../model/names.ts";
import "../model/service-traits.ts";
import "../model/web-links.ts";
import "../parts/age.tsx";
import "../parts/changing.tsx";
import "../parts/command-line.tsx";
import "../parts/copy.tsx";
import "../parts/data-table.tsx";
import "../parts/empty-hint.tsx";
import "../parts/error-message.tsx";
import "../parts/facts.tsx";
import "../parts/deleted-banner.tsx";
import "../parts/head-facts.tsx";
import "../parts/icon.tsx";
import "../parts/loaded.tsx";
import "../parts/page-style.ts";
import "../parts/page-title.tsx";
import "../parts/rows/owner-tag.tsx";
import "../parts/search-field.tsx";
import "../parts/status-badge.tsx";
import "../parts/tabs.tsx";
import "../parts/hooks/use-live.ts";
import "../parts/hooks/use-last-known.ts";
import "../parts/hooks/use-mesh-endpoints.ts";
import "../parts/hooks/use-stream.ts";
import "../parts/hooks/use-strips.ts";
import "../parts/hooks/use-target.ts";
import "../text/counts.ts";
import "../text/size.ts";
