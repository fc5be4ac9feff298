/** The built-in web UI: injects the agent's settings into its page and sets security headers. */
import type { UiPageConfig } from "../../domain/ui/page-config.ts";
import type { UiSite } from "./site.ts";
import type { UiFiles } from "./files.ts";

/**
 * Allows only our own scripts and forbids framing. `proconsul` is the only Trusted Types policy; it creates the
 * worker's script URL.
 */
const policy = [
  "default-src 'none'",
  "script-src 'self'",
  "worker-src 'self'",
  "style-src 'self'",
  "connect-src 'self'",
  "img-src 'self' data:",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types proconsul",
].join("; ");

const headers = {
  "Content-Security-Policy": policy,
  "Referrer-Policy": "no-referrer",
  "X-Content-Type-Options": "nosniff",
};

/** `config` is called for each page request. */
export function builtInSite(files: UiFiles, config: () => UiPageConfig): UiSite {
  return {
    files,
    headers,
    render: (source) => renderPage(source, config()),
    // Datacenter names have no dots, and every path under a datacenter is a page.
    isFileName: (name) => /^[^/]*\.[^/]*$/u.test(name),
    isImmutable: (name) => /-[0-9a-z]{8,}\.\w+$/u.test(name),
  };
}

/**
 * Embeds the agent's settings and makes asset URLs absolute. The CSP forbids `<base>`, so a leading `./` is replaced
 * with the UI's path.
 */
function renderPage(source: string, config: UiPageConfig): string {
  const meta = `<meta name="proconsul-config" content="${escapeHtml(JSON.stringify(config))}">`;
  return source
    .replaceAll(/(\s(?:src|href)=["']?)\.\//gu, (_, before: string) => `${before}${config.contentPath}`)
    .replace("</head>", () => `${meta}</head>`);
}

function escapeHtml(text: string): string {
  return text
    .replaceAll("&", "&amp;")
    .replaceAll('"', "&quot;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;");
}
