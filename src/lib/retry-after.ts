/** This form names no zone, and means GMT. */
const asctime = /^\w{3} \w{3} [ \d]\d \d\d:\d\d:\d\d \d{4}$/u;

/** Returns the delay that a response asks for, in seconds or by a date (RFC 9110, section 10.2.3); otherwise 0. */
export function parseRetryAfterMs(text: string, wallMs: number): number {
  if (/^\d+$/u.test(text)) return Number(text) * 1_000;
  const date = asctime.test(text) ? `${text} GMT` : text;
  // oxlint-disable-next-line no-restricted-globals -- parses a timestamp and reads no clock.
  const delayMs = date.endsWith(" GMT") ? Date.parse(date) - wallMs : 0;
  return delayMs > 0 ? delayMs : 0;
}
