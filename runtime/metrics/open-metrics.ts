/** Merges metrics from several sources into one OpenMetrics page. */

const END = '# EOF\n';
const COUNTER = /^# TYPE (\S+)_total counter$/gm;

/**
 * Appends a page in the older Prometheus text format to an OpenMetrics page. In OpenMetrics, the TYPE and HELP lines of
 * a counter omit the `_total` suffix, empty lines are not allowed, and the page ends with `# EOF`.
 */
export function joinOpenMetrics(page: string, text: string): string {
  const counters = new Set([...text.matchAll(COUNTER)].map(([, name = '']) => name));
  const lines = text
    .split('\n')
    .filter((line) => line !== '' && (!line.startsWith('#') || METADATA_LINE.test(line)))
    .map((line) =>
      line.replace(METADATA_LINE, (found, what: string, name: string) => {
        const bare = name.replace(/_total$/, '');
        return counters.has(bare) ? `# ${what} ${bare} ` : found;
      }),
    );
  const body = page.endsWith(END) ? page.slice(0, -END.length) : page;
  return `${body}${lines.map((line) => `${line}\n`).join('')}${END}`;
}

const METADATA_LINE = /^# (TYPE|HELP) (\S+) /;
