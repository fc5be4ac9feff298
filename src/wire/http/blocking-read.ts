/** A blocking read has another index each time, so no response to it is retained or repeated. */
export function isBlockingRead(request: { readonly method: string; readonly search: string }): boolean {
  return request.method === "GET" && request.search.includes("index=");
}
