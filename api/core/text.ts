/**
 * Sanitizes untrusted text for a terminal or a status: removes control characters and collapses whitespace, including
 * newlines.
 */
export function printable(text: string): string {
  return withoutControls(text).replace(/\s+/g, ' ').trim();
}

/** Removes terminal escape sequences and control characters from untrusted text, but keeps newlines and tabs. */
export function withoutControls(text: string): string {
  return (
    text
      // oxlint-disable-next-line no-control-regex -- terminal escape sequences start with ESC
      .replace(/\x1b\[[0-?]*[ -/]*[@-~]/g, '')
      // oxlint-disable-next-line no-control-regex -- the pattern removes control characters
      .replace(/[\x00-\x08\x0b-\x1f\x7f-\x9f]/g, '')
  );
}

/** Truncates text to at most this many characters without splitting a surrogate pair. */
export function cutText(text: string, characters: number, end = ''): string {
  // A character has at most two code units, so the first slice keeps enough and the second drops any split pair.
  const all = [...text.slice(0, (characters + 1) * 2)];
  return all.length <= characters ? text : all.slice(0, characters).join('') + end;
}

/** For example `1 resource` or `3 resources`. */
export const countOf = (count: number, word: string): string => `${count} ${word}${count === 1 ? '' : 's'}`;

/** Truncates text to at most `limit` characters, ending with an ellipsis if it was truncated. */
export const truncateWithEllipsis = (text: string, limit: number): string =>
  text.length <= limit ? text : `${text.slice(0, limit - 1)}…`;

/** Lists the first names and counts the rest. */
export function formatTruncatedList(names: readonly string[], limit: number): string {
  const more = names.length > limit ? ` and ${names.length - limit} more` : '';
  return `${names.slice(0, limit).join(', ')}${more}`;
}

/** Lowercases a host and strips brackets and the trailing dot of a fully qualified name. */
export const normalizeHost = (host: string): string =>
  host
    .toLowerCase()
    .replace(/^\[|\]$/g, '')
    .replace(/\.$/, '');

/** Such as `in namespace shop with labels tier=1`. */
export const describeListScope = ({
  namespace,
  labelSelector,
}: {
  namespace?: string | undefined;
  labelSelector?: string | undefined;
}): string =>
  `in ${namespace === undefined ? 'any namespace' : `namespace ${namespace}`}${labelSelector ? ` with labels ${labelSelector}` : ''}`;
