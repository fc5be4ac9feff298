/** `JSON.stringify` that writes a `bigint` with all its digits. Browsers load this, so it uses no library. */
export function stringifyExact(value: unknown, indent?: number | string): string {
  let hasBigint = false;
  const render = (marker: string): string =>
    JSON.stringify(
      value,
      (_, member: unknown) => {
        if (typeof member !== "bigint") return member;
        hasBigint = true;
        return `${marker}${member}`;
      },
      indent,
    );
  const text = render("");
  if (!hasBigint) return text;
  // The numbers pass through as strings that begin with a marker which the text does not hold.
  let marker = "#";
  while (text.includes(marker)) marker += marker;
  return render(`${marker}:`).replaceAll(new RegExp(`"${marker}:(-?\\d+)"`, "gu"), "$1");
}
