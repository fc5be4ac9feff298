/** Lowers names as Consul's catalog does to match them in any letter case. */

/** Characters that JavaScript lowers differently from Go. */
const special = /[İΣ]/gu;

/** Lowers a name character by character, as Go's `strings.ToLower` does. */
export function lowerName(name: string): string {
  // Most names have neither, and `replace` costs more than the rest.
  if (!name.includes("İ") && !name.includes("Σ")) return name.toLowerCase();
  return name.replace(special, (found) => (found === "İ" ? "i" : "σ")).toLowerCase();
}
