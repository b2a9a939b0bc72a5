import { sum } from './statistics.js';

const WRITES =
  /^drover_api_requests_total\{(?=.*verb="(create|update|patch|delete)")(?=.*code="2)(?!.*reviews")/;

/**
 * Counts the successful API writes of Drover's components, from their own metrics.
 * @param urls any probe URL of each component
 */
export async function countApiWrites(urls: readonly string[]): Promise<number> {
  const pages = await Promise.all(urls.map(async (url) => (await fetch(new URL('/metrics', url))).text()));
  const lines = pages.flatMap((page) => page.split('\n')).filter((line) => WRITES.test(line));
  return sum(lines.map((line) => Number(line.split(' ').at(-1))));
}
