/** Runs this test over all routes again, over HTTP/2. */
import { importOverHttp2 } from "../../tools/harness/http2-proxy.ts";

await importOverHttp2(new URL("./http-fuzz.test.ts", import.meta.url));
