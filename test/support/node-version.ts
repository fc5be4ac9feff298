/** Returns the environment variables under which Node reports another version. */
export function reportingNode(version: string): { readonly NODE_OPTIONS: string } {
  const script = `Object.defineProperty(process.versions, "node", { value: "${version}" })`;
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(script)}` };
}
