/** Servers lengthen the wait of a blocking query by a random part of up to this share, as Consul does. */
export const waitJitterShare = 1 / 16;
