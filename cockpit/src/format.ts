const UNITS = ["KiB", "MiB", "GiB", "TiB"];

export function size(bytes: number): string {
  const power = Math.min(Math.max(Math.floor(Math.log2(bytes) / 10), 1), UNITS.length);
  return `${Number((bytes / 1024 ** power).toFixed(1))}${UNITS[power - 1]}`;
}

/** For a form, whose values go back to the command. */
export function exactSize(bytes: number): string {
  const power = [4, 3, 2, 1].find((it) => bytes % 1024 ** it === 0);
  return power ? `${bytes / 1024 ** power}${UNITS[power - 1]}` : String(bytes);
}

export function duration(seconds: number): string {
  if (seconds < 90) return `${Math.max(Math.round(seconds), 0)} s`;
  if (seconds < 90 * 60) return `${Math.round(seconds / 60)} min`;
  if (seconds < 48 * 3600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

export function ago(time: number): string {
  return `${duration(Date.now() / 1000 - time)} ago`;
}

const DATE = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium" });

export function date(time: number): string {
  return DATE.format(time * 1000);
}

export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}
