/** Maximum topics per change stream; one stream may serve all tabs of a browser. */
export const streamTopicsMax = 256;
/** Maximum topics of one kind that cover the same row, which is sent once for each. */
export const streamOverlapMax = 8;

/** A server keeps an unfinished snapshot for this long after the request for its latest chunk. */
export const streamProgressTimeoutMs = 30_000;
