/** Runs this test over all routes again, over HTTP/2. */
import { importOverHttp2 } from "../support/http2-proxy.ts";

await importOverHttp2("http-fuzz");
