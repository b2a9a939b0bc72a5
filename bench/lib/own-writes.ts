import { sum } from './statistics.js';

const WRITES =
  /^drover_api_requests_total\{(?=.*verb="(create|update|patch|delete)")(?=.*code="2)(?!.*reviews")/;

/** How many writes API servers have taken from programs of ours, by their own count. @param urls any URL of each one's probes */
export async function writesOf(urls: readonly string[]): Promise<number> {
  const pages = await Promise.all(urls.map(async (url) => (await fetch(new URL('/metrics', url))).text()));
  const lines = pages.flatMap((page) => page.split('\n')).filter((line) => WRITES.test(line));
  return sum(lines.map((line) => Number(line.split(' ').at(-1))));
}
