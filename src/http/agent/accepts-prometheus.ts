/** Tests for a scraper's `Accept` header. Consul looks for the version 0.4.0, a misspelling of 0.0.4. */
export function acceptsPrometheus(accept: string): boolean {
  return accept
    .toLowerCase()
    .split(",")
    .some((range) => {
      const [type, ...parameters] = range.split(";").map((part) => part.trim());
      if (type === "application/openmetrics-text") return true;
      return (
        type === "text/plain" && parameters.some((one) => one === "version=0.0.4" || one === "version=0.4.0")
      );
    });
}
